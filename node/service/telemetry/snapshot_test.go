package telemetry_test

import (
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/service/telemetry"
	"dormouse/persistence/store"
)

// interrupted calls between after a scan that has read several rows.
type interrupted struct {
	telemetry.Snapshot
	between func(ids.Shard)
}

func (s interrupted) Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	read := 0
	err := s.Snapshot.Scan(shard, class, from, to, reverse, func(key, value []byte) bool { read++; return f(key, value) })
	if class == wire.ClassMeasurement && read > 1 {
		s.between(shard)
	}
	return err
}

// A list counts each measurement once, though its rows become a chunk while it reads.
func TestListWhileRowsArePacked(t *testing.T) {
	disk := must[*store.Store](t)(store.Open(store.Options{Dir: t.TempDir(), Shards: 4, LowSpace: -1, FullSpace: -1, BallastBytes: -1}))
	defer disk.Close()
	n, packed := newNode(), false
	n.Disk = disk
	n.Snapshot = func() (telemetry.Snapshot, error) {
		moment, err := disk.Moment()
		return interrupted{moment, func(shard ids.Shard) {
			door, _ := n.Door()
			at, _ := door.Led(shard)
			if packed = true; n.KeepShard(t.Context(), at) != nil {
				t.Error("the rows are not packed")
			}
		}}, err
	}
	for i := range 10 {
		at := now.AddDate(0, -2, 0).Add(time.Duration(i) * time.Millisecond)
		must[[]platform.Measurement](t)(n.CreateMeasurements(t.Context(), []platform.Measurement{temperature(spread(1), at, int64(i))}))
	}
	list := must[api.List[platform.Measurement]](t)(n.Measurements(t.Context(), api.MeasurementFilter{}, api.Page{Size: 100, Total: true}))
	if !packed || list.Total != 10 || len(list.Items) != 10 {
		t.Errorf("%d of %d measurements; packed meanwhile: %v", len(list.Items), list.Total, packed)
	}
}
