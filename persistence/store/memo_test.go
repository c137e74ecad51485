package store

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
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
