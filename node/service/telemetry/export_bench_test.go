package telemetry_test

import (
	"io"
	"math/rand/v2"
	"runtime"
	"testing"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/series"
	"dormouse/internal/util/cputime"
	"dormouse/node/api"
	"dormouse/node/core/readingfile"
	"dormouse/node/service/telemetry"
	"dormouse/node/service/telemetry/telemetrytest"
)

// BenchmarkExportToParquet exports 1000 hourly readings of each of 10,000 meters from a store on disk. It is meant for
// profiling, and leaves out the API and the inventory, which `make bench-history` includes.
func BenchmarkExportToParquet(b *testing.B) {
	const meters, hours = 10_000, 1000
	sources := owners{}
	for i := range meters {
		sources[thing(i)] = ""
	}
	n := telemetrytest.NewSharded(32, sources, noLives)
	disk := onDisk(b, n, b.TempDir())
	n.Snapshot = func() (telemetry.Snapshot, error) { return disk.Moment() }
	random := rand.New(rand.NewPCG(1, 2))
	shape := series.Shape{Type: "water", Series: []series.Series{{Fragment: "water", Name: "volume", Unit: "m3"}}}
	first := time.Now().Truncate(time.Hour).Add(-hours * time.Hour)
	all := make([]history.Measurement, hours)
	for source := range sources {
		litres := 0
		for i := range all {
			litres += random.IntN(40)
			total, _ := series.Double(float64(litres) / 1000) // it is finite
			all[i] = history.Measurement{Shape: shape, Time: first.Add(time.Duration(i) * time.Hour), Values: append(all[i].Values[:0], total)}
		}
		_, err := n.ImportHistory(b.Context(), source, all, telemetry.ImportOptions{Mode: history.Add})
		if err != nil {
			b.Fatal(err)
		}
	}
	runtime.GC()
	began := cputime.Used()
	for b.Loop() {
		file := readingfile.NewWriter(io.Discard)
		var splitter readingfile.Splitter
		count := 0
		err := n.EachMeasurement(b.Context(), api.MeasurementFilter{}, func(m *api.StoredMeasurement) error {
			count++
			m.Endpoint = m.SourceName
			return splitter.Each(m, file.Write)
		})
		if err == nil {
			err = file.Close()
		}
		if err != nil || count != meters*hours {
			b.Fatalf("the export has %d readings: %v", count, err)
		}
	}
	b.ReportMetric(float64(cputime.Used()-began)/float64(b.N*meters*hours), "cpu-ns/reading")
}
