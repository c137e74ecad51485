package fleet

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/util/cputime"
	"dormouse/node/api"
	"dormouse/persistence/store"
)

// addManyDevices stores devices like those of a real fleet: one in ten has a name, and all report
// their model and position.
func (n *node) addManyDevices(b *testing.B, devices int) {
	s, err := store.Open(store.Options{Dir: b.TempDir(), Shards: shards, CacheBytes: 64 << 20})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { s.Close() })
	var batches []wire.ShardBatch
	begun := time.Now()
	for i := range devices {
		id := n.device(fmt.Sprintf("urn:imei:35693803%07d", i), func(r *endpoint.Registration, c *endpoint.Contact) {
			name := ""
			if i%10 == 0 {
				name = fmt.Sprintf(`"name":"Lindenallee %d",`, i)
			}
			r.Settings.Fragments = fmt.Sprintf(`{%s"c8y_Hardware":{"manufacturer":"Acme","model":"M%d","serialNumber":"SN%08d"},"c8y_Firmware":{"version":"4.2.%d"},"c8y_Mobile":{"cellId":"%d","mcc":"262","mnc":"1"},"c8y_Position":{"lat":%.5f,"lng":%.5f}}`,
				name, i%5*100, i, i%7, i%500, 47+float64(i%997)/125, 6+float64(i%1009)/112)
			at := begun.Add(-time.Duration(i%7200) * time.Second)
			c.LastContact, c.LastUpdate, c.Lifetime, c.Queue = at, at, 7200, true
			r.Lifetime, r.Queue, c.Values = 7200, true, 4
		})
		shard, key := n.env.Shards.Of(id), wire.EndpointKey(id)
		var batch wire.Batch
		for _, class := range []wire.Class{wire.ClassRegistration, wire.ClassContact} {
			value, _, _ := n.Get(shard, class, key, nil)
			batch.Put(class, key, value)
			n.Store.Delete(shard, class, key)
		}
		for path, v := range map[lwm2m.Path]lwm2m.Value{
			lwm2m.NewPath(3, 0, 3): lwm2m.String(fmt.Sprint("4.", i%12)), batteryLevel: lwm2m.Integer(int64(i % 101)),
			signalStrength: lwm2m.Integer(int64(-60 - i%60)), temperature: lwm2m.Float(float64(i*7919%4000) / 100),
		} {
			batch.Put(wire.ClassValue, wire.ValueKey(id, path), (&endpoint.LastValue{Value: v, Received: begun}).Append(nil))
		}
		if batches = append(batches, wire.ShardBatch{Shard: shard, Batch: &batch}); len(batches) == 1000 || i == devices-1 {
			if err := s.Commit(batches, false); err != nil {
				b.Fatal(err)
			}
			batches = nil
		}
	}
	n.Fleet = newFleet(n.env, s, n, n.logger)
	n.env.State = s
	n.view.state, n.view.whole = s, s
}

// runWithCPUTime runs a sub-benchmark, and reports its CPU time too, because the machine may be
// busy.
func runWithCPUTime(b *testing.B, name string, question func(b *testing.B)) {
	b.Run(name, func(b *testing.B) {
		var spent time.Duration
		for b.Loop() {
			begun := cputime.Used()
			question(b)
			spent += cputime.Used() - begun
		}
		b.ReportMetric(float64(b.Elapsed().Microseconds())/1000/float64(b.N), "ms")
		b.ReportMetric(float64(spent.Microseconds())/1000/float64(b.N), "CPU-ms")
		b.ReportMetric(0, "ns/op")
	})
}

// keepTables runs the roster's Keep until stop is called.
func (n *node) keepTables(t testing.TB) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	r, dir := n.roster, t.TempDir()
	running.Go(func() { r.Keep(ctx, dir, n.logger) })
	return func() { cancel(); running.Wait() }
}

// awaitSavedTables waits until the table of each shard is saved.
func (n *node) awaitSavedTables(b *testing.B) {
	for tick := time.Tick(100 * time.Millisecond); ; <-tick {
		if saved, bytes := n.roster.Saved(); saved == int(shards) {
			b.ReportMetric(float64(bytes), "disk-B")
			return
		}
	}
}

