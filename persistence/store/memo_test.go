package store

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/damagetest"
	"dormouse/internal/testkit/seedtest"
)

func TestRememberedReadsAgreeWithAModel(t *testing.T) {
	random, s := seedtest.Rand(t), opened(t, small(vfs.NewMem()))
	s.switchMemos(true)
	randomKey := func() []byte { // includes the empty key, and keys that follow each other directly
		key := make([]byte, random.IntN(4))
		for i := range key {
			key[i] = "\x00abc\xff"[random.IntN(5)]
		}
		return key
	}
	isInRange := func(key string, from, to []byte) bool { return key >= string(from) && isBelow([]byte(key), to) }
	model := map[string]string{}
	for step := range 30_000 {
		key, to := randomKey(), randomKey()
		commit := func(write func(*wire.Batch)) {
			noError(t, s.Commit([]wire.ShardBatch{in(1, write)}, random.IntN(200) == 0))
		}
		switch dice := random.IntN(100); {
		case dice < 12:
			value := []byte(strconv.Itoa(step))
			if dice == 0 {
				value = bytes.Repeat(value, maxKnownValue+1)[:maxKnownValue+1]
			}
			commit(func(b *wire.Batch) { b.Put('b', key, value) })
			model[string(key)] = string(value)
		case dice < 20:
			commit(func(b *wire.Batch) { b.Delete('b', key) })
			delete(model, string(key))
		case dice == 20:
			commit(func(b *wire.Batch) { b.DeleteRange('b', key, to) })
			maps.DeleteFunc(model, func(k, _ string) bool { return isInRange(k, key, to) })
		case dice == 21:
			s.switchMemos(true) // empties the memos
		case dice < 60:
			value, found, err := s.Get(1, 'b', key, []byte("dst"))
			noError(t, err)
			want, exists := model[string(key)]
			if found != exists || string(value) != "dst"+want {
				t.Fatalf("step %d: Get(%q) = %.20q, %v, want %.20q, %v", step, key, value, found, want, exists)
			}
		default:
			if random.IntN(2) == 0 {
				to = wire.PrefixEnd(key)
			}
			reverse, limit := random.IntN(4) == 0, 1<<random.IntN(8)
			var got, want []string
			noError(t, s.Scan(1, 'b', key, to, reverse, func(key, value []byte) bool {
				got = append(got, string(key)+"="+string(value))
				return len(got) < limit
			}))
			for _, k := range slices.Sorted(maps.Keys(model)) {
				if isInRange(k, key, to) {
					want = append(want, k+"="+model[k])
				}
			}
			if reverse {
				slices.Reverse(want)
			}
			if !slices.Equal(got, want[:min(len(want), limit)]) {
				t.Fatalf("step %d: Scan(%q, %q, %v) = %.20q, want the first %d of %.20q", step, key, to, reverse, got, limit, want)
			}
		}
	}
	s.switchMemos(false)
	if left := s.memos.bytes.Load(); left != 0 {
		t.Errorf("the empty memos count %d bytes", left)
	}
}

func TestAGapAnswersTheReadsOfLaterKeys(t *testing.T) {
	s := opened(t, small(vfs.NewMem()))
	apply(t, s, put(1, 'b', "x", "value"))
	s.switchMemos(true)
	noError(t, s.Scan(1, 'b', []byte("a"), []byte("b"), false, func(_, _ []byte) bool { return true }))
	for key, want := range map[string]bool{"a": true, "w": true, "x": false} {
		_, _, isKnown := s.deferred[1].memo.class('b').spans.get([]byte(key))
		if isKnown != want {
			t.Errorf("the key %q is known: %v, want %v", key, isKnown, want)
		}
	}
}

func TestAScanThatStopsLearnsTheGapBehindItsLastRecord(t *testing.T) {
	s := opened(t, small(vfs.NewMem()))
	apply(t, s, put(1, 'b', "c", "value"))
	apply(t, s, put(1, 'b', "x", "value"))
	s.switchMemos(true)
	noError(t, s.Scan(1, 'b', []byte("a"), nil, false, func(_, _ []byte) bool { return false }))
	for key, want := range map[string]bool{"c": true, "w": true, "x": false} {
		_, _, isKnown := s.deferred[1].memo.class('b').spans.get([]byte(key))
		if isKnown != want {
			t.Errorf("the key %q is known: %v, want %v", key, isKnown, want)
		}
	}
}

