package telemetry_test

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/util/cputime"
	"dormouse/node/api"
	"dormouse/node/service/telemetry/telemetrytest"
	"dormouse/persistence/store"
)

// fleetData is devices that report four values every five minutes, each at its own moment.
type fleetData struct {
	devices, messages int
	packed            bool
}

const reportEvery = 5 * time.Minute

var lastReport = now.AddDate(0, 0, -20)

// BenchmarkGrowth compares pages of 100 measurements of all devices among a million values and
// among VALUES, by default ten million. It reports the median CPU time of each, and their ratio.
// first-ms is the first page of the larger store, which fills the index if nothing has prepared it.
func BenchmarkGrowth(b *testing.B) {
	values, err := strconv.Atoi(cmp.Or(os.Getenv("VALUES"), "10000000"))
	if err != nil || values < 1e6 {
		b.Fatalf("VALUES must be a number from 1000000 on, not %q", os.Getenv("VALUES"))
	}
	by := values / 1e6
	for _, packed := range []bool{false, true} {
		for _, c := range []struct {
			name         string
			small, large fleetData
		}{
			{"from 25 devices", fleetData{25, 10_000, packed}, fleetData{25 * by, 10_000, packed}},
			{"from 2500 devices", fleetData{2500, 100, packed}, fleetData{2500 * by, 100, packed}},
			{"more time", fleetData{2500, 100, packed}, fleetData{2500, 100 * by, packed}},
		} {
			b.Run(fmt.Sprintf("packed=%v/%s", packed, c.name), func(b *testing.B) {
				small, large := c.small.open(b), c.large.open(b)
				middle := lastReport.Add(-50 * reportEvery)
				for _, page := range []struct {
					name   string
					filter api.MeasurementFilter
				}{
					{"newest", api.MeasurementFilter{Revert: true}},
					{"oldest", api.MeasurementFilter{}},
					{"half an hour", api.MeasurementFilter{From: middle, To: middle.Add(30 * time.Minute), Revert: true}},
				} {
					b.Run(page.name, func(b *testing.B) { comparePages(b, small, large, page.filter) })
				}
			})
		}
	}
}

func comparePages(b *testing.B, small, large *telemetrytest.Node, f api.MeasurementFilter) {
	cost := func(n *telemetrytest.Node) float64 {
		begun := cputime.Used()
		if got, err := listed(n.Measurements(b.Context(), f, api.Page{Size: 100})); err != nil || got != 100 {
			b.Fatalf("%d measurements, %v", got, err)
		}
		return (cputime.Used() - begun).Seconds() * 1000
	}
	cost(small)
	first := cost(large)
	var ofSmall, ofLarge []float64
	for b.Loop() {
		ofSmall, ofLarge = append(ofSmall, cost(small)), append(ofLarge, cost(large))
	}
	median := func(all []float64) float64 { return slices.Sorted(slices.Values(all))[len(all)/2] }
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(first, "first-ms")
	b.ReportMetric(median(ofSmall), "small-ms")
	b.ReportMetric(median(ofLarge), "large-ms")
	b.ReportMetric(median(ofLarge)/median(ofSmall), "ratio")
}

// open returns a node of 32 shards whose store has the data. It writes the records themselves,
// which is much faster than recording each message.
func (d fleetData) open(b *testing.B) *telemetrytest.Node {
	n := telemetrytest.NewSharded(32, things{}, noLives)
	s := onDisk(b, n, b.TempDir())
	random := rand.New(rand.NewPCG(1, 1))
	var err error
	for i := 0; i < d.devices && err == nil; i++ {
		err = d.write(s, i, random)
	}
	if err := errors.Join(err, s.Compact(b.Context())); err != nil {
		b.Fatal(err)
	}
	return n
}

// write stores all measurements of a device.
func (d fleetData) write(s *store.Store, i int, random *rand.Rand) error {
	var batch wire.Batch
	device, shape := thing(i), series.Shape{Type: "c8y_Meter"}
	for i := range 4 {
		shape.Series = append(shape.Series, series.Series{Fragment: "c8y_Meter", Name: fmt.Sprint(i), Unit: "W"})
	}
	batch.Put(wire.ClassShape, binary.BigEndian.AppendUint32(device.Append([]byte{0, 0}), 1), shape.Append(nil))
	key := func(p *series.Point) []byte { return series.Key{Device: device, Time: p.Time}.Append(nil, 0) }
	at := lastReport.Add(-time.Duration(d.messages)*reportEvery + time.Duration(random.Int64N(int64(reportEvery))))
	var chunk []series.Point
	for left := d.messages; left > 0; left-- {
		p := series.Point{Time: at.UnixMilli() + random.Int64N(50), Row: series.Row{Shape: 1, Values: make([]series.Number, 4)}}
		for i := range p.Values {
			p.Values[i] = series.Int(2000 + random.Int64N(100))
		}
		if at = at.Add(reportEvery); !d.packed {
			batch.Put(wire.ClassMeasurement, key(&p), p.Row.Append(nil))
			continue
		}
		if chunk = append(chunk, p); left == 1 || len(chunk) == series.MaxChunk || series.BucketOf(at.UnixMilli()+50) != series.BucketOf(chunk[0].Time) {
			batch.Put(wire.ClassChunk, key(&chunk[0]), series.AppendChunk(nil, chunk))
			chunk = chunk[:0]
		}
	}
	return s.Commit([]wire.ShardBatch{{Shard: s.Shards().OfObject(device), Batch: &batch}}, false)
}
