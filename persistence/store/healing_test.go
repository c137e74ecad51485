package store

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/damagetest"
	"dormouse/internal/testkit/suite"
)

func scrub(t *testing.T, s *Store) (found []string) {
	t.Helper()
	noError(t, s.VerifyFiles(0, func(p ScrubProgress) error {
		found = p.Found
		return nil
	}))
	return found
}

// withDamagedBlock returns a store whose one table spans four shards. The function harm changes a record of shard 2.
func withDamagedBlock(t *testing.T, harm func(first byte) []byte) (Options, contents) {
	o, r := small(vfs.Default), rand.New(rand.NewPCG(1, 1))
	o.Dir = t.TempDir()
	s := start(t, o)
	for i := range 200 {
		apply(t, s, put(ids.Shard(i%4), wire.ClassMeasurement, fmt.Sprintf("%03d", i), string(randomText(r, 500))))
	}
	noError(t, s.db.Flush())
	want, err := contentsOf(s)
	text := get(t, s, 2, wire.ClassMeasurement, "102")[100:110]
	noError(t, errors.Join(err, s.Close()))
	noError(t, damagetest.InTables(o.Dir, text, harm(text[0])))
	return o, want
}

func flipBit(first byte) []byte { return []byte{first ^ 4} }

func TestDamageIsRememberedAndHealed(t *testing.T) {
	o, want := withDamagedBlock(t, flipBit)
	s := start(t, o)
	restart := func() {
		noError(t, s.Close())
		s = start(t, o)
	}
	expectUnreadable := func(r interface {
		Get(ids.Shard, wire.Class, []byte, []byte) ([]byte, bool, error)
	}) {
		t.Helper()
		_, _, err := r.Get(2, wire.ClassMeasurement, []byte("102"), nil)
		if !errors.Is(err, ErrDamaged) || get(t, s, 1, wire.ClassMeasurement, "101") == "-" {
			t.Fatalf("the damaged record gives %v", err)
		}
	}
	expectUnreadable(s)
	restart()
	damage := s.Health().Damage
	if len(damage) != 1 || !slices.Equal(damage[0].Shards, []ids.Shard{2}) || damage[0].AffectsNode {
		t.Fatalf("after a restart, the damage is %+v", damage)
	}
	noError(t, s.CutOut(t.Context(), damage[0]))
	restart()
	expectUnreadable(s)
	snapshot, err := s.Moment()
	noError(t, err)
	for key, value := range want {
		if damage[0].span.contains([]byte(key)) {
			apply(t, s, put(2, wire.ClassMeasurement, key[prefixLen:], value))
		}
	}
	noError(t, s.MarkFilled(2))
	expectUnreadable(snapshot)
	noError(t, snapshot.Close())
	restart()
	found := scrub(t, s)
	noError(t, s.Compact(t.Context()))
	have, err := contentsOf(s)
	if h := s.Health(); err != nil || !maps.Equal(have, want) || len(found)+len(h.Damage)+len(h.Holes) > 0 {
		t.Errorf("after the repair: %v, %v, %+v", err, found, h)
	}
	noError(t, s.Close())
	noError(t, verify(o.Dir))
}

func TestScrubBypassesTheBlockCache(t *testing.T) {
	o, _ := withDamagedBlock(t, func(first byte) []byte { return []byte{first} })
	s := opened(t, o)
	text := get(t, s, 2, wire.ClassMeasurement, "102")[100:110]
	noError(t, damagetest.InTables(o.Dir, text, flipBit(text[0])))
	if found := scrub(t, s); len(found) != 1 || len(s.Health().Damage) != 1 {
		t.Errorf("found %v", found)
	}
}

func TestSalvageLosesAtMostOneBlock(t *testing.T) {
	o, want := withDamagedBlock(t, flipBit)
	if wrong := checkSalvage(t, o, want); wrong != 0 {
		t.Errorf("a flipped bit costs %d records", wrong)
	}
	o, want = withDamagedBlock(t, func(byte) []byte { return make([]byte, 10) })
	if wrong := checkSalvage(t, o, want); wrong == 0 || wrong > blockSize/500+1 {
		t.Errorf("a damaged block costs %d records", wrong)
	}
}

// A damaged store rejects writes before Pebble would block them for ever, and still starts.
func TestDamageEndsWritesWithAnError(t *testing.T) {
	suite.Integration(t)
	o, _ := withDamagedBlock(t, flipBit)
	s := start(t, o)
	scrub(t, s)
	var err error
	for i := 0; err == nil && i < 3*stopWritesAt; i++ {
		noError(t, s.db.Flush())
		s.Metrics()
		err = s.Apply([]wire.ShardBatch{put(0, wire.ClassMeasurement, "a", "x"), put(3, wire.ClassMeasurement, "a", "x")})
	}
	if s.Health().IsClogged != errors.Is(err, ErrDamaged) || s.stalls.Load() > 0 {
		t.Errorf("%v after %d stalls, with %+v", err, s.stalls.Load(), s.Health())
	}
	t.Log(err)
	noError(t, s.Close())
	if get(t, opened(t, o), 3, wire.ClassMeasurement, "a") != "x" {
		t.Error("a record is missing")
	}
}

