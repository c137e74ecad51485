package parquetarchive

import (
	"maps"
	"testing"

	"dormouse/codec/series"
	"dormouse/internal/domain/retraction"
)

var total = retraction.PrintOf("water.total")

func markOf(ms, value int64) retraction.Mark { return total.MarkValue(ms, series.Int(value)) }

// mark logs an entry for the source 1.
func (c *cluster) mark(kind retraction.Kind, tenant string, marks ...retraction.Mark) {
	c.retract(retraction.Entry{Kind: kind, Tenant: tenant, Source: 1, Marks: marks})
}

// archivedCluster returns a cluster whose tenant a had the value 5 at a time, which only the archive still has.
func archivedCluster(t *testing.T, ms int64) (*cluster, *memoryStore) {
	c := newCluster("a", "b", "c")
	store := newStore()
	c.add("a", 1, ms, 5)
	mustRun(t, c, store)
	c.readings = nil
	return c, store
}

func TestACorrectionReplacesTheRowWhereItLies(t *testing.T) {
	ms := firstDay.Start()
	for _, marks := range [][]retraction.Mark{{total.MarkAll(ms)}, {markOf(ms, 5), markOf(ms, 10)}} {
		for _, owner := range []string{"a", "b", "c"} { // at the time of the run
			c, store := archivedCluster(t, ms)
			c.move(1, "a", "b")
			c.add("b", 1, ms, 10)
			c.readings[0].DeviceName = "the name in tenant b"
			c.mark(retraction.Replaced, "b", marks...)
			if owner != "b" {
				c.move(1, "b", owner)
			}
			mustRun(t, c, store)
			wantValues(t, store, "a:10")
			if got := store.rows(t)[0].DeviceName; got != "" && owner != "a" {
				t.Errorf("the former tenant's row is named %q", got)
			}
		}
	}
}

func TestACorrectionLeavesTheRowOfAnotherTenantsEarlierDevice(t *testing.T) {
	ms := firstDay.Start()
	c, store := archivedCluster(t, ms)
	c.add("b", 1, ms, 10)
	c.mark(retraction.Replaced, "b", total.MarkAll(ms))
	c.move(1, "b", "a")
	c.move(1, "a", "b")
	mustRun(t, c, store)
	wantValues(t, store, "a:5 b:10")

	// A correction between two moves out of a tenant applies to its rows.
	c.readings = nil
	c.add("b", 1, ms, 11)
	c.mark(retraction.Replaced, "b", total.MarkAll(ms))
	c.move(1, "b", "a")
	c.move(1, "a", "b")
	mustRun(t, c, store)
	wantValues(t, store, "a:11")
}

func TestACorrectionWithoutItsReplacementRemovesNothing(t *testing.T) {
	ms := firstDay.Start()
	c, store := archivedCluster(t, ms)
	c.mark(retraction.Replaced, "a", total.MarkAll(ms))
	c.mark(retraction.Redated, "a", markOf(ms, 5), markOf(ms+1, 5))
	mustRun(t, c, store)
	wantValues(t, store, "a:5")

	// Neither another value nor another series is the replacement.
	c.add("a", 1, ms, 6)
	c.readings[0].Series = "water.battery"
	c.add("a", 1, ms, 50)
	c.add("a", 1, ms+1, 51)
	c.mark(retraction.Replaced, "a", markOf(ms, 5), markOf(ms, 6), retraction.PrintOf("water.battery").MarkAll(ms))
	c.mark(retraction.Redated, "a", markOf(ms, 5), markOf(ms+1, 5))
	mustRun(t, c, store)
	wantValues(t, store, "a:5 a:6 a:50 a:51")
}

func TestACorrectionDuringARunIsCompletedByTheNext(t *testing.T) {
	ms := firstDay.Start()
	c, store := archivedCluster(t, ms)
	c.add("a", 2, ms, 2)
	c.beforeDownload = func() {
		c.add("a", 1, ms, 6)
		c.mark(retraction.Replaced, "a", markOf(ms, 5), markOf(ms, 6))
		c.beforeDownload = nil
	}
	mustRun(t, c, store)
	wantValues(t, store, "a:5 a:6 a:2")
	mustRun(t, c, store)
	wantValues(t, store, "a:6 a:2")
}

func TestACorrectionLeavesOneValueInAllPartitions(t *testing.T) {
	ms := firstDay.Start()
	c, store := archivedCluster(t, ms)
	c.move(1, "a", "b")
	c.add("b", 1, ms, 6)
	mustRun(t, c, store)
	c.readings = nil
	c.add("b", 1, ms, 7)
	c.mark(retraction.Replaced, "b", total.MarkAll(ms))
	mustRun(t, c, store)
	wantValues(t, store, "a:7")
}

func TestARedatedReadingIsArchivedOnce(t *testing.T) {
	ms := firstDay.Start()
	earlier, later := ms-1, firstDay.End()
	for _, times := range [][]int64{{ms, ms + 1}, {ms, earlier}, {ms, later}, {ms, later, earlier}, {ms, later, ms}} {
		c, before := archivedCluster(t, ms)
		want := c.add("a", 1, times[len(times)-1], 5)
		for i := range times[1:] {
			c.mark(retraction.Redated, "a", markOf(times[i], 5), markOf(times[i+1], 5))
		}
		for writes, isKilled := 0, true; isKilled; writes++ {
			store := &memoryStore{objects: maps.Clone(before.objects), writesLeft: writes}
			_, err := Run(t.Context(), Options{Feed: c, Store: store})
			isKilled = err != nil
			if len(store.rows(t)) == 0 {
				t.Fatalf("%v: after %d writes, the archive is empty", times, writes)
			}
			store.writesLeft = -1
			mustRun(t, c, store)
			if got := store.rows(t); len(got) != 1 || got[0] != want {
				t.Fatalf("%v: after %d writes and another run, the archive has %v", times, writes, got)
			}
		}
	}
}

func TestEqualReadingsAreRedatedByTheirInterval(t *testing.T) {
	ms := firstDay.Start()
	c, store := archivedCluster(t, ms)
	c.add("a", 1, ms+1, 5)
	mustRun(t, c, store)
	c.readings = nil
	first, second := c.add("a", 1, ms-1, 5), c.add("a", 1, ms, 5)
	c.mark(retraction.Redated, "a", markOf(ms, 5), markOf(ms-1, 5), markOf(ms+1, 5), markOf(ms, 5))
	mustRun(t, c, store)
	if got := store.rows(t); len(got) != 2 || got[0] != first || got[1] != second {
		t.Errorf("the archive has %v", got)
	}
}
