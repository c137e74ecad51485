package store

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/batchrepr"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/atomicfs"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Loss describes a part of a store that Salvage could not read, or had to correct.
type Loss struct {
	What string
	// Ranges holds the records that were in that part. If it is empty, any records may be affected.
	Ranges []KeyRange
	// IsCorrected is true if a flipped bit was corrected, so that nothing is lost.
	IsCorrected bool
	// Until is the last modification of a damaged log, whose writes are no newer than that.
	Until time.Time
}

// KeyRange is a range of keys, whose ends need not be complete keys. An empty To is the end of the class.
type KeyRange struct {
	Shard    ids.Shard
	Class    wire.Class
	From, To []byte
}

// SalvageTarget receives what Salvage can read.
type SalvageTarget interface {
	// Begin is called first.
	Begin(ids.Shards, ids.Key) error
	// Put is called in the order of class, shard and key. It must copy what it keeps.
	Put(ids.Shard, wire.Write) error
}

// Salvage reads the newest readable version of every record in a store that no process has open. It changes nothing
// there. Where a deletion or a newer version is lost, an older version appears.
//
// Pebble stops at the first error, so Salvage merges the tables and the logs itself.
func Salvage(dir string, to SalvageTarget) ([]Loss, error) {
	if isLocked(dir) {
		return nil, ErrLocked
	}
	o := Options{Dir: dir}.withDefaults()
	names, err := o.FS.List(dir)
	if errors.Is(err, fs.ErrNotExist) || err == nil && !slices.ContainsFunc(names, holdsRecords) {
		return nil, ErrNoData
	}
	if err != nil {
		return nil, err
	}
	unopened := newStore(o)
	s := &salvage{o: o, target: to, synced: unopened.loadSynced(o)}
	err = s.checkAccess(names)
	if err != nil {
		return nil, err
	}
	firstLog := s.findTables(names)
	s.readLogs(names, firstLog)
	err = s.merge()
	if err != nil {
		return nil, err
	}
	if s.shards == 0 {
		return nil, errNoKey
	}
	if s.stamp < unopened.stamps.load().stamp && !slices.ContainsFunc(s.losses, func(l spanLoss) bool { return !l.IsCorrected }) {
		s.lose(Loss{What: "the last writes are missing from the logs"}, keySpan{})
	}
	return s.describeLosses(), nil
}

var errNoKey = fmt.Errorf("%w: the key by which devices are found is unreadable, so only a backup can be used", ErrDamaged)

type salvage struct {
	o      Options
	target SalvageTarget
	synced syncedLengths

	tables    []salvagedTable
	logged    []version // the writes in the logs
	deletions []rangeDeletion
	losses    []spanLoss

	shards ids.Shards // 0 until the store's own record has been read
	stamp  uint64
}

type spanLoss struct {
	Loss
	span keySpan // empty if it is not known
}

func (s *salvage) lose(l Loss, span keySpan) {
	next := spanLoss{l, span}
	if !slices.ContainsFunc(s.losses, func(known spanLoss) bool { return reflect.DeepEqual(known, next) }) {
		s.losses = append(s.losses, next)
	}
}

// checkAccess keeps a file that this user may not read from counting as lost.
func (s *salvage) checkAccess(names []string) error {
	for _, name := range names {
		f, err := s.o.FS.Open(s.o.path(name))
		if err == nil {
			_ = f.Close()
		} else if isStoreFile(name) && errors.Is(err, fs.ErrPermission) {
			return err
		}
	}
	return nil
}

func (s *salvage) describeLosses() (losses []Loss) {
	for _, l := range s.losses {
		if l.span.isEmpty() {
			losses = append(losses, l.Loss)
			continue
		}
		for _, part := range l.span.split(s.shards) {
			r := KeyRange{Shard: part.shard, Class: part.class}
			prefix := appendKey(nil, part.shard, part.class, nil)
			r.From = bytes.TrimPrefix(part.from, prefix)
			if to, isWithin := bytes.CutPrefix(part.to, prefix); isWithin {
				r.To = to
			}
			l.Ranges = append(l.Ranges, r)
		}
		if len(l.Ranges) > 0 { // otherwise only the store's own records were there
			losses = append(losses, l.Loss)
		}
	}
	return losses
}

// readRecordFile passes all readable records of a log or the manifest to visit, also those after damage. It returns
// the corrected content, and reports whether that has everything that was synced.
func (s *salvage) readRecordFile(name string, visit func(record []byte)) (data []byte, isComplete bool) {
	data, err := s.o.readFile(name)
	f := recordFile{data, numberOf(name, ".log")}
	isSynced := func(offset int) bool { return int64(offset) < s.synced.of(name) || f.provesSynced(offset) }
	end := f.readRecords(0, func([]byte) {})
	for end < len(data) && isSynced(end) {
		isCorrected := f.correctChunk(end)
		next := f.readRecords(end, func([]byte) {})
		if !isCorrected || next == end {
			break
		}
		s.lose(Loss{What: "the file " + name + " has a flipped bit", IsCorrected: true}, keySpan{})
		end = next
	}
	end = f.readRecords(0, visit)
	if err == nil && !isSynced(end) {
		return data, true
	}
	for offset := range f.chunksFrom(end) {
		if offset >= end {
			end = f.readRecords(offset, visit)
		}
	}
	return data, false
}

