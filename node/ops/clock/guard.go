package clock

import (
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
)

// recordKey is the key of two records in the system group: the node's own state in wire.ClassNode, and the cluster's
// announcement in wire.ClassMeta. Each value is recordVersion followed by JSON. Earlier releases ignore both.
var recordKey = []byte("clock")

const recordVersion = 1

// Store is the node's local store.
type Store interface {
	wire.Reader
	Commit(batches []wire.ShardBatch, sync bool) error
}

// Guard keeps a node's maintenance time. It implements nodeenv.Clock, and is safe for concurrent use.
type Guard struct {
	store   Store
	started time.Time        // the running time is measured from here, with the monotonic clock
	wall    func() time.Time // time.Now, except in tests

	mu      sync.Mutex // orders the changes of current
	current atomic.Pointer[sample]
}

// sample is the state at one moment.
type sample struct {
	state
	wall    time.Time
	running time.Duration
}

// Open loads the maintenance time. It must be called before the node leads a shard, because data of an earlier
// release has no maintenance time, and shows only until then when it was last served.
func Open(store Store, shards ids.Shards) (*Guard, error) {
	var s state
	found, err := readRecord(store, wire.ClassNode, &s)
	if err == nil && !found {
		s.Limit, err = lastServed(store, shards, time.Now().UTC())
		s.Estimate = s.Limit
	}
	if err != nil {
		return nil, err
	}
	g := &Guard{store: store, started: time.Now(), wall: time.Now}
	g.current.Store(&sample{state: s})
	_, err = g.update()
	return g, err
}

// lastServed returns the time at which the stored data was last in use, or now if nothing shows that time.
func lastServed(store Store, shards ids.Shards, now time.Time) (time.Time, error) {
	var served, earliest, latest time.Time
	for shard := range ids.Shard(shards) {
		s, err := endpoint.ReadServed(store, shard)
		packer := history.Packer{State: store, Shard: shard}
		if err == nil {
			err = packer.Load()
		}
		if err != nil {
			return time.Time{}, err
		}
		served = timing.Max(served, s.Until)
		if open := packer.Closed(); open > 0 { // the only evidence in a shard without devices
			earliest = timing.Max(earliest, time.UnixMilli(open.Start()))
			latest = timing.Max(latest, time.UnixMilli(open.End()).Add(history.PackDelay))
		}
	}
	switch {
	case served.After(earliest):
		return served.UTC(), nil
	case latest.IsZero():
		return now, nil
	}
	return timing.Max(earliest, timing.Min(now, latest)).UTC(), nil
}

// update advances the state to the present, and returns the cluster's announcement, which it has adopted.
func (g *Guard) update() (a announcement, err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	_, err = readRecord(g.store, wire.ClassMeta, &a)
	last := g.current.Load()
	wall := g.wall().UTC()
	running := time.Since(g.started)
	g.current.Store(&sample{last.advance(wall, running-last.running).adopt(a).advance(wall, 0), wall, running})
	return a, err
}

// forget drops a jump whose data has been corrected.
func (g *Guard) forget(j Jump) {
	g.mu.Lock()
	defer g.mu.Unlock()
	next := *g.current.Load()
	next.Jumps = slices.DeleteFunc(slices.Clone(next.Jumps), func(other Jump) bool { return other == j })
	g.current.Store(&next)
}

// Save stores the state. It needs no sync of its own, because the sync of any later data also covers this write.
func (g *Guard) Save() error {
	b := new(wire.Batch)
	if err := putRecord(b, wire.ClassNode, g.current.Load().state); err != nil {
		return err
	}
	return g.store.Commit([]wire.ShardBatch{{Shard: ids.System, Batch: b}}, false)
}

// MaintenanceTime implements nodeenv.Clock.
func (g *Guard) MaintenanceTime(now time.Time) time.Time {
	s := g.current.Load()
	return timing.Min(now, s.Limit.Add(maxSpeed*(time.Since(g.started)-s.running)))
}

// WhenReached returns the time on the clock at which the maintenance time will reach t, if the node keeps running.
// That is later than t while the maintenance time is catching up with the clock, and is never before now.
func (g *Guard) WhenReached(t, now time.Time) time.Time {
	remaining := t.Sub(g.MaintenanceTime(now))
	return timing.Max(t, now.Add(max(0, remaining)/maxSpeed))
}

// RecordTime implements nodeenv.Clock.
func (g *Guard) RecordTime(now time.Time) time.Time {
	s := g.current.Load()
	if !s.isFarBehind(now) || !s.isFarBehind(g.wall()) { // now may also be the time of something long ago
		return now
	}
	return s.Estimate.Add(time.Since(g.started) - s.running)
}

// EstimatedTime returns the last time at which the wall clock was trusted, plus the running time since then.
func (g *Guard) EstimatedTime() time.Time {
	s := g.current.Load()
	return s.Estimate.Add(time.Since(g.started) - s.running)
}

// Difference returns how far the wall clock is ahead of the time that the node trusts. It is negative if the wall
// clock is behind.
func (g *Guard) Difference() time.Duration {
	s := g.current.Load()
	wall := g.wall().UTC()
	return s.advance(wall, time.Since(g.started)-s.running).difference(wall)
}

// FutureDate returns a future time with which the wall clock has dated readings that have not been corrected, or the
// zero time.
func (g *Guard) FutureDate() time.Time {
	s := g.current.Load()
	if i := slices.IndexFunc(s.Jumps, func(j Jump) bool { return j.isAhead(g.RecordTime(s.wall)) }); i >= 0 {
		return s.Jumps[i].From
	}
	return time.Time{}
}

func readRecord(store Store, class wire.Class, into any) (found bool, err error) {
	value, found, err := store.Get(ids.System, class, recordKey, nil)
	if err == nil && found && (len(value) == 0 || value[0] != recordVersion || json.Unmarshal(value[1:], into) != nil) {
		err = fmt.Errorf("the stored maintenance time (%q) cannot be decoded", value)
	}
	return found, err
}

func putRecord(b *wire.Batch, class wire.Class, record any) error {
	text, err := json.Marshal(record)
	if err == nil {
		b.Put(class, recordKey, append([]byte{recordVersion}, text...))
	}
	return err
}