// Earlier releases have no file SYNCED, so the log itself must show that a record was not the last one.
func TestLogProvesItsOwnDamage(t *testing.T) {
	o := small(vfs.Default)
	o.Dir = t.TempDir()
	s := start(t, o)
	noError(t, s.db.Flush()) // the very first log has no synced offsets
	for _, value := range []string{strings.Repeat("x", 3*recordBlock), "damaged", "a", "b", "c", "d", "e", "f", "last one"} {
		apply(t, s, put(1, wire.ClassContact, "key", value))
	}
	path, content := newestFile(t, o, "*.log")
	noError(t, s.Close())
	for text, isDamage := range map[string]bool{"damaged": true, "last one": false} {
		f := recordFile{bytes.Replace(content, []byte(text), make([]byte, len(text)), 1), numberOf(filepath.Base(path), ".log")}
		end := f.readRecords(0, func([]byte) {})
		if end >= len(content) || f.provesSynced(end) != isDamage {
			t.Errorf("without %q, %d of %d bytes are valid", text, end, len(content))
		}
	}
}

func TestFailedReadsCountUntilTheSectorIsReadable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var isBad atomic.Bool
		s, err := Open(small(errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
			if isBad.Load() && op.Kind == errorfs.OpFileReadAt {
				return syscall.EIO
			}
			return nil
		}))))
		noError(t, err)
		defer s.Close()
		for _, bad := range []bool{true, false} {
			isBad.Store(bad)
			s.Probe()
			<-time.After(3 * distrustFor)
			if failure := s.Health().Failure; (failure != "") != bad {
				t.Errorf("the sector is bad: %v, but the failure is %q", bad, failure)
			}
		}
	})
}

func TestStartWaitsForRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := newTinyDisk(vfs.NewMem(), 64<<20)
		o := small(disk)
		s := start(t, o)
		apply(t, s, put(1, wire.ClassContact, "key", "value"))
		noError(t, s.Close())
		disk.leave(0)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		o.Context = ctx
		_, err := Open(o)
		if !errors.Is(err, ErrFull) {
			t.Fatalf("an interrupted start returns %v", err)
		}
		time.AfterFunc(time.Minute, func() { disk.leave(32 << 20) })
		if got := get(t, opened(t, small(disk)), 1, wire.ClassContact, "key"); got != "value" {
			t.Errorf("the record is %q", got)
		}
	})
}

func TestBytesOfSyncedLengthsAndHoles(t *testing.T) {
	var sector [syncedSize]byte
	list := syncedLengths{{"000002.log", 300}}
	list.encode(&sector)
	if got := bytes.TrimRight(sector[4:], "\x00"); string(got) != "\x0a000002.log\xac\x02" || !slices.Equal(parseSynced(sector[:]), list) {
		t.Errorf("SYNCED has %q", got)
	}
	holes := []hole{{keySpan: spanOfClass(2, 'M'), file: "7.sst"}}
	b := appendHoles(nil, holes)
	back, err := parseHoles(b)
	if string(b) != "\x057.sst\x03M\x00\x02\x03M\x00\x03" || err != nil || !reflect.DeepEqual(back, holes) {
		t.Errorf("the holes are %q: %v", b, err)
	}
}

func FuzzRecordFile(f *testing.F) {
	f.Add([]byte("\x00\x00\x00\x00\x00\x00\x05\x03\x00\x00\x00"), uint64(2))
	f.Fuzz(func(t *testing.T, data []byte, log uint64) {
		file := recordFile{data, log}
		end := file.readRecords(0, new(manifestSummary).add)
		if end > len(data) || end == len(data) && file.provesSynced(end) {
			t.Errorf("%d of %d bytes are valid", end, len(data))
		}
		file.correctChunk(end)
		new(manifestSummary).add(data)
		_, _ = parseHoles(data)
	})
}

func TestScrubNamesADeletedMarker(t *testing.T) {
	for _, marker := range []string{"marker.format-version", "marker.manifest"} {
		o, _ := withDamagedBlock(t, func(first byte) []byte { return []byte{first} })
		s := opened(t, o)
		names, err := filepath.Glob(filepath.Join(o.Dir, marker+".*"))
		noError(t, err)
		noError(t, o.FS.Remove(names[0]))
		found := scrub(t, s)
		if len(found) != 1 || !strings.Contains(found[0], marker) {
			t.Errorf("without %s, the scrub found %q", marker, found)
		}
	}
}