func TestRememberedReadsNeverGoBackInTime(t *testing.T) {
	const rounds = 2000
	s := opened(t, small(vfs.NewMem()))
	read := func(class wire.Class) int {
		value, _, err := s.Get(1, class, []byte("key"), nil)
		if err != nil {
			t.Error(err)
			return rounds
		}
		n, _ := strconv.Atoi(string(value))
		return n
	}
	var readers sync.WaitGroup
	for _, order := range [][2]wire.Class{{'b', 'c'}, {'c', 'b'}} {
		readers.Go(func() {
			for range 5 * rounds {
				first, second := read(order[0]), read(order[1])
				if second < first {
					t.Errorf("a read has seen the batch %d after the batch %d", second, first)
					return
				}
			}
		})
	}
	for round := 1; round <= rounds; round++ {
		if round%10 == 1 {
			s.switchMemos(round%50 != 1)
		}
		noError(t, s.Commit([]wire.ShardBatch{in(1, func(b *wire.Batch) {
			b.Put('b', []byte("key"), fmt.Append(nil, round))
			b.Put('c', []byte("key"), fmt.Append(nil, round))
		})}, round%7 == 0))
		if got := read('b'); got != round {
			t.Errorf("read the batch %d after the batch %d was written", got, round)
		}
	}
	readers.Wait()
}

func TestTheMemosAreLimited(t *testing.T) {
	s := opened(t, small(vfs.NewMem()))
	s.switchMemos(true)
	shard, value := ids.Shard(1), make([]byte, maxKnownValue)
	noError(t, s.Scan(shard, 'b', nil, nil, false, func(_, _ []byte) bool { return true }))
	var peak int64
	for i := range 2 * maxMemoOfShard / maxKnownValue {
		noError(t, s.Commit([]wire.ShardBatch{in(shard, func(b *wire.Batch) { b.Put('b', fmt.Append(nil, i), value) })}, false))
		peak = max(peak, s.memos.bytes.Load())
	}
	if peak < maxMemoOfShard/2 || peak > maxMemoOfShard {
		t.Errorf("the memo has had up to %d bytes, want nearly %d", peak, maxMemoOfShard)
	}
}

func TestNoChangeLeavesOutdatedRecordsInAMemo(t *testing.T) {
	const shard, class = 1, 'b'
	old, added := numberedRecord(class, 0), numberedRecord(class, 1)
	change := func(b *wire.Batch) {
		b.Delete(class, old.Key)
		b.Put(class, added.Key, added.Value)
	}
	commit := func(write func(*wire.Batch), sync bool) func(*Store) error {
		return func(s *Store) error { return s.Commit([]wire.ShardBatch{in(shard, write)}, sync) }
	}
	changeByRange := func(b *wire.Batch) {
		b.DeleteRange(class, nil, nil)
		b.Put(class, added.Key, added.Value)
	}
	for name, write := range map[string]func(*Store) error{
		"a deferred write":          commit(change, false),
		"a synced write":            commit(change, true),
		"a deferred range deletion": commit(changeByRange, false),
		"a synced range deletion":   commit(changeByRange, true),
		"a write that is too large to wait": commit(func(b *wire.Batch) {
			change(b)
			b.Put('c', nil, make([]byte, maxDeferredOfShard))
		}, false),
		"a write that begins as an append to a log": commit(func(b *wire.Batch) {
			b.Put(wire.ClassLog, []byte("entry"), nil)
			change(b)
		}, true),
		"a small ingestion": func(s *Store) error { return s.Ingest(shard, in(shard, change).Batch) },
		"a loaded table": func(s *Store) error {
			return s.Ingest(shard, in(shard, func(b *wire.Batch) {
				change(b)
				b.Put(class, []byte("large"), make([]byte, minLoadedTable))
			}).Batch)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := opened(t, small(vfs.NewMem()))
			apply(t, s, put(shard, class, string(old.Key), string(old.Value)))
			s.switchMemos(true)
			wantRecords(t, s, shard, class, 1)
			wantKnown(t, s, shard, class, string(old.Key), string(added.Key))
			noError(t, write(s))
			if get(t, s, shard, class, string(old.Key)) != "-" || get(t, s, shard, class, string(added.Key)) != string(added.Value) {
				t.Error("a read shows the state before the change")
			}
		})
	}
}

func wantKnown(t *testing.T, s *Store, shard ids.Shard, class wire.Class, keys ...string) {
	t.Helper()
	for _, key := range keys {
		_, _, isKnown := s.deferred[shard].memo.class(class).spans.get([]byte(key))
		if !isKnown {
			t.Fatalf("the memo does not know the key %q", key)
		}
	}
}

