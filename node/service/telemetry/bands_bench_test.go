package telemetry_test

import (
	"testing"
	"time"

	"dormouse/node/service/telemetry/fleetseries"
)

// BenchmarkBands reads a day of one series of 1000 devices from a store on the disk, one shard after
// the other. Each device has four values every five minutes, for three days.
func BenchmarkBands(b *testing.B) {
	const devices, step, perDay = 1000, 5 * time.Minute, 288
	n, dir := newNode(), b.TempDir()
	s := onDisk(b, n, dir)
	first := time.Now().AddDate(0, 0, -30).Truncate(24 * time.Hour)
	fill(b, s, devices, 3*perDay, first)
	request := fleetseries.Request{Series: "c8y_Meter.0", HoldUntil: time.Now().UnixMilli()}
	for i := range perDay + 1 {
		request.Edges = append(request.Edges, first.Add(36*time.Hour+time.Duration(i)*step).UnixMilli())
	}
	shards := make([]fleetseries.Devices, s.Shards())
	for i := range devices {
		shard := s.Shards().OfObject(thing(i))
		shards[shard] = fleetseries.Devices{In: shard, IDs: append(shards[shard].IDs, thing(i))}
	}
	for _, state := range []string{"rows", "packed"} {
		if state == "packed" {
			pack(b, n, s)
			onDisk(b, n, dir)
		}
		b.Run(state, func(b *testing.B) {
			for b.Loop() {
				sensors := 0
				for _, request.Devices = range shards {
					part, err := n.ReadBands(b.Context(), request)
					if err != nil {
						b.Fatal(err)
					}
					sensors += part.Sensors
				}
				if sensors != devices {
					b.Fatalf("%d sensors", sensors)
				}
			}
		})
	}
}
