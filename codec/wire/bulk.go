package wire

import "encoding/binary"

// BulkKind is the first byte of a key of ClassBulk (docs/formats/bulk-operations.md).
type BulkKind byte

// The kinds, with what follows BulkKey in their keys.
const (
	BulkJob       BulkKind = 'j' // nothing -> the job
	BulkOperation BulkKind = 'o' // operation(8) -> empty: the job created it
	BulkTarget    BulkKind = 't' // device(8) -> what became of the device

	// Those of campaigns, from the third format level on.
	BulkParticipant BulkKind = 'p' // device(8) -> where the device stands
	BulkByState     BulkKind = 'i' // state(1) wave(1) device(8) -> empty
	BulkReport      BulkKind = 'r' // device(8) number(4) -> progress that is not counted yet
	BulkTally       BulkKind = 's' // nothing -> the sums of the shard's participants
)

// BulkPrefix begins all keys of a kind that a tenant has.
func BulkPrefix(kind BulkKind, tenant string) []byte {
	return append(append([]byte{byte(kind)}, tenant...), 0)
}

// BulkKey begins all keys of a kind that a job has.
func BulkKey(kind BulkKind, tenant string, job int64) []byte {
	return binary.BigEndian.AppendUint64(BulkPrefix(kind, tenant), uint64(job))
}
