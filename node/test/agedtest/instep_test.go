package agedtest

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/bench/api"
	"dormouse/codec/series"
	"dormouse/internal/testkit/shiftedtest"
)

var (
	readingsFlag  = flag.Int("readings", 3000, "the number of readings of each device in BenchmarkInStep")
	intervalsFlag = flag.String("intervals", "1m 15m", "the intervals between these readings")
)

// closingDelay is the time from the end of a bucket until a node closes and packs it.
const closingDelay = 48 * time.Hour

func BenchmarkInStep(b *testing.B) {
	program := shiftedtest.Build(b)
	for text := range strings.FieldsSeq(*intervalsFlag) {
		interval, err := time.ParseDuration(text)
		check(b, err)
		sendInStep(b, program, interval, *readingsFlag)
	}
}

// sendInStep has all devices send one reading in each interval. A bucket ends after half of the readings. If it is
// not closed after two thirds of them, the clock skips ahead. The rounds go on until the first half is packed.
func sendInStep(t testing.TB, program string, interval time.Duration, readings int) {
	end := time.UnixMilli(series.BucketOf(time.Now().UnixMilli()).End())
	at, closing := end.Add(-time.Duration(readings/2+1)*interval), end.Add(closingDelay)
	n := startNode(t, program, t.TempDir(), at)
	check(t, api.MapTemperature(t.Context(), n.API()))
	n.join(cmp.Or(*devicesFlag, 5000), *dtlsFlag)
	n.round() // it creates the series, and does not count

	var rates []float64
	var spent []timeSpent
	nextRound := func() {
		if at = at.Add(interval); len(rates) >= readings*2/3 && at.Before(closing) {
			at = closing
		}
		n.skipTo(at)
		before := n.timeSpent()
		rates = append(rates, float64(n.size)/n.round().Seconds())
		spent = append(spent, n.timeSpent().since(before))
	}
	for len(rates) < readings*2/3 && at.Add(interval).Before(closing) {
		nextRound()
	}
	want := max(n.metric(packedMetric)+1, float64(n.size*(readings/2)))
	for len(rates) < readings {
		nextRound()
	}
	for began := time.Now(); n.metric(packedMetric) < want; nextRound() {
		if time.Since(began) > patience {
			t.Fatalf("only %.0f of %.0f measurements are packed", n.metric(packedMetric), want)
		}
	}
	stored, err := api.CountTemperatures(t.Context(), n.API())
	if check(t, err); stored != n.size*(len(rates)+1) {
		t.Errorf("%d measurements are stored after %d rounds of %d devices", stored, len(rates)+1, n.size)
	}
	name := fmt.Sprintf("every %v: ", interval)
	report(name+"measurements packed", n.metric(packedMetric), "")
	reportRounds(name, rates, spent)
	check(t, n.Kill())
}

// timeSpent tells a node that has more work from a machine that has stalled.
type timeSpent struct {
	node     time.Duration // CPU time of the node
	diskWait time.Duration // of all processors
	stolen   time.Duration // by the hypervisor
}

func (n *node) timeSpent() timeSpent {
	const tick = 10 * time.Millisecond
	stat, err := os.ReadFile("/proc/stat")
	check(n.t, err)
	var other, diskWait, stolen time.Duration
	_, err = fmt.Sscanf(string(stat), "cpu %d %d %d %d %d %d %d %d", &other, &other, &other, &other, &diskWait, &other, &other, &stolen)
	check(n.t, err)
	return timeSpent{n.cpu(), diskWait * tick, stolen * tick}
}

func (s timeSpent) since(before timeSpent) timeSpent {
	return timeSpent{s.node - before.node, s.diskWait - before.diskWait, s.stolen - before.stolen}
}

func reportRounds(name string, rates []float64, spent []timeSpent) {
	sorted := slices.Sorted(slices.Values(rates))
	median := sorted[len(sorted)/2]
	slow, _ := slices.BinarySearch(sorted, median/2)
	reportRound := func(what string, rate float64) {
		i := slices.Index(rates, rate)
		report(fmt.Sprintf("%s%s, number %d of %d", name, what, i+1, len(rates)), rate,
			fmt.Sprintf("/s    node's CPU %v, disk wait %v, stolen %v", spent[i].node.Round(time.Millisecond), spent[i].diskWait, spent[i].stolen))
	}
	reportRound("median round", median)
	for _, rate := range sorted[:min(max(slow, 1), 20)] {
		reportRound("slow round", rate)
	}
	report(name+"rounds below half the median", float64(slow), "")
	report(name+"first percentile against the median", sorted[len(sorted)/100]/median, "×")
	reportAtLeast(name+"slowest round against the median", sorted[0]/median, "×", 0.5)
}
