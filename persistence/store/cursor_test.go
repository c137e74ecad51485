package store

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/seedtest"
)

func TestACursorReadsWhatTheStoreHas(t *testing.T) {
	const keys = 400
	random, s := seedtest.Rand(t), opened(t, small(vfs.NewMem()))
	keyOf := func(n int) []byte { return fmt.Appendf(nil, "%03d", n) }
	for i := range 3000 { // the records end up in tables, in the memtable and among the deferred writes
		class, key := wire.Class('b'+random.IntN(3)), keyOf(random.IntN(keys))
		noError(t, s.Commit([]wire.ShardBatch{in(ids.Shard(random.IntN(3)), func(b *wire.Batch) {
			if random.IntN(4) == 0 {
				b.Delete(class, key)
			} else {
				b.Put(class, key, fmt.Append(nil, i))
			}
		})}, false))
		if i == 1000 || i == 2000 {
			noError(t, s.db.Flush())
		}
	}
	type read struct {
		shard    ids.Shard
		class    wire.Class
		from, to []byte
		isScan   bool
		reverse  bool
		limit    int
	}
	do := func(r wire.Reader, q read) (results []string) {
		lookUp := func(key []byte) {
			value, found, err := r.Get(q.shard, q.class, key, []byte("dst"))
			noError(t, err)
			results = append(results, fmt.Sprint(string(value), found))
		}
		if !q.isScan {
			lookUp(q.from)
			return results
		}
		noError(t, r.Scan(q.shard, q.class, q.from, q.to, q.reverse, func(key, value []byte) bool {
			lookUp(keyOf(7)) // the function of a scan may read too
			results = append(results, string(key), string(value))
			return len(results) < q.limit
		}))
		return results
	}

	cursor, done := s.Cursor(1)
	defer done()
	reads, got := make([]read, 4000), make([][]string, 4000)
	n := 0
	for i := range reads {
		n = max(0, n+[]int{0, 1, 1, 2, 3, 4, 40, -30}[random.IntN(8)]) % (keys + 10)
		q := read{shard: 1, class: wire.Class('b' + random.IntN(2)), from: keyOf(n), to: keyOf(max(0, n-2+random.IntN(12)))}
		q.isScan, q.reverse, q.limit = random.IntN(2) == 0, random.IntN(9) == 0, random.IntN(40)
		switch random.IntN(20) {
		case 0:
			q.shard = 2
		case 1:
			q.from = nil
		case 2:
			q.to = nil
		}
		reads[i], got[i] = q, do(cursor, q)
	}
	for i, q := range reads { // only now, because a read of the store would release the deferred writes for the cursor
		if want := do(s, q); !slices.Equal(got[i], want) {
			t.Fatalf("read %d, %+v: got %q, want %q", i, q, got[i], want)
		}
	}
}

func TestACursorOfAMomentIgnoresLaterWrites(t *testing.T) {
	s := opened(t, small(vfs.NewMem()))
	putAll := func(value string, keys ...byte) {
		noError(t, s.Commit([]wire.ShardBatch{in(1, func(b *wire.Batch) {
			for _, key := range keys {
				b.Put('c', []byte{key}, []byte(value))
			}
		})}, false))
	}
	putAll("old", 0, 2, 4, 6)
	moment, err := s.Moment()
	noError(t, err)
	defer moment.Close()
	putAll("new", 0, 1, 2, 3, 4, 5, 6, 7)
	cursor, done := moment.Cursor(1)
	defer done()
	var got []string
	for key := range byte(8) {
		value, _, err := cursor.Get(1, 'c', []byte{key}, nil)
		noError(t, err)
		got = append(got, string(value))
	}
	if want := []string{"old", "", "old", "", "old", "", "old", ""}; !slices.Equal(got, want) {
		t.Errorf("the lookups return %q, want %q", got, want)
	}
	for _, reverse := range []bool{false, true} {
		var values []byte
		noError(t, cursor.Scan(1, 'c', nil, nil, reverse, func(_, value []byte) bool {
			values = append(values, value...)
			return true
		}))
		if string(values) != "oldoldoldold" {
			t.Errorf("a scan (reverse: %t) returns %s", reverse, values)
		}
	}
}

func TestACursorReportsOnlyTheDamageThatTheStoreReports(t *testing.T) {
	o, _ := withDamagedBlock(t, flipBit)
	s := start(t, o)
	outcomes := func(r wire.Reader, isScan bool) (all []string) {
		for i := 2; i < 200; i += 4 {
			key := fmt.Appendf(nil, "%03d", i)
			var value []byte
			var err error
			if isScan {
				err = r.Scan(2, wire.ClassMeasurement, key, fmt.Appendf(nil, "%03d", i+9), false, func(key, _ []byte) bool {
					value = append(value, key...)
					return true
				})
			} else {
				value, _, err = r.Get(2, wire.ClassMeasurement, key, nil)
			}
			all = append(all, fmt.Sprint(errors.Is(err, ErrDamaged), err != nil, " ", string(value)))
		}
		return all
	}
	compare := func(stage string) {
		for _, isScan := range []bool{false, true} {
			cursor, done := s.Cursor(2)
			got := outcomes(cursor, isScan)
			done()
			want := outcomes(s, isScan)
			if !slices.Equal(got, want) || !slices.Contains(got, "true true ") {
				t.Errorf("%s, scan %t: got %.20q, want %.20q", stage, isScan, got, want)
			}
		}
	}
	compare("with a damaged block")
	noError(t, s.Close())
	s = opened(t, o)
	noError(t, s.CutOut(t.Context(), s.Health().Damage[0]))
	compare("with a hole")
}

func TestACursorOfAClosedStoreFails(t *testing.T) {
	s := start(t, small(vfs.NewMem()))
	noError(t, s.Close())
	cursor, done := s.Cursor(1)
	defer done()
	_, _, err := cursor.Get(1, 'c', []byte("key"), nil)
	if !errors.Is(err, ErrClosed) {
		t.Error(err)
	}
}
