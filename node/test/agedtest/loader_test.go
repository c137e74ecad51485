package agedtest

import (
	"bytes"
	"cmp"
	"runtime"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/actors/lifecycle"
	"dormouse/actors/operations"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/service/fleet/statusindex"
	"dormouse/persistence/store"
)

// loadPast gives each device in the store of a stopped node a past that ends at the given time. The devices must have
// sent a temperature after that time, which has created their shapes and marks. It returns their IDs by name.
func loadPast(t testing.TB, dir string, end time.Time, age time.Duration) map[string]ids.Object {
	s, err := store.Open(store.Options{Dir: dir})
	check(t, err)
	defer func() { check(t, s.Close()) }()
	names := map[string]ids.Object{}
	pasts, kept := make([]past, s.Shards()), make([]wire.Batch, s.Shards())
	for shard := range ids.Shard(s.Shards()) {
		p := &pasts[shard]
		*p = past{shard: shard, end: end, age: age}
		var b wire.Batch
		check(t, s.Scan(shard, wire.ClassRegistration, nil, nil, false, func(key, value []byte) bool {
			device, badKey := ids.ParseEndpoint(key)
			r, err := endpoint.ParseRegistration(bytes.Clone(value))
			check(t, cmp.Or(badKey, err))
			p.devices, names[r.Name] = append(p.devices, device), device.Object()
			r.Created, r.Events = end.Add(-p.age), uint64(p.age/day)
			b.Put(wire.ClassRegistration, key, r.AppendAt(format.Program().Newest, nil))
			return true
		}))
		// Ingested tables go straight to the lowest level only where it is empty. The node's rows and the state of
		// its time index are therefore taken out and ingested again. Its lifecycle events are replaced.
		for class, to := range map[wire.Class][]byte{wire.ClassMeasurement: nil, wire.ClassTimeline: {byte(history.TimelineLifecycleEvent)}} {
			check(t, s.Scan(shard, class, nil, to, false, func(key, value []byte) bool {
				kept[shard].Put(class, key, value)
				return true
			}))
			b.DeleteRange(class, nil, nil)
		}
		b.DeleteRange(wire.ClassEvent, nil, nil)
		check(t, s.Apply([]wire.ShardBatch{{Shard: shard, Batch: &b}}))
	}
	check(t, s.Compact(t.Context()))
	var loading errgroup.Group
	loading.SetLimit(runtime.GOMAXPROCS(0))
	for i := range pasts {
		loading.Go(func() error { return pasts[i].ingest(s, &kept[i]) })
	}
	check(t, loading.Wait())
	check(t, s.Compact(t.Context()))
	return names
}

// ingest writes the past into the store, together with some records that the node has written.
func (p *past) ingest(s *store.Store, kept *wire.Batch) error {
	var b wire.Batch
	b.Append(kept)
	for _, put := range []func(*wire.Batch){p.putRows, p.putChunks, p.putReports, p.putRegisters, p.putOperations, markIndexComplete} {
		put(&b)
		err := b.Each(func(w wire.Write) error { // it does not visit the entries that are appended
			history.PutTimelineEntry(&b, w.Class, w.Key, w.Value)
			return nil
		})
		if err = cmp.Or(err, s.Ingest(p.shard, &b)); err != nil {
			return err
		}
		b.Reset()
	}
	return nil
}

// markIndexComplete records that every event and alarm has its entry in the time index.
func markIndexComplete(b *wire.Batch) {
	history.MarkTimelineComplete(b, wire.ClassReport)
	history.MarkTimelineComplete(b, wire.ClassEvent)
}

func keyOf(device ids.Endpoint, ms int64) series.Key {
	return series.Key{Device: device.Object(), Time: ms}
}

func (p *past) putRows(b *wire.Batch) {
	var points []series.Point
	var key, row []byte
	_, open := p.buckets()
	for _, device := range p.devices {
		points = p.appendReadings(points[:0], device, open)
		for i := range points {
			key, row = keyOf(device, points[i].Time).Append(key[:0], 0), points[i].Row.Append(row[:0])
			b.Put(wire.ClassMeasurement, key, row)
		}
	}
}

func (p *past) putChunks(b *wire.Batch) {
	var points []series.Point
	var chunk []byte
	for bucket, open := p.buckets(); bucket < open; bucket++ {
		for _, device := range p.devices {
			points = p.appendReadings(points[:0], device, bucket)
			chunk = series.AppendChunk(chunk[:0], points)
			b.Put(wire.ClassChunk, keyOf(device, points[0].Time).Append(nil, 0), chunk)
		}
	}
}

func (p *past) putReports(b *wire.Batch) {
	for _, device := range p.devices {
		for _, at := range p.times(device, eventEvery) {
			b.Put(wire.ClassReport, keyOf(device, at.UnixMilli()).Append(nil, 0), eventAt(at).Append(nil))
		}
		for _, at := range p.times(device, alarmEvery) {
			a := alarmAt(at)
			a.Status, a.Count, a.First, a.Time = series.Cleared, 1, keyOf(device, at.UnixMilli()), at.UnixMilli()
			b.Put(wire.ClassReport, a.First.Append(nil, 0), a.Append(nil))
		}
	}
}

func (p *past) putRegisters(b *wire.Batch) {
	for _, device := range p.devices {
		all := p.registers(device)
		for _, e := range all[max(0, len(all)-lifecycle.Places):] {
			e.Put(device, b)
		}
	}
}

func (p *past) putOperations(b *wire.Batch) {
	var last ids.Operation
	for _, op := range p.operations() {
		operations.Create(b, "", op)
		statusindex.Put(b, op.ID, op.Status)
		last = op.ID
	}
	operations.MarkIndexed(b, last)
}
