package parquetarchive

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/domain/retraction"
	"dormouse/internal/testkit/seedtest"
	"dormouse/node/api"
)

// takeOver starts a backup of the original cluster, and lets it take the archive over.
func takeOver(t *testing.T, backup, original *cluster, store *memoryStore) Result {
	t.Helper()
	backup.Now = original.tick()
	backup.Restored = backup.Now
	result, err := Run(t.Context(), Options{Feed: backup, Store: store, TakesOver: true})
	if err != nil {
		t.Fatal(err)
	}
	return result
}

func TestARestoreBringsBackNeitherReplacedNorDeletedReadings(t *testing.T) {
	c := newCluster("a")
	store := newStore()
	ms := firstDay.Start()
	replace := func(c *cluster, value int64) {
		c.drop(func(r placed) bool { return r.Source == "1" })
		c.add("a", 1, ms, value)
		c.retract(retraction.Entry{Kind: retraction.Replaced, Tenant: "a", Source: 1, Marks: []retraction.Mark{retraction.PrintOf("water.total").MarkAll(ms)}})
	}
	remove := func(c *cluster, source ids.Object) {
		c.drop(func(r placed) bool { return r.Source == source.String() })
		e := retraction.Everything(source)
		e.Tenant = "a"
		c.retract(e)
	}
	c.add("a", 1, ms, 9999)
	c.add("a", 2, ms, 2)
	mustRun(t, c, store)
	remove(c, 3) // the backup contains this deletion
	restored := c.backup()
	replace(c, 10)
	remove(c, 2)
	mustRun(t, c, store)
	if result := takeOver(t, restored, c, store); result.Withheld != 2 {
		t.Errorf("%+v, want 2 withheld readings", result)
	}
	wantValues(t, store, "a:10")

	restored.add("a", 3, ms, 3)
	mustRun(t, restored, store)
	wantValues(t, store, "a:10 a:3")

	replace(restored, 11)
	remove(restored, 2)
	restored.add("a", 2, ms, 22)
	mustRun(t, restored, store)
	wantValues(t, store, "a:11 a:22 a:3")
}

// The archive is up to date at the backup and at the failure, so the restored cluster has nothing to add to it.
func TestATakeOverAgainstAModel(t *testing.T) {
	random := seedtest.Rand(t)
	for range 24 {
		m := &model{cluster: newCluster("a", "b"), random: random, owners: map[ids.Object]string{9: "a", 10: "a", 11: "b"}, staysPut: true}
		store := newStore()
		live := func() {
			for range 16 {
				m.change()
				m.complete()
				mustRun(t, m.cluster, store)
			}
		}
		live()
		restored := m.backup()
		live()
		takeOver(t, restored, m.cluster, store)
		m.check(t, store, true)

		// A new reading makes each day due again.
		m.cluster = restored
		days := map[day]bool{}
		for _, r := range m.readings {
			days[retraction.DayOf(r.Time)] = true
		}
		for _, d := range slices.Sorted(maps.Keys(days)) {
			m.archived = append(m.archived, m.add("a", 12, d.Start(), 1), m.add("b", 13, d.Start(), 1))
		}
		mustRun(t, restored, store)
		m.check(t, store, true)
	}
}

