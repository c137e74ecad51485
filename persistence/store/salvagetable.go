package store

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"iter"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/sstable/block"
	"github.com/cockroachdb/pebble/v2/sstable/block/blockkind"
	"github.com/cockroachdb/pebble/v2/sstable/colblk"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// salvagedTable is a table that Salvage reads.
type salvagedTable struct {
	number   uint64
	span     keySpan // the part that is in use; empty if the manifest does not say
	sequence uint64  // if not 0, it replaces the sequence numbers in the file
	start    []byte  // its first readable key
}

func (t salvagedTable) bounds() keySpan {
	if t.span.isEmpty() {
		return keySpan{[]byte{0}, []byte{0xff}}
	}
	return t.span
}

// correctingFile corrects a flipped bit in each block that is read. Pebble reads one block at a time, and the footer.
type correctingFile struct {
	vfs.File
	size      int64
	lastRead  int64   // the offset
	corrected []int64 // offsets
}

func (f *correctingFile) ReadAt(p []byte, offset int64) (int, error) {
	f.lastRead = offset
	n, err := f.File.ReadAt(p, offset)
	if err != nil || n < block.TrailerLen || offset+int64(n) == f.size {
		return n, err
	}
	data := p[:n-4]
	stored := p[n-4:]
	if checksum(data) == binary.LittleEndian.Uint32(stored) {
		return n, nil
	}
	isCorrected := correctBit(data, stored)
	if !isCorrected {
		return 0, errInvalidTable
	}
	f.corrected = append(f.corrected, offset)
	return n, nil
}

func (s *salvage) openTable(t salvagedTable) (*sstable.Reader, *correctingFile, error) {
	file, err := s.o.FS.Open(s.o.path(tableName(t.number)))
	if err != nil {
		return nil, nil, err
	}
	f := &correctingFile{File: file}
	info, err := file.Stat()
	if err != nil {
		return nil, nil, errors.Join(err, file.Close())
	}
	f.size = info.Size()
	r, err := s.o.newTableReader(f)
	return r, f, err
}

// prepareTable finds the first key of a table, and reads its range deletions.
func (s *salvage) prepareTable(t *salvagedTable) {
	for v := range s.versionsOf(*t) {
		t.start = bytes.Clone(v.key)
		break
	}
	r, _, err := s.openTable(*t)
	if err != nil {
		return // versionsOf has noted the loss
	}
	defer r.Close()
	err = s.readRangeDeletions(r, *t)
	if err != nil {
		s.lose(Loss{What: "the list of deleted ranges in the file " + tableName(t.number) + " is damaged"}, t.span)
	}
}

func (s *salvage) readRangeDeletions(r *sstable.Reader, t salvagedTable) error {
	it, err := r.NewRawRangeDelIter(context.Background(), sstable.NoFragmentTransforms, sstable.NoReadEnv)
	if err != nil || it == nil {
		return err
	}
	defer it.Close()
	d, err := it.First()
	for d != nil {
		span := keySpan{bytes.Clone(d.Start), bytes.Clone(d.End)}.intersect(t.bounds())
		s.deletions = append(s.deletions, rangeDeletion{span, cmp.Or(t.sequence, uint64(d.LargestSeqNum()))})
		d, err = it.Next()
	}
	return err
}

// versionsOf returns the readable versions in a table, and notes what it has to skip.
func (s *salvage) versionsOf(t salvagedTable) iter.Seq[version] {
	return func(yield func(version) bool) {
		err := s.readTable(t, yield)
		if err != nil {
			s.lose(Loss{What: "the file " + tableName(t.number) + " is missing, is truncated or has a damaged index"}, t.span)
		}
	}
}

func (s *salvage) readTable(t salvagedTable, yield func(version) bool) error {
	r, f, err := s.openTable(t)
	if err != nil {
		return err
	}
	defer r.Close()
	rest := t.bounds()
	blocks, err := spansOfBlocks(r, rest)
	if err != nil {
		return err
	}
	it, err := r.NewIter(sstable.NoTransforms, rest.from, rest.to, sstable.AssertNoBlobHandles)
	if err != nil {
		return err
	}
	defer it.Close()
	damagedBlock := Loss{What: "the file " + tableName(t.number) + " has a damaged block"}
	for !rest.isEmpty() {
		for kv := it.SeekGE(rest.from, 0); kv != nil; kv = it.Next() {
			value, _, err := kv.Value(nil)
			if err != nil { // the older versions of a key are stored apart
				continue
			}
			if !yield(version{kv.K.UserKey, value, cmp.Or(t.sequence, uint64(kv.SeqNum())), isPut(kv.Kind())}) {
				return nil
			}
		}
		if it.Error() == nil {
			break
		}
		lost, isDataBlock := blocks[f.lastRead]
		if !isDataBlock || bytes.Compare(lost.to, rest.from) <= 0 {
			return it.Error()
		}
		if !lost.isEmpty() {
			s.lose(damagedBlock, lost)
		}
		rest.from = lost.to
	}
	for _, offset := range f.corrected {
		s.lose(Loss{What: "the file " + tableName(t.number) + " has a flipped bit", IsCorrected: true}, blocks[offset])
	}
	return nil
}

// spansOfBlocks reads a table's index, and returns the keys that each data block may hold, by the block's offset.
func spansOfBlocks(r *sstable.Reader, within keySpan) (map[int64]keySpan, error) {
	layout, err := r.Layout()
	if err != nil {
		return nil, err
	}
	spans := map[int64]keySpan{}
	var from []byte
	for _, handle := range layout.Index {
		index, err := r.BlockReader().Read(context.Background(), block.NoReadEnv, nil, handle, blockkind.SSTableIndex,
			func(*block.Metadata, []byte) error { return nil })
		if err != nil {
			return nil, err
		}
		defer index.Release()
		var it colblk.IndexIter
		err = it.Init(pebble.DefaultComparer, index.BlockData(), sstable.NoTransforms)
		if err != nil {
			return nil, err
		}
		for isValid := it.First(); isValid; isValid = it.Next() {
			data, err := it.BlockHandleWithProperties()
			if err != nil {
				return nil, err
			}
			to := after(it.Separator())
			spans[int64(data.Offset)] = keySpan{from, to}.intersect(within)
			from = to
		}
	}
	return spans, nil
}