func TestAReadThatOverlapsAChangeIsNotRemembered(t *testing.T) {
	change := []wire.ShardBatch{put(1, 'b', "key", "new")}
	for name, write := range map[string]func(*Store){
		"a deferred write": func(s *Store) { noError(t, s.Commit(change, false)) },
		"a synced write":   func(s *Store) { noError(t, s.Commit(change, true)) },
		"a write while the memos are off": func(s *Store) {
			s.switchMemos(false)
			noError(t, s.Commit(change, false))
			s.switchMemos(true)
		},
	} {
		s := opened(t, small(vfs.NewMem()))
		apply(t, s, put(1, 'b', "key", "old"))
		s.switchMemos(true)
		noError(t, s.Scan(1, 'b', nil, nil, false, func(_, _ []byte) bool {
			write(s)
			return true
		}))
		if got := get(t, s, 1, 'b', "key"); got != "new" {
			t.Errorf("after %s, the record is %q", name, got)
		}
	}
}

func TestNothingIsRememberedDuringAChangeThatBypassesTheMemos(t *testing.T) {
	s := opened(t, small(vfs.NewMem()))
	s.switchMemos(true)
	resume := s.pauseMemos()
	defer resume()
	before := get(t, s, 1, 'b', "key")
	noError(t, s.write([]wire.ShardBatch{put(1, 'b', "key", "new")}, pebble.Sync))
	if after := get(t, s, 1, 'b', "key"); before != "-" || after != "new" {
		t.Errorf("the record is %q before the change, and %q after it", before, after)
	}
}

func TestAMemoDoesNotHideAHole(t *testing.T) {
	const shard, class = 1, 'b'
	s := opened(t, small(vfs.NewMem()))
	apply(t, s, put(shard, class, "key", "old"))
	s.switchMemos(true)
	noError(t, s.Scan(shard, class, nil, nil, false, func(_, _ []byte) bool { return true }))
	wantKnown(t, s, shard, class, "key", "other")
	noError(t, s.CutOut(t.Context(), Damage{span: spanOfClass(shard, class)}))
	noError(t, s.Commit([]wire.ShardBatch{put(shard, class, "other", "copied")}, false))
	for _, key := range []string{"key", "other"} {
		_, _, err := s.Get(shard, class, []byte(key), nil)
		if !errors.Is(err, ErrDamaged) {
			t.Errorf("before the hole is filled, the key %q gives %v", key, err)
		}
	}
	noError(t, s.MarkFilled(shard))
	if got := get(t, s, shard, class, "key") + get(t, s, shard, class, "other"); got != "-copied" {
		t.Errorf("after the repair, the records are %q", got)
	}
}

func TestAScanMayReuseTheMemoryOfItsBounds(t *testing.T) {
	s := opened(t, small(vfs.NewMem()))
	apply(t, s, put(1, 'b', "a", "1"), put(1, 'b', "b", "2"), put(1, 'b', "d", "3"))
	s.switchMemos(true)
	noError(t, s.Scan(1, 'b', []byte("c"), []byte("d"), false, func(_, _ []byte) bool { return true }))
	to, got := []byte("c"), ""
	noError(t, s.Scan(1, 'b', nil, to, false, func(_, value []byte) bool {
		to[0] = 'z'
		got += string(value)
		return true
	}))
	got += get(t, s, 1, 'b', "d")
	if got != "123" {
		t.Errorf("the scan and the read of the next record give %q", got)
	}
}

// The scan meets the damaged table when it looks for the end of the gap that follows its range.
func TestAScanBesideDamageShowsOneMoment(t *testing.T) {
	o, text := small(vfs.Default), string(randomText(rand.New(rand.NewPCG(1, 1)), 500))
	o.Dir = t.TempDir()
	s := start(t, o)
	for _, record := range []wire.ShardBatch{put(1, 'b', "a", "first"), put(1, 'b', "x", text)} {
		apply(t, s, record)
		noError(t, s.db.Flush())
	}
	noError(t, s.Close())
	noError(t, damagetest.InTables(o.Dir, text[100:110], flipBit(text[100])))
	s = opened(t, o)
	s.switchMemos(true)
	var got []string
	noError(t, s.Scan(1, 'b', nil, []byte("c"), false, func(key, _ []byte) bool {
		got = append(got, string(key))
		noError(t, s.Commit([]wire.ShardBatch{put(1, 'b', "b", "later")}, false))
		return true
	}))
	err := s.Scan(1, 'b', nil, nil, false, func(_, _ []byte) bool { return true })
	if !slices.Equal(got, []string{"a"}) || !errors.Is(err, ErrDamaged) {
		t.Errorf("the scan has the keys %q, and a scan across the damage gives %v", got, err)
	}
}
