package backup

import (
	"errors"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/persistence/archive"
	"dormouse/persistence/seal"
)

// These constants limit the work for one response to a backup's "list" step. The response ends as soon as one limit is
// reached, and says where the next request should continue.
const (
	listBytes  = 4 << 20 // that were read
	listChunks = 1024
	listTime   = 5 * time.Second
)

// shardReader splits the snapshot of a shard into chunks for a backup, and encodes the chunks for the archive. It keeps
// the records from the last call of list in memory, so that pack need not read them again.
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

// use points the reader at a shard's snapshot and an encryption key ring, and loads the shard's catalog of unchanged
// chunks. It does nothing if the snapshot and the active key are the same as before.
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

// list returns descriptions of the snapshot's chunks, starting at from, until the shard ends or listBytes, listChunks
// or listTime is reached. It takes unchanged chunks from the catalog, and calls pause after each chunk that it has to
// read. A chunk never mixes record classes, which keeps frequently changing records apart from those that never change.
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

// read loads the records of the chunk that starts at the given position into r.scratch, and returns the chunk's
// description.
func (r *shardReader) read(at position) (catalogEntry, error) {
	next, err := readChunk(r.from, r.shard, at, &r.scratch)
	return catalogEntry{chunkInfo{ID: archive.IDOf(r.ring, &r.scratch), From: at, Records: r.scratch.Len(), Bytes: len(r.scratch.Bytes())}, next}, err
}

var errStaleCatalog = errors.New("records have changed although the shard's journal has no note of it")

// pack returns the chunk that starts at the given position, compressed and encrypted for the archive. It returns
// errStaleCatalog if the records do not match the description that an earlier backup has cached for the chunk.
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
