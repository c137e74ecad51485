package telemetry_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"testing"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/service/telemetry/telemetrytest"
	"dormouse/persistence/store"
)

// BenchmarkStored reads what people look at out of a store on the disk, among a million
// values and ten million: the newest 100 measurements of a device, a page of all devices, and
// a week of a series with a value every five minutes, also by the hour. disk-B is what a value
// takes when it is packed. With STORED=all there are a hundred million, too.
func BenchmarkStored(b *testing.B) {
	sizes := []int{25, 250}
	if os.Getenv("STORED") == "all" {
		sizes = append(sizes, 2500)
	}
	for _, devices := range sizes {
		const messages = 10_000 // of 4 values each, every 5 minutes
		b.Run(fmt.Sprint(devices*messages*4, " values"), func(b *testing.B) {
			n, dir := newNode(), b.TempDir()
			s := onDisk(b, n, dir)
			end := time.Now().AddDate(0, 0, -20).Truncate(time.Hour)
			first := end.Add(-messages * 5 * time.Minute)
			fill(b, s, devices, messages, first)
			for _, state := range []string{"rows", "packed"} {
				if state == "packed" {
					pack(b, n, s)
					s = onDisk(b, n, dir) // which removes the files of before
					b.Run("disk", func(b *testing.B) {
						b.ReportMetric(float64(s.Metrics().DiskBytes)/float64(devices*messages*4), "disk-B")
					})
				}
				source := thing(devices / 2)
				f := api.MeasurementFilter{Source: source, HasSource: true, From: first, Revert: true}
				week := api.SeriesQuery{Source: source, From: end.AddDate(0, 0, -7), To: end, Series: []string{"c8y_Meter.0"}, Functions: []series.Function{"min", "max"}}
				hours := week
				hours.Interval = series.Interval{Count: 1, Unit: 'h'}
				for _, read := range []struct {
					name string
					do   func() (int, error)
					want int
				}{
					{"newest 100", func() (int, error) { return listed(n.Measurements(b.Context(), f, api.Page{Size: 100})) }, 100},
					{"newest 100 of all", func() (int, error) {
						return listed(n.Measurements(b.Context(), api.MeasurementFilter{From: first, Revert: true}, api.Page{Size: 100}))
					}, 100},
					{"week", func() (int, error) { return rows(n.Series(b.Context(), week)) }, 7 * 24 * 12},
					{"week by hours", func() (int, error) { return rows(n.Series(b.Context(), hours)) }, 7 * 24},
				} {
					b.Run(state+"/"+read.name, func(b *testing.B) {
						for b.Loop() {
							if got, err := read.do(); err != nil || got != read.want {
								b.Fatalf("%d, %v; want %d", got, err, read.want)
							}
						}
					})
				}
			}
		})
	}
}

func listed(l api.List[platform.Measurement], err error) (int, error) { return len(l.Items), err }

func rows(t platform.SeriesTable, err error) (int, error) { return len(t.Rows), err }

// thing is a managed object of things, spread over the shards.
func thing(i int) ids.Object { return ids.Object(uint64(i+1)*0x9e3779b97f4a7c15&^0xff | 1) }

func fill(b *testing.B, s *store.Store, devices, messages int, first time.Time) {
	keepers, marks := make([]*history.Keeper, s.Shards()), make([]history.Mark, devices)
	for i := range keepers {
		keepers[i] = &history.Keeper{State: s, Shard: ids.Shard(i)}
	}
	shape := series.Shape{Type: "c8y_Meter"}
	for i := range 4 {
		shape.Series = append(shape.Series, series.Series{Fragment: "c8y_Meter", Name: fmt.Sprint(i), Unit: "W"})
	}
	values := make([]series.Number, 4)
	hundredths := make([]series.Number, 100+messages/50) // a value that grows, with the noise of a sensor
	for i := range hundredths {
		hundredths[i], _ = series.ParseNumber(fmt.Sprint(float64(2000+i) / 100))
	}
	random := rand.New(rand.NewPCG(1, 1))
	for n := range messages {
		batches := make([]wire.ShardBatch, len(keepers))
		for i := range batches {
			batches[i] = wire.ShardBatch{Shard: ids.Shard(i), Batch: new(wire.Batch)}
		}
		for d := range devices {
			shard := s.Shards().OfObject(thing(d))
			r, err := keepers[shard].Recorder("", thing(d), marks[d], batches[shard].Batch)
			if err != nil {
				b.Fatal(err)
			}
			for i := range values {
				values[i] = hundredths[n/50+random.IntN(100)]
			}
			m := history.Measurement{Shape: shape, Time: first.Add(time.Duration(n) * 5 * time.Minute), Values: values}
			if _, _, err := r.Measure(&m, batches[shard].Batch); err != nil {
				b.Fatal(err)
			}
			marks[d] = r.Mark()
		}
		if err := s.Commit(batches, false); err != nil {
			b.Fatal(err)
		}
	}
}

// onDisk gives a node the records of a store.
func onDisk(b *testing.B, n *telemetrytest.Node, dir string) *store.Store {
	s, err := store.Open(store.Options{Dir: dir, Shards: n.Env.Shards, LowSpace: -1, FullSpace: -1, BallastBytes: -1})
	if err != nil {
		b.Fatal(err)
	}
	n.Disk = s
	b.Cleanup(func() {
		if err := s.Close(); err != nil {
			b.Error(err)
		}
	})
	return s
}

// pack does what nodes do when a span of time is over, and closes the store.
func pack(b *testing.B, n *telemetrytest.Node, s *store.Store) {
	for shard := range ids.Shard(n.Env.Shards) {
		at, _ := n.Options.Door.Led(shard)
		if err := n.KeepShard(b.Context(), at); err != nil {
			b.Fatal(err)
		}
	}
	if err := errors.Join(s.Compact(b.Context()), s.Close()); err != nil {
		b.Fatal(err)
	}
}
