package parquetarchive

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"dormouse/codec/series"
	"dormouse/internal/domain/retraction"
)

func mustRun(t *testing.T, c *cluster, store *memoryStore) Result {
	t.Helper()
	result, err := Run(t.Context(), Options{Feed: c, Store: store})
	if err != nil {
		t.Fatal(err)
	}
	return result
}

func wantRefusal(t *testing.T, c *cluster, store *memoryStore, text string) {
	t.Helper()
	store.written = nil
	_, err := Run(t.Context(), Options{Feed: c, Store: store})
	if err == nil || !strings.Contains(err.Error(), text) || len(store.written) > 0 {
		t.Fatalf("the run wrote %q and returned %v; want %q", store.written, err, text)
	}
}

// wantValues compares the archive with a list such as "a:1 b:2", in which each value follows its partition.
func wantValues(t *testing.T, store *memoryStore, want string) {
	t.Helper()
	var got []string
	for _, r := range store.rows(t) {
		got = append(got, fmt.Sprintf("%s:%s", r.place, r.Value))
	}
	if strings.Join(got, " ") != want {
		t.Fatalf("the archive has %q, want %q", got, want)
	}
}

func TestTheOrderOfValuesWithOneTime(t *testing.T) {
	rows := func(values string) (all []row) {
		for _, digit := range values {
			all = append(all, row{Value: series.Int(int64(digit))})
		}
		return all
	}
	for _, c := range []struct{ kept, elsewhere, offered, want string }{
		{"", "", "121", "121"},
		{"12", "", "1", "12"},
		{"1", "", "121", "121"},
		{"12", "", "13", "123"},
		{"9", "", "19", "19"}, // the correction 9 stays last after decoding again
		{"", "1", "112", "12"},
		{"65", "5", "5657", "657"},
	} {
		if got := mergeMoment(rows(c.kept), rows(c.elsewhere), rows(c.offered)); !slices.Equal(got, rows(c.want)) {
			t.Errorf("%+v: %v", c, got)
		}
	}
}

func TestALateReadingRewritesOnlyItsDay(t *testing.T) {
	c := newCluster("a")
	store := newStore()
	for d := range day(3) {
		c.add("a", 1, (firstDay + d).Start(), int64(d))
	}
	mustRun(t, c, store)
	c.readings = c.readings[1:]
	c.add("a", 1, firstDay.End()-1, 7)
	store.written = nil
	c.downloads = 0
	result := mustRun(t, c, store)
	wantValues(t, store, "a:0 a:7 a:1 a:2")
	want := []string{stateName, "tenant=a/day=2024-10-04/readings.parquet", stateName}
	if !slices.Equal(store.written, want) || c.downloads != 1 || !reflect.DeepEqual(result, Result{Written: 1, Added: 1}) {
		t.Errorf("%+v: %d downloads, and the writes %q", result, c.downloads, store.written)
	}
}

func TestAMoveDuringARunDuplicatesNothing(t *testing.T) {
	c := newCluster("a", "b")
	store := newStore()
	c.add("a", 1, firstDay.Start(), 1)
	mustRun(t, c, store)
	c.add("b", 2, firstDay.Start(), 2)
	c.beforeDownload = func() { c.move(1, "a", "b") }
	mustRun(t, c, store)
	wantValues(t, store, "a:1 b:2")
}

func TestTenantsWithOneIDStayApart(t *testing.T) {
	c := newCluster("a")
	store := newStore()
	c.add("a", 1, firstDay.Start(), 1)
	mustRun(t, c, store)
	everything := retraction.Entry{Kind: retraction.Range, Tenant: "a", To: series.MaxTime}
	c.replaceTenant("a")
	c.retract(everything) // by a tenant that the archive never sees
	c.replaceTenant("a")
	c.add("a", 1, firstDay.Start(), 1)
	mustRun(t, c, store)
	wantValues(t, store, "a.2:1 a:1")

	c.erase("a", 1, today.Start())
	c.retract(everything)
	mustRun(t, c, store)
	wantValues(t, store, "a:1")
}

func TestAnotherTenantWithTheSameDeviceNameRemovesNothing(t *testing.T) {
	c := newCluster("a", "b")
	store := newStore()
	c.add("a", 1, firstDay.Start(), 1)
	c.add("a", 2, firstDay.Start(), 2)
	mustRun(t, c, store)
	c.move(2, "a", "b")
	c.readings = nil
	c.erase("b", 1, today.Start())
	c.retract(retraction.Entry{Kind: retraction.Range, Tenant: "b", To: series.MaxTime})
	mustRun(t, c, store)
	wantValues(t, store, "a:1 a:2")
}

func TestOnlyAnErasureReachesAFormerTenant(t *testing.T) {
	c := newCluster("a", "b")
	store := newStore()
	ms := firstDay.Start()
	c.add("a", 1, ms, 1)
	mustRun(t, c, store)
	c.move(1, "a", "b")
	for _, e := range []retraction.Entry{
		retraction.Everything(1),
		retraction.Everything(0),
		{Kind: retraction.Readings, Source: 1, Marks: []retraction.Mark{retraction.PrintOf("water.total").MarkAll(ms)}},
	} {
		c.add("b", 1, ms, 2)
		mustRun(t, c, store)
		wantValues(t, store, "a:1 b:2")
		c.readings = nil
		e.Tenant = "b"
		c.retract(e)
		mustRun(t, c, store)
		wantValues(t, store, "a:1")
	}
	c.erase("b", 1, today.Start())
	mustRun(t, c, store)
	wantValues(t, store, "")
}

