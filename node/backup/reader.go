package backup

import (
	"errors"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/persistence/archive"
	"dormouse/persistence/seal"
)

// A listing ends when it reaches one of these limits.
const (
	listBytes  = 4 << 20 // that were read
	listChunks = 1024
	listTime   = 5 * time.Second
)

// shardReader divides the snapshot of a shard into chunks, and packs them. It keeps the records of its last listing
// in memory, so that nothing is read twice.
type shardReader struct {
	from    scanner
	shard   ids.Shard
	ring    *seal.Ring
	catalog *catalog

	listed  map[string]listedChunk // by position
	buffer  []byte                 // for their records
	scratch wire.Batch
}

type listedChunk struct {
	id         archive.ID
	start, end int // in the buffer
}

// use prepares the reader for a snapshot and a seal key, unless it already works with them.
func (r *shardReader) use(from scanner, shard ids.Shard, ring *seal.Ring) error {
	if r.from == from && r.ring.First() == ring.First() {
		return nil
	}
	c, err := readCatalog(from, shard, ring.First())
	if err == nil {
		r.from = from
		r.shard = shard
		r.ring = ring
		r.catalog = c
		r.listed = map[string]listedChunk{}
	}
	return err
}

// list describes the next chunks from a position on, and calls pause after each chunk that it has read. A chunk never
// mixes record classes, so that records that change with every message do not share a chunk with records that never
// change.
func (r *shardReader) list(from position, pause func()) (l listing, err error) {
	clear(r.listed)
	r.buffer = r.buffer[:0]
	began := time.Now()
	keys := keySet{}
	defer func() { l.ChunkKey, l.RecordKeys = r.ring.First(), keys.sorted() }()
	for _, class := range stateClasses {
		at := position{Class: class}
		if class == from.Class {
			at = from
		}
		for more := class >= from.Class; more; more = at.Key != nil {
			if len(r.buffer) >= listBytes || len(l.Chunks) >= listChunks || time.Since(began) >= listTime {
				l.Next = &at
				return l, nil
			}
			e, isKnown := r.catalog.known[at.mapKey()]
			if !isKnown {
				if e, err = r.read(at); err != nil {
					return l, err
				}
				keys.addRecords(&r.scratch) // the catalog covers no class with secrets
				r.listed[at.mapKey()] = listedChunk{e.ID, len(r.buffer), len(r.buffer) + e.Bytes}
				r.buffer = append(r.buffer, r.scratch.Bytes()...)
				pause()
			}
			if e.Records > 0 {
				l.Chunks = append(l.Chunks, e.chunkInfo)
				r.catalog.add(e)
			}
			at.Key = e.next
		}
	}
	return l, nil
}

// read fills r.scratch with the chunk at a position.
func (r *shardReader) read(at position) (catalogEntry, error) {
	next, err := readChunk(r.from, r.shard, at, &r.scratch)
	return catalogEntry{chunkInfo{ID: archive.IDOf(r.ring, &r.scratch), From: at, Records: r.scratch.Len(), Bytes: len(r.scratch.Bytes())}, next}, err
}

var errStaleCatalog = errors.New("records have changed although the shard's journal has no note of it")

// pack returns the stored form of the chunk at a position.
func (r *shardReader) pack(at position) ([]byte, error) {
	if c, isListed := r.listed[at.mapKey()]; isListed {
		records, err := wire.ParseBatch(r.buffer[c.start:c.end])
		if err != nil {
			return nil, err
		}
		return archive.Pack(r.ring, c.id, records), nil
	}
	e, err := r.read(at)
	if err != nil {
		return nil, err
	}
	if known, isKnown := r.catalog.known[at.mapKey()]; isKnown && (known.ID != e.ID || string(known.next) != string(e.next)) {
		return nil, errStaleCatalog
	}
	return archive.Pack(r.ring, e.ID, &r.scratch), nil
}
