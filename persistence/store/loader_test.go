package store

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

func numberedRecord(class wire.Class, i int) wire.Write {
	key := binary.BigEndian.AppendUint32(nil, uint32(i))
	return wire.Write{Kind: wire.Put, Class: class, Key: key, Value: bytes.Repeat(key, 256)}
}

func loadRecords(t *testing.T, l *Loader, class wire.Class, count int) {
	t.Helper()
	for i := range count {
		if err := l.Add(numberedRecord(class, i)); err != nil {
			t.Fatal(err)
		}
	}
}

func wantRecords(t *testing.T, s *Store, shard ids.Shard, class wire.Class, want int) {
	t.Helper()
	count, areRight := 0, true
	err := s.Scan(shard, class, nil, nil, false, func(key, value []byte) bool {
		w := numberedRecord(class, count)
		count, areRight = count+1, bytes.Equal(key, w.Key) && bytes.Equal(value, w.Value)
		return areRight
	})
	if err != nil || !areRight || count != want {
		t.Errorf("shard %d, class %c: %d records of %d, the last one is right: %v, %v", shard, class, count, want, areRight, err)
	}
}

func wantNoUnfinishedTable(t *testing.T, o Options) {
	t.Helper()
	names, err := o.FS.List(o.Dir)
	if err != nil || slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, loadedPrefix) }) {
		t.Errorf("the files are %v, %v", names, err)
	}
}

// The loaded shard lies between two others that share a table, and the power fails while another shard is being loaded.
func TestLoadedRecordsSurviveACrash(t *testing.T) {
	const many = maxLoadedTable>>10 + 1000
	disk := vfs.NewCrashableMem()
	s := opened(t, small(disk))
	apply(t, s, put(0, wire.ClassValue, "k", "before"), put(2, wire.ClassValue, "k", "after"))
	if err := s.Compact(t.Context()); err != nil {
		t.Fatal(err)
	}
	reported := 0
	count := func(batches []wire.ShardBatch) { reported += batches[0].Batch.Len() }
	complete, interrupted := s.NewLoader(1, count), s.NewLoader(3, count)
	loadRecords(t, interrupted, wire.ClassValue, 1000)
	loadRecords(t, complete, wire.ClassContact, 3)
	loadRecords(t, complete, wire.ClassValue, many)
	if err := complete.Flush(); err != nil || reported != 3+many {
		t.Fatalf("%d records were reported as stored, %v", reported, err)
	}
	apply(t, s, put(0, wire.ClassContact, "k", "synced"))
	if levels := s.db.Metrics().Levels; levels[len(levels)-1].TablesIngested != 2 {
		t.Errorf("the lowest level has not received both tables:\n%s", s.db.Metrics())
	}
	o := small(disk.CrashClone(vfs.CrashCloneCfg{}))
	interrupted.Close()
	wantNoUnfinishedTable(t, small(disk))

	s = opened(t, o)
	wantNoUnfinishedTable(t, o)
	wantRecords(t, s, 1, wire.ClassContact, 3)
	wantRecords(t, s, 1, wire.ClassValue, many)
	wantRecords(t, s, 3, wire.ClassValue, 0)
	if got := get(t, s, 0, wire.ClassValue, "k") + get(t, s, 2, wire.ClassValue, "k"); got != "beforeafter" {
		t.Errorf("the neighbours have %q", got)
	}
}

func TestAShardCanBeLoadedAgainAfterItsDeletion(t *testing.T) {
	s := opened(t, small(vfs.NewMem()))
	for _, count := range []int{900, 600} {
		apply(t, s, in(1, func(b *wire.Batch) { b.DeleteRange(wire.ClassValue, nil, nil) }))
		l := s.NewLoader(1, func([]wire.ShardBatch) {})
		loadRecords(t, l, wire.ClassValue, count)
		if err := errors.Join(l.Flush(), s.Compact(t.Context())); err != nil {
			t.Fatal(err)
		}
		wantRecords(t, s, 1, wire.ClassValue, count)
	}
}
