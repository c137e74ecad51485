package searchindex

import (
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/checkin"
	"dormouse/internal/domain/search"
	"dormouse/internal/testkit/storetest"
)

// watchedShard is the first of very many shards, so its statuses count as fresh for the longest time.
type watchedShard struct {
	storetest.Store
	roster    *Roster
	t         *testing.T
	scans     int    // of the contact records
	afterScan func() // runs once, before the result of the next scan is installed
}

func (w *watchedShard) Scan(s ids.Shard, c wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	err := w.Store.Scan(s, c, from, to, reverse, f)
	if c == wire.ClassContact {
		w.scans++
		if w.afterScan != nil {
			w.afterScan()
			w.afterScan = nil
		}
	}
	return err
}

func watchShard(t *testing.T) *watchedShard {
	w := &watchedShard{t: t}
	pace := func(ids.Endpoint, *endpoint.Contact, string, int64, time.Time) (_ checkin.View, none checkin.Outlook) {
		return checkin.View{State: checkin.Asleep}, none
	}
	w.roster = New(Options{State: w, Shards: 1024, Pace: pace})
	for id := range ids.Endpoint(1000) {
		w.Put(0, wire.ClassRegistration, wire.EndpointKey(id+1), (&endpoint.Registration{Name: "meter"}).Append(nil))
		w.Put(0, wire.ClassContact, wire.EndpointKey(id+1), new(endpoint.Contact).Append(nil))
	}
	w.expect(0, 1)
	return w
}

// queue commits a contact record with one waiting operation, together with the given write.
func (w *watchedShard) queue(id ids.Endpoint, write func(*wire.Batch, ids.Endpoint)) {
	var b wire.Batch
	b.Put(wire.ClassContact, wire.EndpointKey(id), (&endpoint.Contact{Active: 1}).Append(nil))
	write(&b, id)
	w.Apply(0, &b)
	w.roster.Wrote([]wire.ShardBatch{{Batch: &b}})
}

func putOperation(b *wire.Batch, id ids.Endpoint) {
	b.Put(wire.ClassActive, wire.DeviceOperationKey(id, 1), nil)
}

// expect checks the operations that a query finds, and the number of scans once the background work has ended.
func (w *watchedShard) expect(operations int64, scans int) {
	w.t.Helper()
	table, err := w.roster.Seen(w.t.Context(), 0, 0)
	w.expectOf(table, err, operations, scans)
}

func (w *watchedShard) expectOf(table *Table, err error, operations int64, scans int) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
	synctest.Wait()
	var found int64
	for e := range table.All() {
		found += e.Waiting()
	}
	if found != operations || w.scans != scans {
		w.t.Errorf("the table has %d operations after %d scans, want %d after %d", found, w.scans, operations, scans)
	}
}

func TestChangedQueuesAndAlarmsNeedNoScan(t *testing.T) {
	deleteAll := func(b *wire.Batch, class wire.Class, prefix []byte) {
		b.DeleteRange(class, prefix, wire.PrefixEnd(prefix))
	}
	alarmsOf := func(id ids.Endpoint) []byte { return id.Append([]byte{0, 1}) }
	for name, c := range map[string]struct {
		write func(*wire.Batch, ids.Endpoint)
		shown int64
	}{
		"an operation":    {putOperation, 1},
		"a whole queue":   {func(b *wire.Batch, id ids.Endpoint) { deleteAll(b, wire.ClassActive, wire.EndpointKey(id)) }, 1},
		"an alarm":        {func(b *wire.Batch, id ids.Endpoint) { b.Put(wire.ClassAlarm, append(alarmsOf(id), 'x'), nil) }, 1},
		"all its alarms":  {func(b *wire.Batch, id ids.Endpoint) { deleteAll(b, wire.ClassAlarm, alarmsOf(id)) }, 1},
		"a plain contact": {func(*wire.Batch, ids.Endpoint) {}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := watchShard(t)
				w.queue(7, c.write)
				w.expect(c.shown, 1)
			})
		})
	}
}

func TestScanDoesNotUndoAChangeThatItHasMissed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := watchShard(t)
		w.afterScan = func() {
			w.queue(7, putOperation)
			_, err := w.roster.Table(t.Context(), 0)
			if err != nil {
				t.Error(err)
			}
		}
		<-time.After(Every)
		w.expect(0, 2)
		w.expect(1, 2)
	})
}

func TestTooManyChangesBringTheScanForward(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := watchShard(t)
		for id := range ids.Endpoint(2 * minStatusChanges) {
			w.queue(id+1, putOperation)
		}
		w.expect(0, 1)
		<-time.After(Every / missedSpeedup)
		w.expect(0, 2)
		w.queue(999, putOperation)
		<-time.After(Every / 2)
		w.expect(2*minStatusChanges+1, 2)
	})
}

func TestASearchForCurrentQueuesScansOnlyAfterMissedChanges(t *testing.T) {
	for name, c := range map[string]struct {
		filter         string
		changes, scans int
	}{
		"few changes":    {"waiting:>0", 3, 1},
		"many changes":   {"waiting:>0", 2 * minStatusChanges, 2},
		"another status": {"waiting:>0 state:asleep", 3, 2},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := watchShard(t)
				for id := range ids.Endpoint(c.changes) {
					w.queue(id+1, putOperation)
				}
				<-time.After(time.Second)
				s, err := search.Parse(c.filter)
				if err != nil {
					t.Fatal(err)
				}
				table, err := w.roster.SeenSince(t.Context(), 0, 0, s.Needs(), time.Now())
				w.expectOf(table, err, int64(c.changes), c.scans)
			})
		})
	}
}
