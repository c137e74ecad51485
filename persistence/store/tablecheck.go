package store

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"slices"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/sstable/block"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// inspectionWindow is the size of the reads with which a table is verified.
const inspectionWindow = 1 << 20

// liveTables returns the tables by the number of their file. Several tables share a file after a part of it has
// been cut out.
func liveTables(db *pebble.DB) map[uint64][]pebble.SSTableInfo {
	levels, _ := db.SSTables() // it fails only if a file was missing when the database was opened
	files := map[uint64][]pebble.SSTableInfo{}
	for _, t := range slices.Concat(levels...) {
		number := uint64(t.BackingSSTNum)
		files[number] = append(files[number], t)
	}
	return files
}

// listedTables is liveTables for a read-only database, whose files may be missing.
func listedTables(db *pebble.DB) map[uint64][]pebble.SSTableInfo {
	files := map[uint64][]pebble.SSTableInfo{}
	for _, level := range db.DebugCurrentVersion().Levels {
		for t := range level.All() {
			file := t.TableBacking.DiskFileNum
			files[uint64(file)] = append(files[uint64(file)], pebble.SSTableInfo{TableInfo: t.TableInfo(), Virtual: t.Virtual, BackingSSTNum: file})
		}
	}
	return files
}

// newTableReader reads a table without a cache. The reader owns f.
func (o Options) newTableReader(f sstable.ReadableFile) (*sstable.Reader, error) {
	readable, err := sstable.NewSimpleReadable(f)
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	p := o.pebble(o.FS, nil, nil)
	p.EnsureDefaults()
	r, err := sstable.NewReader(context.Background(), readable, p.MakeReaderOptions())
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return r, nil
}

// inspection verifies table files, one after another.
type inspection struct {
	store     *Store
	window    []byte
	afterRead func(bytes int) error
}

func (s *Store) newInspection() inspection {
	return inspection{store: s, window: newWindow(inspectionWindow)}
}

// inspect returns the damage of the tables that share one file. An error means that the file could not be read.
func (i inspection) inspect(tables []pebble.SSTableInfo) ([]Damage, error) {
	name := tableName(uint64(tables[0].BackingSSTNum))
	what := "has a damaged block"
	spans, err := i.findDamagedSpans(name, tables)
	_, isSystemError := errors.AsType[syscall.Errno](err)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		what = "is missing"
	case isSystemError, errors.Is(err, errInterrupted):
		return nil, err
	case err != nil:
		what = "was deleted, was truncated or has a damaged index"
	}
	if err != nil {
		for _, t := range tables {
			spans = append(spans, spanOfTable(t))
		}
	}
	var found []Damage
	for _, span := range spans {
		found = append(found, describeDamage(name, what, span, i.store.shards))
	}
	return found, nil
}

var errInvalidTable = errors.New("the table is invalid")

// findDamagedSpans returns the spans around damaged data blocks. It fails if any other part of the file is damaged.
func (i inspection) findDamagedSpans(name string, tables []pebble.SSTableInfo) (spans []keySpan, err error) {
	f, err := i.store.openUncached(i.store.options.path(name), i.window)
	if err != nil {
		return nil, err
	}
	f.afterRead = i.afterRead
	r, err := i.store.options.newTableReader(f)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	if t := tables[0]; !t.Virtual && r.BlockReader().Readable().Size() != int64(t.Size) {
		return nil, errInvalidTable
	}
	layout, err := r.Layout() // it verifies the index
	if err != nil {
		return nil, err
	}
	others := append(layout.ValueBlock, layout.ValueIndex, layout.RangeDel, layout.Properties)
	for _, filter := range layout.Filter {
		others = append(others, filter.Handle)
	}
	err = verifyBlocks(f, others)
	if err != nil {
		return nil, err
	}
	var data []block.Handle
	for _, h := range layout.Data {
		data = append(data, h.Handle)
	}
	err = verifyBlocks(f, data)
	if !errors.Is(err, errInvalidTable) {
		return nil, err
	}
	for _, t := range tables {
		span, err := unreadableSpan(r, spanOfTable(t))
		if err != nil {
			return nil, err
		}
		if !span.isEmpty() {
			spans = append(spans, span)
		}
	}
	return spans, nil
}

func verifyBlocks(f io.ReaderAt, handles []block.Handle) error {
	var b []byte
	for _, h := range handles {
		if h.Length == 0 {
			continue
		}
		size := int(h.Length) + block.TrailerLen
		b = slices.Grow(b[:0], size)[:size]
		_, err := f.ReadAt(b, int64(h.Offset))
		if err != nil {
			return err
		}
		if checksum(b[:size-4]) != binary.LittleEndian.Uint32(b[size-4:]) {
			return errInvalidTable
		}
	}
	return nil
}

// unreadableSpan reads a span of a table from both ends, and returns what lies between the first errors. The result
// includes one readable key on each side, so that no read outside it touches a damaged block.
func unreadableSpan(r *sstable.Reader, within keySpan) (keySpan, error) {
	it, err := r.NewIter(sstable.NoTransforms, within.from, within.to, sstable.AssertNoBlobHandles)
	if err != nil {
		return keySpan{}, err
	}
	defer it.Close()
	span := within
	for kv := it.SeekGE(within.from, 0); kv != nil; kv = it.Next() {
		span.from = bytes.Clone(kv.K.UserKey)
	}
	if !pebble.IsCorruptionError(it.Error()) {
		return keySpan{}, it.Error()
	}
	for kv := it.SeekLT(within.to, 0); kv != nil && bytes.Compare(kv.K.UserKey, span.from) >= 0; kv = it.Prev() {
		span.to = after(kv.K.UserKey)
	}
	return span, nil
}

// ownClasses hold what a node keeps for itself.
var ownClasses = []wire.Class{wire.ClassLog, wire.ClassRaft, wire.ClassStaged, wire.ClassNode}

func describeDamage(file, what string, span keySpan, shards ids.Shards) Damage {
	d := Damage{File: file, What: what, span: span, AffectsNode: span.from[0] == 0}
	for _, part := range span.split(shards) {
		d.Shards = append(d.Shards, part.shard)
		d.AffectsNode = d.AffectsNode || slices.Contains(ownClasses, part.class)
	}
	slices.Sort(d.Shards)
	d.Shards = slices.Compact(d.Shards)
	return d
}
