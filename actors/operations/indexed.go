package operations

import (
	"encoding/binary"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// indexedKey is the key of the record in wire.ClassOperationIndex that holds indexedVersion and an operation ID.
var indexedKey = []byte{'i'}

const indexedVersion = 1

// MarkIndexed writes to b that the shard's index by status covers all operations up to last.
func MarkIndexed(b *wire.Batch, last ids.Operation) {
	b.Put(wire.ClassOperationIndex, indexedKey, last.Append([]byte{indexedVersion}))
}

// LastIndexed returns the ID that [MarkIndexed] has stored for a shard, or 0. New operations must get higher IDs, even
// if that operation has been deleted and the clock has been set back.
func LastIndexed(state wire.Getter, shard ids.Shard) (ids.Operation, error) {
	value, found, err := state.Get(shard, wire.ClassOperationIndex, indexedKey, nil)
	if err != nil || !found {
		return 0, err
	}
	if len(value) != 9 || value[0] != indexedVersion {
		return 0, ErrRecord
	}
	return ids.Operation(binary.BigEndian.Uint64(value[1:])), nil
}
