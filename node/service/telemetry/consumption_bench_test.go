package telemetry_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/domain/metering"
	"dormouse/internal/util/cputime"
	"dormouse/node/service/consumption"
)

// BenchmarkConsumption reports the CPU time for each measurement that the leaders of the shards read for a consumption
// query, from a store on the disk. Each measurement has four values.
func BenchmarkConsumption(b *testing.B) {
	const devices, messages = 200, 1488
	days := slices.Collect(metering.ByDay.Periods(lastReport.Add(-messages*reportEvery), lastReport))
	for _, packed := range []bool{false, true} {
		n := fleetData{devices, messages, packed}.open(b)
		byShard := map[ids.Shard][]ids.Object{}
		for i := range devices {
			shard := n.Env.Shards.OfObject(thing(i))
			byShard[shard] = append(byShard[shard], thing(i))
		}
		for _, kind := range []metering.Kind{metering.Interval, metering.Total} {
			plan := metering.NewPlan(metering.Rules{Kind: kind, Interval: reportEvery}, days, time.Now())
			request := consumption.Request{Series: "c8y_Meter.0", Unit: "W", Plan: plan, MaxRead: consumption.MaxValues}
			b.Run(fmt.Sprintf("packed=%v/%s", packed, kind), func(b *testing.B) {
				read, begun := int64(0), cputime.Used()
				for b.Loop() {
					for request.In, request.IDs = range byShard {
						part, err := n.ReadConsumption(b.Context(), request)
						if err != nil {
							b.Fatal(err)
						}
						read += part.Read
					}
				}
				b.ReportMetric(float64(cputime.Used()-begun)/float64(read), "CPU-ns/measurement")
			})
		}
	}
}
