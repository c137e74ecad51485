package storetest_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
	"dormouse/persistence/store"
)

type scanFunc func(ids.Shard, wire.Class, []byte, []byte, bool, func(key, value []byte) bool) error

// Random batches and reads give the same results as on Pebble.
func TestAgreesWithTheRealStore(t *testing.T) {
	disk, err := store.Open(store.Options{Dir: t.TempDir(), Shards: 2})
	if err != nil {
		t.Fatal(err)
	}
	defer disk.Close()
	var memory storetest.Store
	random := rand.New(rand.NewPCG(1, 2))
	class := func() wire.Class { return []wire.Class{wire.ClassObject, wire.ClassValue}[random.IntN(2)] }
	key := func() []byte { // few and short, so that they meet; also empty
		k := make([]byte, random.IntN(4))
		for i := range k {
			k[i] = []byte{0, 'a', 0xff}[random.IntN(3)]
		}
		return k
	}
	for step := range 1000 {
		var b wire.Batch
		for range 4 {
			switch random.IntN(12) {
			case 0:
				b.DeleteRange(class(), key(), key())
			case 1, 2:
				b.Delete(class(), key())
			default:
				b.Put(class(), key(), key())
			}
		}
		shard := ids.Shard(random.IntN(2))
		memory.Apply(shard, &b)
		if err := disk.Commit([]wire.ShardBatch{{Shard: shard, Batch: &b}}, false); err != nil {
			t.Fatal(err)
		}
		c, from, to, reverse, limit := class(), key(), key(), random.IntN(2) == 0, 1+random.IntN(20)
		if got, want := fmt.Sprint(memory.Get(shard, c, from, []byte{7})), fmt.Sprint(disk.Get(shard, c, from, []byte{7})); got != want {
			t.Fatalf("step %d: Get of %q is %s, want %s", step, from, got, want)
		}
		list := func(scan scanFunc) (seen []string) {
			err := scan(shard, c, from, to, reverse, func(key, value []byte) bool {
				seen = append(seen, string(key), string(value))
				return len(seen) < 2*limit
			})
			return append(seen, fmt.Sprint(err))
		}
		if got, want := list(memory.Scan), list(disk.Scan); !slices.Equal(got, want) {
			t.Fatalf("step %d: Scan from %q to %q, reverse %t, is %q, want %q", step, from, to, reverse, got, want)
		}
	}
}

func TestScansAndClonesSeeOneMoment(t *testing.T) {
	var s storetest.Store
	for _, key := range []string{"c", "a", "b"} {
		s.Put(0, wire.ClassValue, []byte(key), nil)
	}
	s.Put(1, wire.ClassObject, []byte("z"), []byte("1"))
	clone, seen := s.Clone(), ""
	_ = s.Scan(0, wire.ClassValue, nil, nil, false, func(key, _ []byte) bool {
		seen += string(key)
		s.Delete(0, wire.ClassValue, []byte("b"))
		return true
	})
	if seen != "abc" || s.Count(wire.ClassValue) != 2 {
		t.Errorf("the scan saw %q, and left %v", seen, s.Records())
	}
	s.Put(1, wire.ClassObject, []byte("z"), []byte("2"))
	s.DeleteClass(wire.ClassValue)
	if got := fmt.Sprintf("%q %q", s.Records(), clone.Records()); got != `[{'m' "z" "2"}] [{'m' "z" "1"} {'v' "a" ""} {'v' "b" ""} {'v' "c" ""}]` {
		t.Errorf("the store and its clone hold %s", got)
	}
}

func TestFailReads(t *testing.T) {
	var s storetest.Store
	s.Put(0, wire.ClassValue, nil, nil)
	for _, want := range []error{errors.New("broken"), nil} {
		s.FailReads(want)
		_, found, getErr := s.Get(0, wire.ClassValue, nil, nil)
		scanned := false
		scanErr := s.Scan(0, wire.ClassValue, nil, nil, false, func(_, _ []byte) bool { scanned = true; return true })
		if getErr != want || scanErr != want || found != (want == nil) || scanned != found {
			t.Errorf("with %v: Get %t, %v; Scan %t, %v", want, found, getErr, scanned, scanErr)
		}
	}
}
