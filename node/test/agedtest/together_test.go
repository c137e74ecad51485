package agedtest

import (
	"os/exec"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/codec/series"
	"dormouse/internal/testkit/shiftedtest"
)

// BenchmarkTogether runs packing, a transfer, a backup and a scrub at the same time, while devices send.
func BenchmarkTogether(b *testing.B) {
	program := shiftedtest.Build(b)
	c := startAgedCluster(b, program)
	first := c.nodes[0]
	c.setTransferRate(*rateFlag)
	open := series.BucketOf(first.Now().UnixMilli())
	loadedHours := int(first.Now().Add(-downtime).Sub(time.UnixMilli(open.Start())).Hours())
	packed := c.increaseOf(packedMetric)
	first.skipTo(time.UnixMilli(open.End()).Add(3 * day))
	c.underLoad("together", "n0 n1 n2 n3", func() {
		began := time.Now()
		finished := func(name string) { report("together: "+name+" ends after", time.Since(began).Seconds(), "s") }
		c.addNode()
		var commands errgroup.Group
		for _, arguments := range [][]string{{"backup", b.TempDir()}, {"scrub"}} {
			command := exec.CommandContext(b.Context(), program, append(arguments, "--api", first.API())...)
			command.Env = loginEnvironment()
			command.Stdout = b.Output()
			command.Stderr = b.Output()
			check(b, c.controls.Start(command))
			commands.Go(func() error {
				defer finished(arguments[0])
				return command.Wait()
			})
		}
		c.awaitPlacement("n0 n1 n2 n3", func() {})
		finished("the transfer")
		meanwhile, _ := packed()
		report("together: packed by then", 100*meanwhile/float64(first.size*loadedHours), "%")
		first.await("the bucket is packed", func() bool {
			rows, _ := packed()
			return int(rows) >= first.size*loadedHours
		})
		finished("packing")
		check(b, commands.Wait())
	})
}