func TestATakeOverKnowsWhatRemovedTenantsHadErasedOrDeleted(t *testing.T) {
	c := newCluster("erasing", "deleted")
	store := newStore()
	c.Now += 2 * retraction.Lifetime.Milliseconds() // the tenants are older than any retraction, and than their readings
	c.add("erasing", 1, c.tick(), 1)
	c.add("deleted", 2, c.tick(), 2)
	mustRun(t, c, store)
	restored := c.backup()

	until := c.tick()
	c.retract(retraction.Entry{Kind: retraction.Range, Tenant: "erasing", Source: 1, To: until})
	c.retract(retraction.Entry{Kind: retraction.Erased, Tenant: "erasing", Source: 1, To: until, Endpoint: "meter"})
	whole := retraction.WholeTenant("deleted", c.Tenants[1].Created)
	whole.Sequence = c.tick() * 1000
	c.log = append(c.log, whole)
	for _, id := range []string{"erasing", "deleted"} {
		c.retract(retraction.Entry{Kind: retraction.TenantEnd, Tenant: id})
	}
	c.Tenants = nil
	c.readings = nil
	mustRun(t, c, store)

	result := takeOver(t, restored, c, store)
	lost := result.MissingErasures
	if len(lost) != 1 || lost[0].Tenant != "erasing" || lost[0].Endpoint != "meter" || lost[0].Until.UnixMilli() != until {
		t.Errorf("the missing erasures are %+v", lost)
	}
	if len(result.Returned) != 1 || result.Returned[0].Tenant != "deleted" || !result.Returned[0].IsWhole {
		t.Errorf("%+v has returned", result.Returned)
	}
	wantValues(t, store, "")
}

func TestATakeOverRepeatsTheMisdatedRangesOfAnErasure(t *testing.T) {
	c := newCluster("acme")
	store := newStore()
	c.add("acme", 1, c.tick(), 1)
	mustRun(t, c, store)
	restored := c.backup()

	until := time.UnixMilli(c.tick()).UTC()
	ahead := api.MisdatedRange{From: until, To: until.Add(time.Hour), Until: until}
	c.retract(retraction.Entry{Kind: retraction.Range, Tenant: "acme", Source: 1, From: ahead.From.UnixMilli(), To: ahead.To.UnixMilli()})
	*c.cutoff("acme", 1) = api.Erasure{Tenant: "acme", Endpoint: "meter", Source: "1", Until: until, ErasedAt: until, Misdated: []api.MisdatedRange{ahead}}
	mustRun(t, c, store)

	result := takeOver(t, restored, c, store)
	lost := result.MissingErasures
	if len(lost) != 1 || len(lost[0].Misdated) != 1 || !lost[0].Misdated[0].To.Equal(ahead.To) || len(result.Returned) != 0 {
		t.Errorf("the missing erasures are %+v, and %+v has returned", lost, result.Returned)
	}
}

func TestATakeOverRepeatsNoCutoffThatSparedItsDevice(t *testing.T) {
	c := newCluster("a", "b")
	store := newStore()
	const spared, erased, partly, returned = 1, 2, 3, 4
	for source := range ids.Object(returned) {
		c.add("a", source+1, firstDay.Start(), 1)
	}
	mustRun(t, c, store)
	restored := c.backup()

	early, late := firstDay.Start()+1, today.Start()
	c.erase("a", partly, early)
	for source := range ids.Object(returned) {
		c.move(source+1, "a", "b")
	}
	c.move(returned, "b", "a")
	c.erase("a", spared, late)
	c.erase("b", erased, late)
	c.erase("a", partly, late)
	c.erase("b", returned, late)
	mustRun(t, c, store)

	result := takeOver(t, restored, c, store)
	text, err := store.Get(t.Context(), ErasuresName, 0, 0)
	var file api.ErasureList
	if err = errors.Join(err, json.Unmarshal(text, &file)); err != nil {
		t.Fatal(err)
	}
	want := func(what string, list []api.Erasure, wanted map[string]int64) {
		got := map[string]int64{}
		for _, e := range list {
			if e.Tenant == "a" {
				got[e.Source] = e.Until.UnixMilli()
			}
		}
		if !maps.Equal(got, wanted) {
			t.Errorf("%s: %v, want %v", what, got, wanted)
		}
	}
	want("missing", result.MissingErasures, map[string]int64{"2": late, "3": early})
	want("in the file", file.Erasures, map[string]int64{"2": late, "3": early})
	want("doubtful", result.DoubtfulErasures, map[string]int64{"1": late, "3": late, "4": late})
}
