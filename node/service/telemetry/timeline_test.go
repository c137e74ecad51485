package telemetry_test

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/lifecycle"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/service/telemetry/telemetrytest"
)

// agedFleet is a node with one shard, which counts the records that are read.
type agedFleet struct {
	*telemetrytest.Node
	t    *testing.T
	disk tallyingDisk
}

type tallyingDisk struct {
	storetest.Store
	reads atomic.Int64
}

func (d *tallyingDisk) Get(s ids.Shard, c wire.Class, key, dst []byte) ([]byte, bool, error) {
	d.reads.Add(1)
	return d.Store.Get(s, c, key, dst)
}

func (d *tallyingDisk) Scan(s ids.Shard, c wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	d.reads.Add(1)
	return d.Store.Scan(s, c, from, to, reverse, func(key, value []byte) bool { d.reads.Add(1); return f(key, value) })
}

func (d *tallyingDisk) Commit(batches []wire.ShardBatch, _ bool) error {
	for _, b := range batches {
		d.Apply(b.Shard, b.Batch)
	}
	return nil
}

const agedDevices = 70

// newAgedFleet stores full lifecycle histories, as many events, and three cleared alarms. The records
// have no index entries, like those that release 0.4.0 stored.
func newAgedFleet(t *testing.T) *agedFleet {
	f := &agedFleet{Node: telemetrytest.NewSharded(1, things{}, noLives), t: t}
	f.Disk = &f.disk
	b := new(wire.Batch)
	for d := range agedDevices {
		for n := range lifecycle.Places {
			putHistory(b, ids.Object(d<<8|1), n)
		}
	}
	for n := range 3 {
		k := series.Key{Device: 1, Time: time.Now().AddDate(0, -1-n, 0).UnixMilli(), N: 1}
		alarm := series.Alarm{Report: series.Report{Type: "hot"}, Severity: series.Major, Status: series.Cleared, Count: 1, First: k, Time: k.Time}
		b.Put(wire.ClassReport, k.Append(nil, 0), alarm.Append(nil))
	}
	f.disk.Apply(0, b)
	return f
}

// putHistory writes a device's nth event and lifecycle event. Many devices share their times.
func putHistory(b *wire.Batch, device ids.Object, n int) {
	at := time.Now().AddDate(0, 0, 3*n-300).Add(time.Duration(device%7) * time.Hour)
	b.Put(wire.ClassContact, wire.ObjectKey(device), nil)
	(&lifecycle.Event{Type: lifecycle.Type(1 + n%3), Number: uint64(n), At: at}).Put(device.Endpoint(), b)
	event := series.Event{Report: series.Report{Type: fmt.Sprint("type", n), Created: at, Updated: at}}
	b.Put(wire.ClassReport, series.Key{Device: device, Time: at.UnixMilli()}.Append(nil, 0), event.Append(nil))
}

func (f *agedFleet) write(fill func(*wire.Batch)) {
	if err := f.Do(0, func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) { fill(&fx.Batch) }, nil); err != nil {
		f.t.Fatal(err)
	}
}

func (f *agedFleet) maintain(d time.Duration) {
	ctx, cancel := context.WithTimeout(f.t.Context(), d)
	defer cancel()
	f.MaintainTimeline(ctx)
}

func (f *agedFleet) staleEntries() int {
	const progressRecords = 3
	return f.disk.Count(wire.ClassTimeline) - progressRecords - f.disk.Count(wire.ClassEvent, wire.ClassReport)
}

func TestFirstPagesReadLittleOfTheHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newAgedFleet(t)
		f.maintain(time.Hour)
		for _, revert := range []bool{false, true} {
			filter, page := api.ReportFilter{Revert: revert}, api.Page{Size: 10}
			f.disk.reads.Store(0)
			events, err := f.Reported(t.Context(), filter, page)
			if reads := f.disk.reads.Swap(0); err != nil || len(events.Items) != 10 || reads > 110 {
				t.Errorf("%d events took %d reads: %v", len(events.Items), reads, err)
			}
			alarms, err := f.Alarms(t.Context(), api.AlarmFilter{ReportFilter: filter}, page)
			if reads := f.disk.reads.Swap(0); err != nil || len(alarms.Items) != 3 || reads > 20 {
				t.Errorf("%d alarms took %d reads: %v", len(alarms.Items), reads, err)
			}
			events, err = f.In("acme").Reported(t.Context(), filter, page)
			if reads := f.disk.reads.Swap(0); err != nil || len(events.Items) != 0 || reads > 20 {
				t.Errorf("%d events of an empty tenant took %d reads: %v", len(events.Items), reads, err)
			}
		}
	})
}

// A list with a total does not use the index, so it serves as the reference.
func TestIndexedPagesEqualScannedPages(t *testing.T) {
	suite.Integration(t)
	synctest.Test(t, func(t *testing.T) {
		f := newAgedFleet(t)
		f.maintain(time.Hour)
		f.write(func(b *wire.Batch) {
			putHistory(b, 1, lifecycle.Places) // replaces the oldest lifecycle event
			b.DeleteRange(wire.ClassEvent, wire.ObjectKey(0x101), wire.ObjectKey(0x102))
			(&lifecycle.Event{Type: lifecycle.BootstrapEnd, At: time.Now()}).Put(10, b)
			b.Put(wire.ClassOwned, ids.Object(10).Append(wire.OwnedPrefix("acme", wire.ClassObject)), nil)
		})
		if n := f.staleEntries(); n != 0 {
			t.Errorf("%d stale entries", n)
		}
		span := api.Span{From: time.Now().AddDate(0, 0, -200), To: time.Now().AddDate(0, 0, -190)}
		compareLists := func(tenant string, filter api.ReportFilter) {
			for _, filter.Revert = range []bool{false, true} {
				want := must[api.List[platform.Event]](t)(f.In(tenant).Reported(t.Context(), filter, api.Page{Size: 350, Total: true})).Items
				var got []platform.Event
				for page := (api.Page{Size: 7}); len(got) < 350; {
					list := must[api.List[platform.Event]](t)(f.In(tenant).Reported(t.Context(), filter, page))
					if got, page.Cursor = append(got, list.Items...), list.Cursor; list.Cursor == "" {
						break
					}
				}
				if len(want) == 0 || !slices.EqualFunc(got, want, func(a, b platform.Event) bool { return a.ID == b.ID }) {
					t.Errorf("%+v: the %d indexed events differ from the %d scanned ones", filter, len(got), len(want))
				}
			}
		}
		for _, filter := range []api.ReportFilter{{}, {At: span}, {Created: span}, {Types: []string{"type30"}}, {Types: []string{lifecycle.DeRegistration.String()}}} {
			compareLists("", filter)
		}
		compareLists("acme", api.ReportFilter{})
	})
}

func TestSweepRemovesStaleIndexEntries(t *testing.T) {
	suite.Integration(t)
	synctest.Test(t, func(t *testing.T) {
		f := newAgedFleet(t)
		f.maintain(time.Hour)
		f.disk.DeleteClass(wire.ClassEvent)
		for range 32 {
			f.maintain(2 * time.Hour)
			<-time.After(22 * time.Hour)
		}
		if n := f.staleEntries(); n != 0 {
			t.Errorf("%d stale entries", n)
		}
	})
}
