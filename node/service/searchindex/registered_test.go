package searchindex

import (
	"math"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
)

// slowStore takes a second of simulated time for each scan.
type slowStore struct{ storetest.Store }

func (s *slowStore) Scan(shard ids.Shard, c wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	<-time.After(time.Second)
	return s.Store.Scan(shard, c, from, to, reverse, f)
}

func TestRegisteredCounter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var store slowStore
		var shardsLed atomic.Int32
		counter := NewRegisteredCounter(Options{State: &store, Shards: 2, Leads: func(s ids.Shard) bool { return int32(s) < shardsLed.Load() }})
		go counter.Run(t.Context())
		put := func(shard ids.Shard, id ids.Endpoint, isRegistered bool) {
			var b wire.Batch
			b.Put(wire.ClassContact, wire.EndpointKey(id), (&endpoint.Contact{Registered: isRegistered}).Append(nil))
			store.Apply(shard, &b)
		}
		expect := func(when string, led int32, want int) {
			shardsLed.Store(led)
			if got, known := counter.Count(t.Context()); got != want || !known {
				t.Errorf("%s: got %d (known: %v), want %d", when, got, known, want)
			}
		}
		put(0, 1, true)
		put(0, 2, false)
		put(1, 3, true)
		expect("at first", 1, 1)
		expect("after gaining a shard", 2, 2)
		expect("after losing it", 1, 1)
		put(0, 2, true)
		expect("while the count is reused", 1, 1)
		<-time.After(maxCountAge)
		expect("later", 1, 2)
	})
}

// countingStore counts the records that scans visit.
type countingStore struct {
	storetest.Store
	visited atomic.Int64
}

func (s *countingStore) Scan(shard ids.Shard, c wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	return s.Store.Scan(shard, c, from, to, reverse, func(key, value []byte) bool {
		s.visited.Add(1)
		return f(key, value)
	})
}

func TestRequestReadsOnlyChangedRanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const shards, devices = ids.Shards(3), 12_000
		var store countingStore
		counter := NewRegisteredCounter(Options{State: &store, Shards: shards, Leads: func(ids.Shard) bool { return true }})
		go counter.Run(t.Context())
		put := func(i int, isRegistered bool) {
			id := ids.Endpoint(uint64(i) * (math.MaxUint64 / devices))
			var b wire.Batch
			b.Put(wire.ClassContact, wire.EndpointKey(id), (&endpoint.Contact{Registered: isRegistered}).Append(nil))
			b.Put(wire.ClassRegistration, wire.EndpointKey(id), nil)
			store.Apply(shards.Of(id), &b)
			counter.Wrote([]wire.ShardBatch{{Shard: shards.Of(id), Batch: &b}})
		}
		expect := func(when string, want int, maxVisited int64) {
			store.visited.Store(0)
			got, known := counter.Count(t.Context())
			if got != want || known != (want > 0) || store.visited.Load() > maxVisited {
				t.Errorf("%s: got %d (known: %v) from %d records, want %d", when, got, known, store.visited.Load(), want)
			}
		}
		for i := range devices {
			put(i, true)
		}
		expect("at first", 0, countStep+20)
		<-time.After(time.Hour)
		expect("later", devices, 0)
		for i := range 100 {
			put(i*121, false)
		}
		expect("after some have deregistered", devices-100, 1700)
	})
}
