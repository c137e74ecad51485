package agedtest

import (
	"maps"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dormouse/actors/history"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
	"dormouse/node/service/fleet/statusindex"
	"dormouse/persistence/store"
)

// realPath writes a past step by step, with the code that endpoints and maintenance use.
type realPath struct {
	*past
	t       *testing.T
	records storetest.Store
	keeper  history.Keeper
	batch   wire.Batch
}

func (w *realPath) commit(err error) {
	check(w.t, err)
	(&history.TimelineWriter{State: &w.records, Shard: w.shard}).Index(&w.batch)
	w.records.Apply(w.shard, &w.batch)
	w.batch = wire.Batch{}
}

// message stores one message of a device that has slept before.
func (w *realPath) message(device ids.Endpoint, write func(*history.Recorder) error) {
	r, err := w.keeper.Open("", device.Object(), &w.batch)
	check(w.t, err)
	err = write(r)
	r.Save(&w.batch)
	w.commit(err)
}

func (w *realPath) measure(device ids.Endpoint, b series.Bucket) {
	shape := series.Shape{Type: "c8y_Temperature", Series: []series.Series{{Fragment: "c8y_Temperature", Name: "T", Unit: "C"}}}
	for _, point := range w.appendReadings(nil, device, b) {
		w.message(device, func(r *history.Recorder) error {
			_, _, err := r.Measure(&history.Measurement{Shape: shape, Time: time.UnixMilli(point.Time), Values: point.Values}, &w.batch)
			return err
		})
	}
}

func (w *realPath) packBefore(b series.Bucket) {
	packer, err := w.keeper.Packer()
	check(w.t, err)
	packer.Close(b, &w.batch)
	w.commit(nil)
	for done := false; !done; packer.Ended(nil) {
		done, err = packer.Step(64<<10, &w.batch)
		w.commit(err)
	}
}

func (w *realPath) report(device ids.Endpoint) {
	for _, at := range w.times(device, eventEvery) {
		w.message(device, func(r *history.Recorder) error {
			_, _, err := r.Happened(at, false, eventAt(at), &w.batch)
			return err
		})
	}
	for _, at := range w.times(device, alarmEvery) {
		w.message(device, func(r *history.Recorder) error {
			_, _, err := r.Raise(at, false, alarmAt(at), &w.batch)
			return err
		})
		w.message(device, func(r *history.Recorder) error {
			_, err := r.Change(alarmAt(at).Type, func(a *series.Alarm) { a.Status = series.Cleared }, &w.batch)
			return err
		})
	}
}

func (w *realPath) write() {
	w.keeper = history.Keeper{State: &w.records, Shard: w.shard}
	for bucket, open := w.buckets(); bucket <= open; bucket++ {
		for _, device := range w.devices {
			w.measure(device, bucket)
		}
		w.packBefore(bucket)
	}
	for _, device := range w.devices {
		w.report(device)
		for _, e := range w.registers(device) {
			e.Put(device, &w.batch)
			w.commit(nil)
		}
	}
	for _, op := range w.operations() {
		pending := *op
		pending.Status = operations.Pending
		operations.Create(&w.batch, "", &pending)
		operations.Save(&w.batch, op)
		statusindex.Put(&w.batch, op.ID, op.Status) // in a node, a maintenance task does this later
		operations.MarkIndexed(&w.batch, op.ID)
		w.commit(nil)
	}
}

func TestLoaderWritesTheRecordsOfTheRealPath(t *testing.T) {
	p := &past{devices: []ids.Endpoint{11, 12, 13}, end: time.Date(2027, time.March, 1, 0, 0, 0, 0, time.UTC), age: 80 * day}
	loaded, err := store.Open(store.Options{Dir: "data", FS: vfs.NewMem(), BallastBytes: -1})
	check(t, err)
	defer loaded.Close()
	check(t, p.ingest(loaded, &wire.Batch{}))
	stepwise := &realPath{past: p, t: t}
	stepwise.write()

	read := func(s wire.Reader, class wire.Class) map[string]string {
		all := map[string]string{}
		check(t, s.Scan(p.shard, class, nil, nil, false, func(key, value []byte) bool { all[string(key)] = string(value); return true }))
		return all
	}
	for class := wire.Class(1); class < 0xff; class++ {
		if class == wire.ClassShape || class == wire.ClassMeta { // in the benchmark, the node itself writes these
			continue
		}
		if got, want := read(loaded, class), read(&stepwise.records, class); !maps.Equal(got, want) {
			t.Errorf("class %c: the %d loaded records differ from the %d of the real path", class, len(got), len(want))
		}
	}
	for _, class := range []wire.Class{wire.ClassMeasurement, wire.ClassChunk, wire.ClassReport, wire.ClassEvent, wire.ClassOperation} {
		if len(read(loaded, class)) == 0 {
			t.Errorf("class %c has no records", class)
		}
	}
}
