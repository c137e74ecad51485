package listing

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
)

// countedStore counts the calls that read it, and the records that they visit.
type countedStore struct {
	storetest.Store
	calls, records int
	scanErr        error
}

func (s *countedStore) Get(shard ids.Shard, class wire.Class, key, dst []byte) ([]byte, bool, error) {
	s.calls++
	s.records++
	return s.Store.Get(shard, class, key, dst)
}

func (s *countedStore) Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	s.calls++
	if s.scanErr != nil {
		return s.scanErr
	}
	return s.Store.Scan(shard, class, from, to, reverse, func(key, value []byte) bool {
		s.records++
		return f(key, value)
	})
}

func numberKey(n int) []byte { return binary.BigEndian.AppendUint32(nil, uint32(n)) }

// newCountedStore stores a record under each even number below end. One record is larger than a run.
func newCountedStore(end int) *countedStore {
	s := new(countedStore)
	for n := 0; n < end; n += 2 {
		value := numberKey(n)
		if n == 100 {
			value = make([]byte, maxRunBytes+1)
		}
		s.Put(1, wire.ClassObject, numberKey(n), value)
	}
	return s
}

func TestNearbyReturnsWhatTheStoreHas(t *testing.T) {
	const end = 3000
	store := newCountedStore(end)
	state := Nearby(store, 1, wire.ClassObject)
	scan := func(state endpoint.State, shard ids.Shard, from, to int, reverse bool) (all [][]byte) {
		_ = state.Scan(shard, wire.ClassObject, numberKey(from), numberKey(to), reverse, func(key, value []byte) bool {
			all = append(all, slices.Concat(key, value))
			return len(all) < 20
		})
		return all
	}
	random := rand.New(rand.NewPCG(1, 2))
	n := 0
	for range 5000 {
		n = max(0, n+[]int{0, 1, 2, 3, 4, 1, 2, 3, 40, -30}[random.IntN(10)]) % (end + 10)
		shard := ids.Shard(min(1, random.IntN(20)))
		got, found, err := state.Get(shard, wire.ClassObject, numberKey(n), []byte("dst"))
		want, exists, _ := store.Get(shard, wire.ClassObject, numberKey(n), []byte("dst"))
		if err != nil || found != exists || found && !bytes.Equal(got, want) {
			t.Fatalf("record %d of shard %d: found %t, %d bytes, %v", n, shard, found, len(got), err)
		}
		to := n + random.IntN(60)
		reverse := random.IntN(9) == 0
		if !slices.EqualFunc(scan(state, shard, n, to, reverse), scan(store, shard, n, to, reverse), bytes.Equal) {
			t.Fatalf("the records from %d to %d differ", n, to)
		}
	}
}

func TestNearbyReadsAheadOnlyWhereItPays(t *testing.T) {
	const lookups = 1000
	for _, c := range []struct {
		step, maxCalls, maxRecords int
		scanErr                    error
	}{
		{step: 2, maxCalls: lookups / 5, maxRecords: 2 * lookups},
		{step: 200, maxCalls: lookups, maxRecords: 3 * lookups / 2},
		{step: 2, maxCalls: lookups + 10, maxRecords: lookups, scanErr: errors.New("another record is damaged")},
	} {
		store := newCountedStore(lookups * c.step)
		store.scanErr = c.scanErr
		state := Nearby(store, 1, wire.ClassObject)
		for i := range lookups {
			_, found, err := state.Get(1, wire.ClassObject, numberKey(i*c.step), nil)
			if err != nil || !found {
				t.Fatalf("%+v: record %d is missing: %v", c, i, err)
			}
		}
		if store.calls > c.maxCalls || store.records > c.maxRecords {
			t.Errorf("%+v: %d calls have read %d records", c, store.calls, store.records)
		}
	}
}