// BenchmarkSearch measures the first search, which builds the tables, and the searches after it.
func BenchmarkSearch(b *testing.B) {
	for _, devices := range []int{100_000, 300_000} {
		b.Run(fmt.Sprint(devices), func(b *testing.B) {
			n := newNode()
			n.addManyDevices(b, devices)
			anew := func() { n.Follow(func(ids.Node) string { return "n1" }) }
			ctx := context.Background()
			list := func(parameters string) func(b *testing.B) {
				return func(b *testing.B) {
					if _, err := n.Objects(ctx, selected(b, parameters), api.Page{Size: 50}); err != nil {
						b.Fatal(err)
					}
				}
			}
			find := func(typed string) func(b *testing.B) {
				return func(b *testing.B) {
					if _, err := n.Find(ctx, mustParseSearch(b, typed), api.Page{Size: 50}); err != nil {
						b.Fatal(err)
					}
				}
			}
			for _, parameters := range []string{"query=name+eq+'Lindenallee+77*'", "text=nobody"} {
				runWithCPUTime(b, "without-tables-"+parameters, list(parameters))
			}
			runWithCPUTime(b, "first-list", func(b *testing.B) { anew(); list("query=name+eq+'Lindenallee+77*'")(b) })
			for _, parameters := range []string{"query=name+eq+'Lindenallee+77*'", "text=lindenallee+77", "text=nobody", "query=$orderby%3Dname"} {
				runWithCPUTime(b, "list-"+parameters, list(parameters))
			}
			b.Run("list-after-a-pause", func(b *testing.B) {
				var spent time.Duration
				for b.Loop() {
					anew()
					stop := n.keepTables(b)
					n.awaitSavedTables(b)
					begun := cputime.Used()
					list("query=name+eq+'Lindenallee+77*'")(b)
					spent += cputime.Used() - begun
					stop()
				}
				b.ReportMetric(spent.Seconds()*1000/float64(b.N), "CPU-ms")
				b.ReportMetric(0, "ns/op")
			})
			runWithCPUTime(b, "first-page", func(b *testing.B) { anew(); find("")(b) })
			anew()
			for found := (api.Found{}); !found.Count.Exact; { // until all are counted
				var err error
				if found, err = n.Find(ctx, mustParseSearch(b, ""), api.Page{Size: 50}); err != nil {
					b.Fatal(err)
				}
			}
			for _, typed := range []string{"", "state:late", "linden 77", "fw:<4.2.3 cell:262-01-47* sort:name", "seen:>1h sort:new"} {
				runWithCPUTime(b, "page-"+typed, func(b *testing.B) { n.scans = new(keptScans); find(typed)(b) })
			}
			find("")(b)
			runWithCPUTime(b, "repeated-page", find(""))
			runWithCPUTime(b, "overview", func(b *testing.B) {
				n.overviews.Forget("")
				if _, err := n.Overview(ctx); err != nil {
					b.Fatal(err)
				}
			})
			runWithCPUTime(b, "count", func(b *testing.B) {
				n.censuses.Forget(" ")
				if _, err := n.Census(ctx, mustParseSearch(b, "")); err != nil {
					b.Fatal(err)
				}
				all, bytes := n.roster.Size()
				b.ReportMetric(float64(bytes)/float64(all), "B/device")
			})
		})
	}
}

// BenchmarkSortedList measures a page in several orders: after a pause, when only the column of values
// is not in memory yet, and from then on.
func BenchmarkSortedList(b *testing.B) {
	for _, devices := range []int{100_000, 1_000_000} {
		b.Run(fmt.Sprint(devices), func(b *testing.B) {
			n := newNode()
			n.addManyDevices(b, devices)
			findWhole := func(b *testing.B, typed string) {
				for found := (api.Found{}); !found.Count.Exact; {
					var err error
					if found, err = n.Find(b.Context(), mustParseSearch(b, typed), api.Page{Size: 50}); err != nil {
						b.Fatal(err)
					}
				}
			}
			runWithCPUTime(b, "after-a-pause", func(b *testing.B) { n.useTables(); findWhole(b, "sort:battery") })
			instance := 0
			runWithCPUTime(b, "new-column", func(b *testing.B) { instance++; findWhole(b, fmt.Sprintf("sort:/3303/%d/5700", instance-1)) })
			for _, order := range []string{"next", "name", "battery", "-/3303/0/5700", "/3/0/3", "-alarms", "seen", "fw", "serial"} {
				findWhole(b, "sort:"+order)
				runWithCPUTime(b, "by-"+order, func(b *testing.B) { n.scans = new(keptScans); findWhole(b, "sort:"+order) })
			}
		})
	}
}
