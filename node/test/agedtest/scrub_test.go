package agedtest

import (
	"testing"
	"time"

	"dormouse/internal/testkit/shiftedtest"
	"dormouse/internal/util/timing"
)

// BenchmarkScrub scrubs three nodes that each hold the whole aged store, while devices send.
func BenchmarkScrub(b *testing.B) {
	program := shiftedtest.Build(b)
	c := startAgedCluster(b, program)
	r := backupRun{node: c.nodes[0], program: program, age: "three nodes"}
	r.besideSends(func() { timing.Sleep(b.Context(), 30*time.Second) }) // the same load without a scrub

	resident := func() (all []float64) {
		for _, n := range c.nodes {
			all = append(all, n.residentMiB())
		}
		return all
	}
	var seconds, growth float64
	before := resident()
	r.besideSends(func() {
		seconds, _ = r.command("scrub", func() {
			for i, now := range resident() {
				growth = max(growth, now-before[i])
			}
		}, "scrub", "--api", r.API())
	})
	megabytes := r.metric("dormouse_store_disk_bytes") / 1e6
	report("  size of each store", megabytes, "MB")
	report("  rate of each node", megabytes/seconds, "MB/s")
	reportAtMost("  500 GB at that rate", 500e3/megabytes*seconds/3600, "h", 7*24)
	reportAtMost("  additional memory of a node", growth, "MiB", 256)
}
