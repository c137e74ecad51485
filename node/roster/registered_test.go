package roster

import (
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
		<-time.After(recountFactor * time.Second)
		expect("later", 1, 2)
	})
}
