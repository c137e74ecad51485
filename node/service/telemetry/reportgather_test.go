package telemetry_test

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/util/cputime"
	"dormouse/node/api"
	"dormouse/node/service/telemetry/telemetrytest"
)

// namedThings has the names of its sources in memory, and counts the other lookups.
type namedThings struct {
	things
	lookups atomic.Int64
}

func (n *namedThings) Source(_ string, id ids.Object) (name string, device, found bool, err error) {
	n.lookups.Add(1)
	return id.String(), false, true, nil
}

func (*namedThings) NamesInMemory(context.Context, string, ids.Shard) func(ids.Object) string {
	return ids.Object.String
}

// raiseAlarms raises one alarm for each of count sources, each a step later than the previous one.
func raiseAlarms(t testing.TB, n *telemetrytest.Node, count int, step time.Duration) {
	for i := range count {
		_, err := n.CreateAlarm(t.Context(), platform.Alarm{
			Source: thing(i), Type: "leak", Text: "Leak", Severity: series.Major, Status: series.Active,
			Time: now.Add(time.Duration(i-count) * step),
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

func listAllAlarms(t testing.TB, n *telemetrytest.Node) (all []platform.Alarm) {
	for page := (api.Page{Size: platform.MaxPageSize}); len(all) == 0 || page.Cursor != ""; {
		list, err := n.Alarms(t.Context(), api.AlarmFilter{}, page)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, list.Items...)
		page.Cursor = list.Cursor
	}
	return all
}

func TestALongListOfAlarmsReadsLittleMoreThanItReturns(t *testing.T) {
	const count = 10_000
	for _, step := range []time.Duration{0, time.Second} {
		sources, disk := new(namedThings), new(countingDisk)
		n := telemetrytest.NewSharded(32, sources, noLives)
		n.Disk = disk
		raiseAlarms(t, n, count, step)
		listAllAlarms(t, n) // loads the tables
		disk.read.Store(0)
		sources.lookups.Store(0)
		all := listAllAlarms(t, n)
		if read, lookups := disk.read.Load(), sources.lookups.Load(); read > 2*count || lookups > count/10 {
			t.Errorf("%d alarms that are %s apart took %d reads and %d lookups of names", count, step, read, lookups)
		}
		want := make([]ids.Object, count)
		for i := range want {
			want[i] = thing(i)
		}
		if step == 0 {
			slices.Sort(want)
		}
		slices.Reverse(want)
		if !slices.EqualFunc(all, want, func(a platform.Alarm, id ids.Object) bool { return a.Source == id && a.Name == id.String() }) {
			t.Errorf("the list of alarms that are %s apart has %d items, or a wrong order or name", step, len(all))
		}
	}
}

// BenchmarkAllAlarms reports the CPU time for each alarm of a list that is read to its end, from a store on the disk.
func BenchmarkAllAlarms(b *testing.B) {
	for _, step := range []time.Duration{0, time.Second} {
		for _, count := range []int{2000, 20_000} {
			b.Run(fmt.Sprintf("apart=%s/%d", step, count), func(b *testing.B) {
				n := telemetrytest.NewSharded(32, new(namedThings), noLives)
				onDisk(b, n, b.TempDir())
				raiseAlarms(b, n, count, step)
				listAllAlarms(b, n)
				read, begun := 0, cputime.Used()
				for b.Loop() {
					read += len(listAllAlarms(b, n))
				}
				b.ReportMetric(float64(cputime.Used()-begun)/float64(read), "CPU-ns/alarm")
			})
		}
	}
}
