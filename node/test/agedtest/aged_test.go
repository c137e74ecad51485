package agedtest

import (
	"flag"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/bench/server"
	"dormouse/codec/series"
	"dormouse/internal/testkit/shiftedtest"
)

// allParts are in the order in which they run. Maintenance comes last, because it changes the store.
const allParts = "disk|send|lists|hour|slow|maintenance"

var (
	onlyFlag = flag.String("only", allParts, "the parts of BenchmarkAged to run")
	forFlag  = flag.Duration("for", 20*time.Second, "the duration of a measurement of throughput")
)

func BenchmarkAged(b *testing.B) {
	parts, chosen := strings.Split(allParts, "|"), strings.Split(*onlyFlag, "|")
	for _, name := range chosen {
		if !slices.Contains(parts, name) {
			b.Fatalf("there is no part %q; the parts are %s", name, allParts)
		}
	}
	program := shiftedtest.Build(b)
	s := openStores(b, program)
	var running *node
	aged := func() *node {
		if running == nil {
			running = s.start(b, program, agedDir)
		}
		return running
	}
	measure := map[string]func(){
		"disk":        func() { measureDisk(b, s) },
		"send":        func() { compareSends(aged(), s.start(b, program, freshDir)) },
		"lists":       func() { measureFirstPages(aged()) },
		"hour":        func() { measureHours(aged(), s.End) },
		"slow":        func() { measureColdRestarts(aged()) },
		"maintenance": func() { measureMaintenance(aged(), s.End) },
	}
	for _, name := range parts {
		if slices.Contains(chosen, name) {
			measure[name]()
		}
	}
}

func measureDisk(t testing.TB, s *stores) {
	size, err := server.Meter{Data: filepath.Join(s.dir, agedDir)}.Disk()
	check(t, err)
	report("devices", float64(s.Devices), "")
	reportAtMost("size of the aged store", float64(size)/1e9, "GB", 12)
}

// compareSends wakes the two fleets in turns. All CPU time counts, until the devices of the last round are unloaded.
func compareSends(aged, fresh *node) {
	const rounds = 4
	nodes := [...]*node{fresh, aged}
	var before, elapsed [len(nodes)]time.Duration
	var cpu, memory [len(nodes)]float64
	for i, n := range nodes {
		n.awaitSleep()
		before[i] = n.cpu()
	}
	for range rounds {
		for i, n := range nodes {
			n.awaitSleep()
			elapsed[i] += n.round()
			resident, err := n.Meter().Memory()
			check(n.t, err)
			memory[i] += float64(resident) / (1 << 20) / rounds
		}
	}
	for i, name := range []string{freshDir, agedDir} {
		n, sends := nodes[i], float64(rounds*aged.size)
		n.awaitSleep()
		cpu[i] = float64((n.cpu() - before[i]).Microseconds()) / sends
		report(name+": CPU time per Send", cpu[i], "µs")
		report(name+": Sends from sleep", sends/elapsed[i].Seconds(), "/s")
		report(name+": resident memory", memory[i], "MiB")
	}
	reportAtMost("aged against fresh: CPU time per Send", cpu[1]/cpu[0], "×", 1.25)
	reportAtMost("aged against fresh: memory", memory[1]/memory[0], "×", 1.25)
	check(fresh.t, fresh.Kill())
}

// measureMaintenance skips to a time at which the open bucket is closed and the oldest bucket has expired. The
// measurement ends early when the bucket is packed, so that time without maintenance does not improve the result.
func measureMaintenance(n *node, end time.Time) {
	usual := n.sendUntil(func(elapsed time.Duration) bool { return elapsed >= *forFlag })
	open := series.BucketOf(end.UnixMilli())
	rows := float64(n.size) * end.Sub(time.UnixMilli(open.Start())).Hours()
	packedBefore, expiredBefore := n.metric(packedMetric), n.metric(expiredMetric)
	n.skipTo(time.UnixMilli(open.End()).Add(3 * day))
	var packed, expired float64
	var took time.Duration
	during := n.sendUntil(func(elapsed time.Duration) bool {
		packed, expired, took = n.metric(packedMetric)-packedBefore, n.metric(expiredMetric)-expiredBefore, elapsed
		if packed > 0 && expired > 0 {
			return packed >= rows || elapsed >= 4**forFlag
		}
		if elapsed > patience {
			n.t.Fatalf("after %v, %.0f measurements are packed and %.0f buckets have expired", patience, packed, expired)
		}
		return false
	})
	report("maintenance: Sends before", usual, "/s")
	report("maintenance: Sends meanwhile", during, "/s")
	report("maintenance: measured for", took.Seconds(), "s")
	report("maintenance: packed meanwhile, of the loaded rows", 100*packed/rows, "%")
	report("maintenance: buckets expired meanwhile, in all shards", expired, "")
	reportAtLeast("maintenance: throughput kept", 100*during/usual, "%", 70)
}