func TestDeletingOneOfTwoValuesLeavesAFormerTenantsRow(t *testing.T) {
	c := newCluster("a", "b")
	store := newStore()
	ms := firstDay.Start()
	c.add("a", 1, ms, 5)
	mustRun(t, c, store)
	c.move(1, "a", "b")
	c.add("b", 1, ms, 6)
	mustRun(t, c, store)
	c.readings = c.readings[1:]
	mark := retraction.PrintOf("water.total").MarkValue(ms, series.Int(5))
	c.retract(retraction.Entry{Kind: retraction.Readings, Tenant: "b", Source: 1, Marks: []retraction.Mark{mark}})
	mustRun(t, c, store)
	wantValues(t, store, "a:5 b:6")
}

func TestOtherClustersAndRestoredCopies(t *testing.T) {
	c := newCluster("a")
	store := newStore()
	mustRun(t, c, store)
	c.retract(retraction.Entry{Kind: retraction.Range, Tenant: "a", To: series.MaxTime}) // it must not be applied again
	c.add("a", 1, firstDay.Start(), 1)
	restored := c.backup()
	c.add("a", 2, firstDay.Start(), 2)
	c.erase("a", 1, today.Start())
	mustRun(t, c, store)

	other := newCluster("a")
	other.ID = "two"
	wantRefusal(t, other, store, "use another destination")
	restored.Now = c.tick()
	restored.Restored = restored.Now
	restored.add("a", 3, firstDay.Start(), 3)
	wantRefusal(t, restored, store, "--take-over")
	result, err := Run(t.Context(), Options{Feed: restored, Store: store, TakesOver: true})
	if err != nil || len(result.MissingErasures) != 1 {
		t.Fatalf("%+v, %v", result, err)
	}
	wantValues(t, store, "a:2 a:3")
	mustRun(t, restored, store)
	wantRefusal(t, c, store, "--take-over")
}

func TestADamagedFileIsKeptAndHoldsUpNoOtherDay(t *testing.T) {
	c := newCluster("a")
	store := newStore()
	c.add("a", 1, firstDay.Start(), 1)
	c.add("a", 2, firstDay.Start(), 2)
	mustRun(t, c, store)
	name := (&partition{Name: "a"}).file(firstDay)
	intact := store.objects[name]
	store.objects[name] = intact[:len(intact)/2]
	c.readings = nil
	c.retract(retraction.Entry{Kind: retraction.Range, Tenant: "a", Source: 1, To: series.MaxTime})
	c.add("a", 1, firstDay.End(), 3)
	result, err := Run(t.Context(), Options{Feed: c, Store: store})
	if err == nil || !strings.Contains(err.Error(), name) || result.Written != 1 || !bytes.Equal(store.objects[name], intact[:len(intact)/2]) {
		t.Fatalf("%+v, %v", result, err)
	}
	store.objects[name] = intact
	c.readings = nil
	mustRun(t, c, store)
	wantValues(t, store, "a:2 a:3")
}

func TestLostFiles(t *testing.T) {
	c := newCluster("a")
	store := newStore()
	c.add("a", 1, firstDay.Start(), 1)
	mustRun(t, c, store)
	delete(store.objects, (&partition{Name: "a"}).file(firstDay))
	mustRun(t, c, store)
	wantValues(t, store, "a:1")
	store.objects[stateName] = []byte(`{"version":1`)
	wantRefusal(t, c, store, "damaged")
	delete(store.objects, stateName)
	wantRefusal(t, c, store, "other files")
}

func TestAnExpectedArchiveIsNotCreated(t *testing.T) {
	c := newCluster("a")
	store := newStore()
	o := Options{Feed: c, Store: store, Missing: errors.New("not mounted")}
	_, err := Run(t.Context(), o)
	if !errors.Is(err, o.Missing) || len(store.written) > 0 {
		t.Fatalf("the run wrote %q and returned %v", store.written, err)
	}
	mustRun(t, c, store)
	_, err = Run(t.Context(), o)
	if err != nil {
		t.Fatalf("with an archive: %v", err)
	}
}

func TestARemovedTenantIsErasedOnRequest(t *testing.T) {
	c := newCluster("a")
	store := newStore()
	c.add("a", 1, firstDay.Start(), 1)
	mustRun(t, c, store)
	for value := range int64(2) {
		c.replaceTenant("a")
		c.add("a", 1, firstDay.Start(), value+2)
		mustRun(t, c, store)
	}
	erase := func(partition string, answer error) (asked RemovedTenant, err error) {
		confirm := func(t RemovedTenant) error { asked = t; return answer }
		_, err = Run(t.Context(), Options{Feed: c, Store: store, Erase: TenantErasure{partition, confirm}})
		return asked, err
	}
	for _, name := range []string{"a.3", "b"} { // the first is still a tenant
		if _, err := erase(name, nil); err == nil || !strings.Contains(err.Error(), "are: a, a.2") {
			t.Errorf("erasing %s: %v", name, err)
		}
	}
	if _, err := erase("a.2", errKilled); !errors.Is(err, errKilled) {
		t.Errorf("without consent: %v", err)
	}
	mustRun(t, c, store)
	wantValues(t, store, "a.2:2 a.3:3 a:1")

	asked, err := erase("a.2", nil)
	if err != nil || asked.Days != 1 || asked.First != firstDay {
		t.Errorf("the question is about %+v: %v", asked, err)
	}
	wantValues(t, store, "a.3:3 a:1")
}
