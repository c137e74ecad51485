package backup

import (
	"bytes"
	"hash/crc32"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/persistence/archive"
)

// These sizes control how a shard's records are split into the chunks of a backup. They are in bytes of
// uncompressed records.
const (
	minChunk  = 32 << 10
	meanChunk = 256 << 10 // the average number of bytes by which a chunk exceeds minChunk
	maxChunk  = 1 << 20   // a record that would make a chunk exceed this size starts a new chunk
)

// position identifies a point in the records of a shard, by record class and key. The zero position is
// the beginning of the shard.
type position struct {
	Class wire.Class `json:"class"`
	Key   []byte     `json:"key,omitempty"`
}

// chunkInfo holds the ID, start position and size of a backup chunk, which is a run of consecutive records.
type chunkInfo struct {
	ID      archive.ID `json:"id"`
	From    position   `json:"from"`
	Records int        `json:"records"`
	Bytes   int        `json:"bytes"`
	Unread  bool       `json:"unread,omitempty"` // the description comes from the catalog
}

// listing is one page of the list of backup chunks in a shard's snapshot. The node that holds the snapshot sends it to
// the node that runs the backup.
type listing struct {
	Chunks []chunkInfo `json:"chunks"`
	Next   *position   `json:"next,omitempty"` // where to continue; nil at the end of the shard

	// ChunkKey and RecordKeys are the fingerprints of the encryption keys for the chunks and for the
	// secrets in their records.
	ChunkKey   string   `json:"chunkKey,omitempty"`
	RecordKeys []string `json:"recordKeys,omitempty"`

	Estimate int64 `json:"estimate,omitempty"` // of the shard's bytes; only in the first listing of shard 0
}

// beginsChunk reports whether a record should start a new backup chunk, given the current chunk's size in bytes.
// Boundaries are derived from each record's key and length, so adding or removing a record normally leaves the other
// chunks unchanged.
func beginsChunk(size int, key, value []byte) bool {
	length := len(key) + len(value)
	if size > 0 && size+length > maxChunk {
		return true
	}
	// Mix the CRC, because a plain CRC would follow the pattern of sequential keys.
	hash := uint64(crc32.ChecksumIEEE(key)) * 0x9e3779b97f4a7c15 >> 40
	return size >= minChunk && int(hash%meanChunk) < length
}

// readChunk fills records with the chunk that begins at the given position. It returns the first key of
// the following chunk, or nil if the chunk is the last of its record class.
func readChunk(s wire.Scanner, shard ids.Shard, at position, records *wire.Batch) (next []byte, err error) {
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

// stateClasses lists the types of records that a backup contains. They are sorted, so that every release reads them in
// the same order.
var stateClasses = slices.DeleteFunc(slices.Sorted(slices.Values(wire.StateClasses)), func(c wire.Class) bool {
	// The change log can hold gigabytes, all of which would be new in each backup. The journal of changed key ranges
	// would not reflect the changes that a restore makes.
	return c == wire.ClassChange || c == wire.ClassJournal
})
