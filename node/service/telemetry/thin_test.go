package telemetry_test

import (
	"sync/atomic"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
	"dormouse/node/api"
	"dormouse/node/service/telemetry"
	"dormouse/node/service/telemetry/telemetrytest"
)

// scanCounter is a disk that counts the chunks and rows that are read from it.
type scanCounter struct {
	storetest.Store
	read atomic.Int64
}

func (d *scanCounter) Commit(batches []wire.ShardBatch, _ bool) error {
	for _, b := range batches {
		d.Apply(b.Shard, b.Batch)
	}
	return nil
}

func (d *scanCounter) Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	return d.Store.Scan(shard, class, from, to, reverse, func(key, value []byte) bool {
		if class == wire.ClassChunk || class == wire.ClassMeasurement {
			d.read.Add(1)
		}
		return f(key, value)
	})
}

func TestThinningReadsABucketAgainOnlyForANewRule(t *testing.T) {
	disk := new(scanCounter)
	restart := func(keptTypes ...string) *telemetrytest.Node {
		n := newNode()
		n.Disk = disk
		for _, kind := range keptTypes {
			n.Rules = append(n.Rules, telemetry.Rule{Data: telemetry.AllData, Type: kind, Since: now.AddDate(-10, 0, 0).UnixMilli()})
		}
		return n
	}
	all := []string{"a", "b", "c"}
	n := restart(all...)
	for i := range 9 * 10 * len(all) {
		m := temperature(ids.Object(1+i%9), now.AddDate(-2, -i/9%10, 0), 1)
		m.Type = all[i/90]
		must[[]platform.Measurement](t)(n.CreateMeasurements(t.Context(), []platform.Measurement{m}))
	}
	for i, tc := range []struct {
		kept  []string
		reads bool
	}{{all[:2], true}, {all[:2], false}, {all[:1], true}} {
		n = restart(tc.kept...)
		at, _ := n.Options.Door.Led(0)
		disk.read.Store(0)
		if err := n.KeepShard(t.Context(), at); err != nil || (disk.read.Load() > 10) != tc.reads {
			t.Errorf("run %d has read %d records: %v", i, disk.read.Load(), err)
		}
		left := must[api.List[platform.Measurement]](t)(restart(all...).Measurements(t.Context(), api.MeasurementFilter{}, api.Page{Size: 1, Total: true}))
		if int(left.Total) != 90*len(tc.kept) {
			t.Errorf("run %d has left %d measurements", i, left.Total)
		}
	}
}
