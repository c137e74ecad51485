package backup

import (
	"errors"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/persistence/archive"
	"dormouse/persistence/seal"
)

// These constants limit the work for one page of a shard's list of backup chunks. The page ends as soon as any limit is
// reached.
const (
	listBytes  = 4 << 20 // that were read
	listChunks = 1024
	listTime   = 5 * time.Second
)

// shardReader splits a shard's snapshot into backup chunks, and encodes them for the archive. It caches the records of
// the most recently listed chunks, so that encoding them needs no second read.
type shardReader struct {
	from    wire.Scanner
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

// use prepares the reader to read the given snapshot and to encrypt with the given keys. It loads the chunk
// descriptions that earlier backups have cached. It does nothing if the snapshot and the active key are unchanged.
func (r *shardReader) use(from wire.Scanner, shard ids.Shard, ring *seal.Ring) error {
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

// list returns one page of the snapshot's chunk descriptions, starting at the given position. It reuses the cached
// descriptions of unchanged chunks. It calls pause after each chunk that it has to read, so that the caller can
// throttle it.
func (r *shardReader) list(from position, pause func()) (l listing, err error) {
	clear(r.listed)
	r.buffer = r.buffer[:0]
	began := time.Now()
	keys := keySet{}
	defer func() { l.ChunkKey, l.RecordKeys = r.ring.First(), keys.sorted() }()
	// A chunk never mixes classes, which keeps frequently changing records apart from those that never change.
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
