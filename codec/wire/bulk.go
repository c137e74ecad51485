package wire

import "encoding/binary"

// BulkKind identifies the type of a stored record of a bulk operation or campaign. It is the first byte
// of a key in ClassBulk (docs/formats/bulk-operations.md).
type BulkKind byte

// The record types of bulk operations. Each comment gives the key fields that follow BulkKey, with
// their sizes in bytes, and then the stored value.
const (
	BulkJob       BulkKind = 'j' // nothing -> the job
	BulkOperation BulkKind = 'o' // operation(8) -> empty; marks an operation that the job created
	BulkTarget    BulkKind = 't' // device(8) -> the outcome for the device

	// The record types of campaigns.
	BulkParticipant BulkKind = 'p' // device(8) -> the device's state in the campaign
	BulkByState     BulkKind = 'i' // state(1) wave(1) device(8) -> empty
	BulkReport      BulkKind = 'r' // device(8) number(4) -> a progress report that has not been counted yet
	BulkTally       BulkKind = 's' // nothing -> the totals for the shard's participating devices

	// The record types of schedules, whose keys have the ID of the schedule in place of that of a job.
	BulkSchedule BulkKind = 'c' // nothing -> how far the schedule has come in its calendar
	BulkRun      BulkKind = 'u' // number(8) -> the outcome of one run
)

// BulkPrefix returns the prefix shared by the keys of all of a tenant's records of the given kind.
func BulkPrefix(kind BulkKind, tenant string) []byte {
	return append(append([]byte{byte(kind)}, tenant...), 0)
}

// BulkKey returns the key prefix of the records of the given kind that belong to one bulk operation or
// campaign, whose ID is the argument job.
func BulkKey(kind BulkKind, tenant string, job int64) []byte {
	return binary.BigEndian.AppendUint64(BulkPrefix(kind, tenant), uint64(job))
}
