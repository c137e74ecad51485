package widthtest

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
	"time"
)

const (
	pageLimit = 300 * time.Millisecond
	// These limit the 99th percentile of a Send's latency beside a job. A device retransmits only after two seconds.
	sendLimit        = 100 * time.Millisecond
	clusterSendLimit = 200 * time.Millisecond
	// quickJob is the time below which nobody notices that a job has grown.
	quickJob = 300 * time.Millisecond
	// A job's memory varies by this much without any growth.
	memoryNoise = 64 << 20
	// requestWeight is the number of items that cost as much as a request itself. It lets the report rank a page
	// against an export.
	requestWeight = 100
)

// result is the cost of one job on one cluster and fleet.
type result struct {
	job         job
	nodes, size int
	items       int
	wall, cpu   time.Duration
	memory      int64 // for an export, the largest increase in bytes; see watchMemory
	err         error

	latencyAlone, latencyBeside time.Duration // the 99th percentiles of Sends
}

func (r result) time(byCPU bool) time.Duration {
	if byCPU {
		return r.cpu
	}
	return r.wall
}

func (r result) perItem(d time.Duration) float64 { return d.Seconds() * 1e6 / float64(r.items) }

// faults returns the limits that r exceeds. It compares r with the same job on a tenth of the fleet, if all has that result.
func (r result) faults(all []result, byCPU bool) (faults []string) {
	if r.err != nil {
		return []string{"FAILED: " + strings.Join(strings.Fields(r.err.Error()), " ")}
	}
	spent := r.time(byCPU)
	if r.job.isPage() && spent > pageLimit {
		faults = append(faults, "SLOW PAGE")
	}
	if r.latencyBeside > clusterSendLimit || r.nodes == 1 && r.latencyBeside > sendLimit {
		faults = append(faults, "DELAYS SENDS")
	}
	for _, small := range all {
		if small.job.name() != r.job.name() || small.nodes != r.nodes || small.size*10 != r.size || small.err != nil {
			continue
		}
		growth := r.perItem(spent) / small.perItem(small.time(byCPU))
		if growth > 2 && spent > quickJob {
			faults = append(faults, fmt.Sprintf("TIME GROWS %.1f×", growth))
		}
		if r.job.Export && r.items > small.items && r.memory > small.memory+memoryNoise {
			faults = append(faults, "MEMORY GROWS")
		}
	}
	return faults
}

// writeReport prints a line for each result, and returns the number of those with faults. These come first, and the
// more time a job needs for an item, the earlier it comes.
func writeReport(out io.Writer, results []result, byCPU bool) (flagged int) {
	type line struct {
		result
		faults []string
		cost   time.Duration
	}
	var lines []line
	for _, r := range results {
		lines = append(lines, line{r, r.faults(results, byCPU), r.time(byCPU) / time.Duration(r.items+requestWeight)})
	}
	slices.SortStableFunc(lines, func(a, b line) int {
		return cmp.Or(cmp.Compare(min(len(b.faults), 1), min(len(a.faults), 1)), cmp.Compare(b.cost, a.cost))
	})
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(table, "nodes\tdevices\titems\twall ms\tCPU ms\twall µs/item\tCPU µs/item\t+MiB\t  job")
	for _, l := range lines {
		text := l.job.name()
		if l.job.BesideSends {
			text += fmt.Sprintf(" (p99 of a Send: %v alone, %v beside it)", l.latencyAlone, l.latencyBeside)
		}
		if len(l.faults) > 0 {
			text += "  ← " + strings.Join(l.faults, ", ")
			flagged++
		}
		fmt.Fprintf(table, "%d\t%d\t%d\t%d\t%d\t%.1f\t%.1f\t%d\t  %s\n", l.nodes, l.size, l.items,
			l.wall.Milliseconds(), l.cpu.Milliseconds(), l.perItem(l.wall), l.perItem(l.cpu), l.memory>>20, text)
	}
	table.Flush()
	return flagged
}

func TestFaults(t *testing.T) {
	const ms = time.Millisecond
	export := job{step: step{Run: "GET /ui/devices.csv"}, Export: true}
	page := job{step: step{Run: "GET /ui/devices"}}
	small := []result{{job: export, size: 2000, items: 2000, wall: 100 * ms, memory: 40 << 20}, {job: page, size: 2000, items: 1, wall: ms}}
	for _, c := range []struct {
		result
		want string
	}{
		{result{job: export, size: 20000, items: 20000, wall: 1900 * ms, memory: 80 << 20}, ""},
		{result{job: export, size: 20000, items: 20000, wall: 3000 * ms, memory: 105 << 20}, "TIME GROWS 3.0×, MEMORY GROWS"},
		{result{job: export, size: 20000, nodes: 3, items: 20000, wall: 3000 * ms}, ""},
		{result{job: page, size: 20000, items: 1, wall: 290 * ms}, ""},
		{result{job: page, size: 200000, items: 1, wall: 301 * ms}, "SLOW PAGE"},
		{result{nodes: 1, items: 1, latencyAlone: 2 * ms, latencyBeside: 90 * ms}, ""},
		{result{nodes: 1, items: 1, latencyBeside: 110 * ms}, "DELAYS SENDS"},
		{result{nodes: 3, items: 1, latencyBeside: 110 * ms}, ""},
		{result{nodes: 3, items: 1, latencyBeside: 210 * ms}, "DELAYS SENDS"},
		{result{err: errors.New("a row is missing")}, "FAILED: a row is missing"},
	} {
		got := strings.Join(c.faults(small, false), ", ")
		if got != c.want {
			t.Errorf("%+v has the faults %q, want %q", c.result, got, c.want)
		}
	}
}