// findTables lists the tables in use, or all table files if the manifest is lost. It returns the first needed log.
func (s *salvage) findTables(names []string) (firstLog uint64) {
	tables, firstLog, err := s.readManifest(names)
	if err == nil {
		for _, number := range slices.Sorted(maps.Keys(tables)) {
			for _, t := range tables[number] {
				table := salvagedTable{number: number, span: spanOfTable(t)}
				if t.SmallestSeqNum == t.LargestSeqNum {
					table.sequence = uint64(t.LargestSeqNum)
				}
				s.tables = append(s.tables, table)
			}
		}
		return firstLog
	}
	s.lose(Loss{What: "the manifest is unreadable, so all table files and logs were read, including any outdated ones"}, keySpan{})
	for _, name := range names {
		if number := numberOf(name, ".sst"); number != 0 {
			s.tables = append(s.tables, salvagedTable{number: number})
		}
	}
	return 0
}

// readManifest lets Pebble open a copy of the manifest, without any other file.
func (s *salvage) readManifest(names []string) (tables map[uint64][]pebble.SSTableInfo, firstLog uint64, err error) {
	name, _ := atomicfs.ReadMarker(s.o.FS, s.o.Dir, "manifest")
	if name == "" { // the marker is lost, and names the newest manifest except for a moment
		for _, other := range names {
			if strings.HasPrefix(other, manifestPrefix) && (len(other) > len(name) || len(other) == len(name) && other > name) {
				name = other
			}
		}
	}
	var summary manifestSummary
	data, isComplete := s.readRecordFile(name, summary.add)
	if !isComplete {
		return nil, 0, ErrDamaged
	}
	alone := vfs.NewMem()
	for file, content := range map[string][]byte{name: data, "marker.manifest.000001." + name: nil, "marker.format-version.000001." + formatMajor.String(): nil} {
		err = writeFile(alone, file, content)
		if err != nil {
			return nil, 0, err
		}
	}
	p := s.o.pebble(alone, pebbleLogger{log: s.o.Logger}, nil)
	p.ReadOnly = true
	p.DisableTableStats = true
	p.DisableConsistencyCheck = true
	db, err := pebble.Open("", p)
	if err != nil {
		return nil, 0, err
	}
	tables = listedTables(db)
	return tables, summary.firstLog, db.Close()
}

func (s *salvage) readLogs(names []string, firstLog uint64) {
	expected := s.synced
	if firstLog == 0 { // it is not known which logs should exist
		expected = nil
	}
	for _, number := range neededLogs(names, expected, firstLog) {
		_, isComplete := s.readRecordFile(logName(number), s.addBatch)
		if isComplete {
			continue
		}
		loss := Loss{What: "the log " + logName(number) + " is missing, truncated or damaged"}
		info, err := s.o.FS.Stat(s.o.path(logName(number)))
		if err == nil {
			loss.Until = info.ModTime()
		}
		s.lose(loss, keySpan{})
	}
}

// addBatch takes the writes of a log record, whose checksum has been verified.
func (s *salvage) addBatch(record []byte) {
	header, _ := batchrepr.ReadHeader(record)
	writes := batchrepr.Read(bytes.Clone(record))
	for sequence := uint64(header.SeqNum); ; sequence++ {
		kind, key, value, found, _ := writes.Next()
		switch {
		case !found:
			return
		case kind == pebble.InternalKeyKindRangeDelete, kind == pebble.InternalKeyKindExcise:
			s.deletions = append(s.deletions, rangeDeletion{keySpan{key, value}, sequence})
		case kind == pebble.InternalKeyKindIngestSST:
			number, _ := binary.Uvarint(key)
			s.tables = append(s.tables, salvagedTable{number: number, sequence: sequence})
		default:
			s.logged = append(s.logged, version{key, value, sequence, isPut(kind)})
		}
	}
}

func isPut(kind pebble.InternalKeyKind) bool {
	return kind == pebble.InternalKeyKindSet || kind == pebble.InternalKeyKindSetWithDelete
}

// emit passes a record on to the target. The store's own records come first.
func (s *salvage) emit(key, value []byte) error {
	switch {
	case bytes.Equal(key, recordKey):
		r, err := parseRecord(value)
		if err != nil {
			return err
		}
		s.shards = r.shards
		return s.target.Begin(r.shards, r.key)
	case bytes.Equal(key, stampKey):
		f := wire.NewFields(value)
		s.stamp = f.Uint64()
		return nil
	case bytes.Equal(key, holesKey):
		holes, err := parseHoles(value)
		for _, h := range holes {
			s.lose(Loss{What: "the repair of the file " + h.file + " was not finished"}, h.keySpan)
		}
		return err
	case s.shards == 0:
		return errNoKey
	}
	shard := ids.Shard(binary.BigEndian.Uint16(key[1:]))
	return s.target.Put(shard, wire.Write{Kind: wire.Put, Class: wire.Class(key[0]), Key: key[prefixLen:], Value: value})
}
