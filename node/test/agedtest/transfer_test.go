package agedtest

import (
	"cmp"
	"flag"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/bench/api"
	"dormouse/bench/load"
	"dormouse/codec/lwm2m"
	"dormouse/internal/testkit/shiftedtest"
	"dormouse/internal/util/timing"
)

var (
	megabytesFlag = flag.Int("megabytes", 2000, "the size of the store that BenchmarkTransfer or BenchmarkBackup builds, unless -devices is given")
	rateFlag      = flag.Int("transfer-rate", 16, "the transfer rate of BenchmarkTransfer, in MiB per second")
	missedFlag    = flag.Int("missed", 125_000, "the Sends per shard that a node misses in BenchmarkTransfer")
)

const (
	agedBytesPerDevice = 43_000
	sendsPerSecond     = 500
	mebibyte           = 1 << 20

	copiedMetric    = "dormouse_raft_states_copied_bytes_total"
	sentMetric      = "dormouse_raft_states_sent_bytes_total"
	keptMetric      = "dormouse_raft_states_kept_bytes_total"
	retainedMetric  = "dormouse_raft_log_retained_bytes"
	electionsMetric = `dormouse_raft_elections_total{kind="unplanned"}`
)

func BenchmarkTransfer(b *testing.B) {
	program := shiftedtest.Build(b)
	b.Run("move", func(b *testing.B) { measureMoves(b, program) })
	b.Run("reboot", func(b *testing.B) { measureReboot(b, program) })
}

// measureMoves adds a fourth node to three nodes with the aged store, and then drains one of the three.
func measureMoves(t testing.TB, program string) {
	c := startAgedCluster(t, program)
	first := c.nodes[0]
	c.setTransferRate(*rateFlag)
	c.underLoad("at rest", "n0 n1 n2", func() { timing.Sleep(c.t.Context(), *forFlag) }) // the length of the measurement
	c.measureMove("join", "n0 n1 n2 n3", func() { c.addNode() })
	c.measureMove("drain", "n0 n2 n3", func() { first.post("/cluster/nodes/n1/drain", "") })
}

func (c *cluster) measureMove(name, placement string, begin func()) {
	copied, transferred := c.increaseOf(copiedMetric), c.increaseOf(copiedMetric, sentMetric)
	seconds := c.underLoad(name, placement, begin).Seconds()
	total, _ := copied()
	_, busiest := transferred()
	report(name+": copied by all nodes", total/mebibyte, "MiB")
	share := 100 * busiest / mebibyte / seconds / float64(*rateFlag)
	report(fmt.Sprintf("%s: average rate of the busiest node, of %d MiB/s", name, *rateFlag), share,
		"%     80 to 120: "+outcomes[share >= 80 && share <= 120])
}

// underLoad makes a change while the devices are sending, and reports how it affects them and the nodes. It returns
// the time from the start of the change until the shards have the given placement.
func (c *cluster) underLoad(name, placement string, change func()) time.Duration {
	var sending errgroup.Group
	var r load.Result
	stop, devices := make(chan struct{}), c.nodes[0].devices
	sending.Go(func() (err error) {
		r, err = devices.Run(c.t.Context(), load.Traffic{Kind: load.Send, Rate: sendsPerSecond, Duration: day, Stop: stop})
		return err
	})
	timing.Sleep(c.t.Context(), 2*time.Second) // the generator's warm-up
	before, growth := map[*node]float64{}, map[*node]float64{}
	sample := func() {
		for _, n := range c.nodes {
			now := n.residentMiB()
			before[n] = cmp.Or(before[n], now)
			growth[n] = max(growth[n], now-before[n])
		}
	}
	sample()
	elections, began := c.increaseOf(electionsMetric), time.Now()
	change()
	c.awaitPlacement(placement, sample)
	took := time.Since(began)
	close(stop)
	if check(c.t, sending.Wait()); r.Failed() > 0 {
		c.t.Errorf("%s: not all Sends were acknowledged: %s", name, &r)
	}
	unplanned, _ := elections()
	report(name+": duration", took.Seconds(), "s")
	reportAtMost(name+": p99 of Sends", 1000*r.Latency.P99.Seconds(), "ms", 250)
	report(name+": slowest Send", 1000*r.Latency.Max.Seconds(), "ms")
	reportAtMost(name+": unplanned elections", unplanned, "", 0)
	for i, n := range c.nodes {
		reportAtMost(fmt.Sprintf("%s: additional memory of n%d, from %.0f MiB", name, i, before[n]), growth[n], "MiB", 256)
	}
	return took
}

func (n *node) residentMiB() float64 {
	resident, err := n.Meter().Memory()
	check(n.t, err)
	return float64(resident) / mebibyte
}

// measureReboot kills one of three nodes, and starts it again after it has missed many Sends with eight values each.
// Halfway through, another node restarts, so that the shards change their leaders.
func measureReboot(t testing.TB, program string) {
	const shards, devices = 4, 5000
	c := newCluster(t, program, t.TempDir(), time.Now().Add(-time.Hour))
	c.flags = append(c.flags, "--shards", fmt.Sprint(shards))
	first, second, absent := c.addNode(), c.addNode(), c.addNode()
	c.awaitPlacement("n0 n1 n2", func() {})
	for _, object := range []uint16{3301, 3303, 3304, 3315, 3316, 3317, 3318, 3325} {
		check(t, api.MapSensor(t.Context(), first.API(), object, fmt.Sprint("Sensor", object), "1"))
		first.values = append(first.values, lwm2m.Node{Path: lwm2m.NewPath(object, 0, 5700), Value: lwm2m.Float(float64(object) / 100)})
	}
	first.join(devices, *dtlsFlag)
	first.round()
	check(t, absent.Kill())
	c.nodes = c.nodes[:2]
	rounds := (*missedFlag*shards + devices - 1) / devices
	for i := range rounds {
		if i == rounds/2 {
			check(t, second.Stop())
			check(t, second.Process.Start(t.Context()))
		}
		first.round()
	}
	report("reboot: missed Sends per shard", float64(rounds*devices/shards), "")
	for i, retained := range c.metrics(retainedMetric) {
		report(fmt.Sprintf("reboot: log that n%d retains per shard", i), retained/shards/mebibyte, "MiB")
	}
	c.underLoad("reboot", "n0 n1 n2", func() {
		check(t, absent.Process.Start(t.Context()))
		c.nodes = append(c.nodes, absent)
	})
	reportAtMost("reboot: compared or copied", absent.metric(copiedMetric)+absent.metric(keptMetric), "B", 0)
	first.await("the retained log is deleted", func() bool { return first.metric(retainedMetric)+second.metric(retainedMetric) == 0 })
}

// startAgedCluster forms three nodes from the aged store, and connects its devices to the first.
func startAgedCluster(t testing.TB, program string) *cluster {
	*devicesFlag = cmp.Or(*devicesFlag, *megabytesFlag*1e6/agedBytesPerDevice)
	s := openStores(t, program)
	measureDisk(t, s)
	c := newCluster(t, program, s.dir, s.Built.Add(downtime))
	copyStore(t, filepath.Join(s.dir, agedDir), c.dataDir(0))
	first := c.addNode()
	c.addNode()
	c.addNode()
	c.awaitPlacement("n0 n1 n2", func() {})
	first.join(s.Devices, s.DTLS)
	first.round()
	first.settle()
	return c
}
