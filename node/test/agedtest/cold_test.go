package agedtest

import (
	"cmp"
	"flag"
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"dormouse/bench/api"
	"dormouse/bench/load"
	"dormouse/internal/testkit/shiftedtest"
)

var againstFlag = flag.String("against", "", "the source of another release, with which BenchmarkCold compares")

// BenchmarkCold measures nodes whose caches are empty and whose disks are slow.
func BenchmarkCold(b *testing.B) {
	program := shiftedtest.Build(b)
	b.Run("reads", func(b *testing.B) { compareSlowReads(b, program) })
	b.Run("restart", func(b *testing.B) { measureColdRestarts(openStores(b, program).start(b, program, agedDir)) })
	b.Run("failover", func(b *testing.B) { measureColdFailover(b, program) })
	b.Run("million", func(b *testing.B) { measureColdMillion(b, program) })
}

const coldRounds = 3

func median(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }

// startFleet starts a node without a past, whose devices have each sent a value.
func startFleet(t testing.TB, program string, devices int) *node {
	n := startNode(t, program, t.TempDir(), time.Now())
	check(t, api.MapTemperature(t.Context(), n.API()))
	n.join(devices, *dtlsFlag)
	n.round()
	return n
}

// compareSlowReads times a start and one Send of each device, with 10 ms added to every read.
func compareSlowReads(t testing.TB, program string) {
	programs := []string{program}
	if *againstFlag != "" {
		programs = append(programs, shiftedtest.BuildFrom(t, *againstFlag))
	}
	var nodes []*node
	for _, p := range programs {
		n := startFleet(t, p, 20_000)
		check(t, n.Stop())
		nodes = append(nodes, n)
	}
	seconds := make([][]float64, len(nodes))
	for range coldRounds {
		for i, n := range nodes {
			n.DelayDisk(10*time.Millisecond, 0)
			began := time.Now()
			check(t, n.Launch())                                // Start would give up too early
			_, err := n.Ask(t.Context(), []byte{0x40, 0, 0, 1}) // a CoAP ping
			check(t, err)
			sending := n.round()
			took := time.Since(began).Seconds()
			seconds[i] = append(seconds[i], took)
			report(fmt.Sprintf("slow reads: start and round of program %d", i+1), took, fmt.Sprintf("s     of which the round %.2f", sending.Seconds()))
			n.DelayDisk(0, 0)
			check(t, n.Stop())
		}
	}
	if len(nodes) > 1 {
		reportAtMost("slow reads: against the other release", median(seconds[0])/median(seconds[1]), "×", 0.25)
	}
}

// sendsBySecond lets one device after another send, and returns the acknowledged Sends in each of so many seconds.
func (n *node) sendsBySecond(seconds int) []float64 {
	const part = inFlight // the devices of a part count when the last of them has its response
	counts := make([]float64, seconds)
	began := time.Now()
	for from := 0; ; from = (from + part) % (n.size / part * part) {
		r, err := n.devices.Once(n.t.Context(), load.Send, from, from+part, inFlight)
		check(n.t, err)
		if r.Repeated > 0 {
			report("retransmissions", float64(r.Repeated), "")
		}
		second := int(time.Since(began).Seconds())
		if second >= seconds {
			return counts
		}
		counts[second] += part * (1 - r.Failed())
	}
}

// reportWarming measures a node that has just become ready, until it is warm.
func (n *node) reportWarming(name string, warm func() float64) {
	counts := n.sendsBySecond(20)
	fmt.Printf("%s: Sends in each second: %.0f\n", name, counts)
	reportAtLeast(name+": fewest Sends from the third second on", slices.Min(counts[2:]), "/s", 2000)
	reportAtLeast(name+": after 15 s, of the warm rate", 100*median(counts[15:])/warm(), "%", 70)
}

func (n *node) warmRate() float64 {
	n.round()
	return median(n.sendsBySecond(7))
}

func (n *node) restartCold(name string) {
	check(n.t, n.Kill())
	began := time.Now()
	check(n.t, n.Process.Start(n.t.Context()))
	report(name+": time until ready", time.Since(began).Seconds(), "s")
}

func measureColdRestarts(n *node) {
	n.UseCloudDisk()
	defer n.UseOwnDisk()
	warm := n.warmRate()
	report("restart: Sends of the warm node", warm, "/s")
	for range coldRounds {
		n.restartCold("restart")
		n.reportWarming("restart", func() float64 { return warm })
	}
}

// measureColdFailover empties the page caches of three nodes, and kills one. The time counts from the elections.
func measureColdFailover(t testing.TB, program string) {
	given := *devicesFlag
	defer func() { *devicesFlag = given }()
	*devicesFlag = cmp.Or(given, fullDevices)
	c := startAgedCluster(t, program)
	first := c.nodes[0]
	first.awaitSleep()
	first.UseCloudDisk()
	check(t, c.nodes[2].Kill())
	first.await("all shards have a leader", func() bool {
		_, err := api.Call(t.Context(), http.MethodGet, first.API()+"/devicecontrol/operations?status=EXECUTING", nil)
		return err == nil
	})
	first.reportWarming("failover", first.warmRate)
}

// measureColdMillion lets each device send once in the five minutes after a start.
func measureColdMillion(t testing.TB, program string) {
	const seconds = 300
	n := startFleet(t, program, cmp.Or(*devicesFlag, 1_000_000))
	n.UseCloudDisk()
	n.restartCold("million")
	r, err := n.devices.Run(t.Context(), load.Traffic{Kind: load.Send, Rate: n.size/seconds + 1, Duration: seconds * time.Second})
	check(t, err)
	reportAtMost("million: devices that failed or gave up", r.Failed()*float64(r.Exchanges+r.Unanswered), "", 0)
	report("million: retransmissions", float64(r.Repeated), "")
	report("million: slowest Send", r.Latency.Max.Seconds(), "s")
	report("million: resident memory", n.residentMiB(), "MiB")
}
