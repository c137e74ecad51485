package backup

import (
	"bytes"
	"hash/crc32"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/persistence/archive"
	"dormouse/persistence/seal"
)

// Sizes of unpacked records, in bytes.
const (
	minChunk  = 32 << 10
	meanChunk = 256 << 10 // on average a chunk ends so far behind minChunk
	maxChunk  = 1 << 20   // no record is added to a chunk beyond it
	listBytes = 8 << 20   // one call lists chunks until it has read so much
)

// scanner is a store, or a snapshot of one.
type scanner interface {
	Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error
}

// position is a place in the records of a shard. The zero position is their beginning.
type position struct {
	Class wire.Class `json:"class"`
	Key   []byte     `json:"key,omitempty"`
}

// listed is a chunk without its records.
type listed struct {
	ID      archive.ID `json:"id"`
	From    position   `json:"from"`
	Records int        `json:"records"`
	Bytes   int        `json:"bytes"`
}

// listing is a run of chunks.
type listing struct {
	Chunks []listed  `json:"chunks"`
	Next   *position `json:"next,omitempty"` // nil: the shard is at its end

	// Fingerprints of seal keys, which earlier releases leave out.
	ChunkKey   string   `json:"chunkKey,omitempty"`
	RecordKeys []string `json:"recordKeys,omitempty"`
}

// beginsChunk decides by the record itself whether a chunk of size bytes ends before it.
// So a record that is added or removed changes its own chunk, and not all that follow.
func beginsChunk(size int, key, value []byte) bool {
	length := len(key) + len(value)
	if size > 0 && size+length > maxChunk {
		return true
	}
	// A CRC alone would follow the pattern of keys that count up.
	hash := uint64(crc32.ChecksumIEEE(key)) * 0x9e3779b97f4a7c15 >> 40
	return size >= minChunk && int(hash%meanChunk) < length
}

// readChunk fills records with the chunk that begins at a position. next is the first key
// of the following chunk, nil at the end of the class.
func readChunk(s scanner, shard ids.Shard, at position, records *wire.Batch) (next []byte, err error) {
	records.Reset()
	err = s.Scan(shard, at.Class, at.Key, nil, false, func(key, value []byte) bool {
		if beginsChunk(len(records.Bytes()), key, value) {
			next = bytes.Clone(key)
			return false
		}
		records.Put(at.Class, key, value)
		return true
	})
	return next, err
}

// listChunks lists chunks from a position on. A chunk holds one class, so that records
// which change with every message do not share it with those that never do.
func listChunks(s scanner, ring *seal.Ring, shard ids.Shard, from position) (l listing, err error) {
	var records wire.Batch
	read, keys := 0, keySet{}
	defer func() { l.ChunkKey, l.RecordKeys = ring.First(), keys.sorted() }()
	for _, class := range stateClasses {
		at := position{Class: class}
		if class == from.Class {
			at = from
		}
		for more := class >= from.Class; more; more = at.Key != nil {
			if read >= listBytes {
				l.Next = &at
				return l, nil
			}
			next, err := readChunk(s, shard, at, &records)
			if err != nil {
				return l, err
			}
			if size := len(records.Bytes()); size > 0 {
				l.Chunks = append(l.Chunks, listed{archive.IDOf(ring, &records), at, records.Len(), size})
				read += size
				keys.addRecords(&records)
			}
			at.Key = next
		}
	}
	return l, nil
}

// stateClasses ascend, so that a position means the same to every release. The log of changes is
// left out: it may have gigabytes, all of them new each time.
var stateClasses = slices.DeleteFunc(slices.Sorted(slices.Values(wire.StateClasses)), func(c wire.Class) bool { return c == wire.ClassChange })
