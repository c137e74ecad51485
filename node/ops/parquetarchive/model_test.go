package parquetarchive

import (
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/internal/domain/retraction"
	"dormouse/internal/testkit/seedtest"
)

// model says what an archive must contain, without files, fingerprints or logs. Each change takes effect in it at once.
type model struct {
	*cluster
	random   *rand.Rand
	owners   map[ids.Object]string
	archived []placed
	// doubtful are the readings that only a killed run may have archived.
	doubtful map[row]bool
	// corrections are those that have been made since the last complete run.
	corrections []correction
	values      int64
	staysPut    bool // no device moves
}

// correction selects the old and the new values of a source and time.
type correction struct {
	selects     func(placed) bool
	mayBeUsedUp bool // an abandoned run may have applied it
}

func (m *model) randomTime() int64 {
	border := series.BucketOf(firstDay.Start()).End() // one day lies in two periods
	return border + []int64{-1, 0, 0, -2 * 86_400_000, 20 * 86_400_000}[m.random.IntN(5)]
}

func (m *model) remove(which func(placed) bool) {
	m.drop(which)
	m.archived = slices.DeleteFunc(m.archived, which)
	maps.DeleteFunc(m.doubtful, func(r row, _ bool) bool { return which(placed{row: r}) })
}

// retractIn is like remove, but leaves the partitions of other tenants alone.
func (m *model) retractIn(tenant string, which func(placed) bool) {
	m.drop(which)
	m.archived = slices.DeleteFunc(m.archived, func(r placed) bool { return r.place == tenant && which(r) })
	if m.staysPut {
		maps.DeleteFunc(m.doubtful, func(r row, _ bool) bool { return which(placed{row: r}) })
	}
}

// correct notes that a tenant has replaced some readings, and logs the marks that select the same rows.
func (m *model) correct(tenant string, source ids.Object, selects func(placed) bool, marks ...retraction.Mark) {
	m.corrections = append(m.corrections, correction{selects: selects})
	m.retract(retraction.Entry{Kind: retraction.Replaced, Tenant: tenant, Source: source, Marks: marks})
}

func (m *model) isCorrected(r placed) bool {
	return slices.ContainsFunc(m.corrections, func(c correction) bool { return c.selects(r) })
}

func isSameMoment(a, b row) bool { return a.Source == b.Source && a.Time == b.Time }

// withCorrections returns the archived rows after the corrected ones have been exchanged. They leave only if the cluster
// still has a corrected value for their source and time. The cluster's values take their place, first in other tenants.
func (m *model) withCorrections() []placed {
	all := slices.Clone(m.archived)
	var done []row
	for _, newer := range m.readings {
		if !m.isCorrected(newer) || slices.ContainsFunc(done, func(r row) bool { return isSameMoment(r, newer.row) }) {
			continue
		}
		done = append(done, newer.row)
		places := slices.DeleteFunc([]string{"a", "b", "c"}, func(place string) bool { return place == newer.place })
		for _, place := range append(places, newer.place) {
			count := len(all)
			all = slices.DeleteFunc(all, func(r placed) bool { return r.place == place && isSameMoment(r.row, newer.row) && m.isCorrected(r) })
			if len(all) == count {
				continue
			}
			for _, r := range m.lackedBy(all) {
				if isSameMoment(r.row, newer.row) {
					all = append(all, placed{place, r.row})
				}
			}
		}
	}
	return all
}

// change makes one random change in the cluster. The sources have IDs of different lengths.
func (m *model) change() {
	source := ids.Object(9 + m.random.IntN(3))
	tenant := m.owners[source]
	ms := m.randomTime()
	isAt := func(r placed) bool { return r.Source == source.String() && r.Time == ms }
	isBefore := func(r placed) bool { return r.Source == source.String() && r.Time < ms }
	store := func(copies int) {
		m.values++
		for i := 0; i < copies && ms >= m.cutoff(tenant, source).Until.UnixMilli(); i++ {
			m.add(tenant, source, ms, m.values)
		}
	}
	switch m.random.IntN(14) {
	case 0: // expiry
		m.drop(func(r placed) bool { return r.Time < ms })
	case 1: // a deletion that does not ask for the archive
		m.drop(isAt)
	case 2: // one that does
		m.retractIn(tenant, isBefore)
		m.retract(retraction.Entry{Kind: retraction.Range, Tenant: tenant, Source: source, To: ms})
	case 3: // an import that replaces
		m.drop(isAt)
		store(1)
		m.correct(tenant, source, isAt, retraction.PrintOf("water.total").MarkAll(ms))
	case 4: // decoding again, which takes back one of two equal readings, or produces the same reading again
		i := slices.IndexFunc(m.readings, isAt)
		if i < 0 {
			return
		}
		old := m.readings[i]
		newer := old.Value
		if m.random.IntN(2) == 0 {
			m.readings = slices.Delete(m.readings, i, i+1)
			store(1)
			newer = series.Int(m.values)
		}
		name := retraction.PrintOf(old.Series)
		selects := func(r placed) bool { return isAt(r) && (r.Value == old.Value || r.Value == newer) }
		m.correct(tenant, source, selects, name.MarkValue(ms, old.Value), name.MarkValue(ms, newer))
	case 5:
		if m.random.IntN(3) == 0 {
			m.remove(isBefore)
			m.erase(tenant, source, ms)
		}
	case 6, 7:
		if to := m.Tenants[m.random.IntN(len(m.Tenants))].ID; to != tenant && !m.staysPut {
			m.move(source, tenant, to)
			m.owners[source] = to
		}
	default:
		store(1 + m.random.IntN(2))
	}
}

func countRows(all []placed) map[row]int {
	counts := map[row]int{}
	for _, r := range all {
		counts[r.row]++
	}
	return counts
}

// adoptPlaces takes the partitions of the readings from an archive whose content has been checked. They are uncertain
// after an abandoned run, but decide which retractions reach the readings.
func (m *model) adoptPlaces(found []placed) {
	want := countRows(m.archived)
	m.archived = slices.DeleteFunc(found, func(r placed) bool { return want[r.row] == 0 })
}

// lackedBy returns the cluster's readings that are not among some rows.
func (m *model) lackedBy(rows []placed) (lacked []placed) {
	have := countRows(rows)
	for _, r := range m.readings {
		have[r.row]--
		if have[r.row] < 0 {
			lacked = append(lacked, r)
		}
	}
	return lacked
}

// complete applies the corrections, and adds the cluster's readings that no partition has yet.
func (m *model) complete() {
	m.archived = m.withCorrections()
	m.archived = append(m.archived, m.lackedBy(m.archived)...)
	m.corrections = slices.DeleteFunc(m.corrections, func(c correction) bool { return c.mayBeUsedUp })
	maps.DeleteFunc(m.doubtful, func(old row, _ bool) bool {
		isReplacement := func(r placed) bool { return isSameMoment(r.row, old) && m.isCorrected(r) }
		return m.staysPut && m.isCorrected(placed{row: old}) && slices.ContainsFunc(m.readings, isReplacement)
	})
	m.corrections = nil
}

// changeAfterAbandonedRun makes two changes, and gives up each row whose fate depends on how far that run has come.
func (m *model) changeAfterAbandonedRun() {
	for i := range m.corrections {
		m.corrections[i].mayBeUsedUp = true
	}
	marked := slices.DeleteFunc(slices.Clone(m.archived), func(r placed) bool { return !m.isCorrected(r) })
	then := countRows(m.withCorrections())
	m.change()
	m.change()
	now := countRows(m.withCorrections())
	for _, old := range marked {
		if then[old.row] != now[old.row] {
			m.doubtful[old.row] = true
			m.archived = slices.DeleteFunc(m.archived, func(r placed) bool { return r.row == old.row })
		}
	}
}

// check compares an archive with the model. The partitions of the readings are certain only if no run was abandoned.
func (m *model) check(t *testing.T, store *memoryStore, comparesPlaces bool) {
	t.Helper()
	found := store.rows(t)
	got := countRows(found)
	want := countRows(m.archived)
	for r := range m.doubtful {
		if want[r] == 0 && got[r] <= 2 {
			delete(got, r)
		}
	}
	if !maps.Equal(got, want) {
		t.Fatalf("the archive has\n%v\nwant\n%v", found, m.archived)
	}
	for _, r := range m.archived {
		if comparesPlaces && !slices.Contains(found, r) {
			t.Fatalf("the archive lacks %v in\n%v", r, found)
		}
	}
}

// Each run is killed before each of its writes in turn, and is then repeated. In half of the histories, the cluster also
// changes between a killed run and the next one.
func TestAgainstAModel(t *testing.T) {
	random := seedtest.Rand(t)
	histories := 24
	if testing.Short() {
		histories = 2
	}
	for history := range histories {
		m := &model{cluster: newCluster("a", "b", "c"), random: random, owners: map[ids.Object]string{9: "a", 10: "a", 11: "b"}, doubtful: map[row]bool{}}
		abandons := history%2 == 1
		m.staysPut = history%4 == 3
		store := newStore()
		for range 6 {
			for range 8 {
				m.change()
			}
			if abandons {
				store.writesLeft = random.IntN(5)
				_, _ = Run(t.Context(), Options{Feed: m, Store: store}) // it may or may not be killed
				for _, r := range m.readings {
					m.doubtful[r.row] = true
				}
				m.changeAfterAbandonedRun()
			}
			m.complete()
			store = m.killAtEachWrite(t, store, !abandons)
			m.adoptPlaces(store.rows(t))
			store.written = nil
			m.downloads = 0
			mustRun(t, m.cluster, store)
			if len(store.written) > 0 || m.downloads > 0 {
				t.Fatalf("without a change, a run downloaded %d days and wrote %q", m.downloads, store.written)
			}
		}
	}
}

// killAtEachWrite returns one of the archives that result from a killed run and a complete one.
func (m *model) killAtEachWrite(t *testing.T, before *memoryStore, comparesPlaces bool) *memoryStore {
	t.Helper()
	var results []*memoryStore
	for writes := 0; ; writes++ {
		store := &memoryStore{objects: maps.Clone(before.objects), writesLeft: writes}
		_, err := Run(t.Context(), Options{Feed: m, Store: store})
		if err != nil && !errors.Is(err, errKilled) {
			t.Fatal(err)
		}
		left := countRows(store.rows(t))
		old := countRows(before.rows(t))
		for _, r := range m.archived {
			isStillOffered := slices.ContainsFunc(m.readings, func(other placed) bool { return other.row == r.row })
			if old[r.row] > 0 && left[r.row] == 0 && !isStillOffered {
				t.Fatalf("after %d writes, the only copy of %v is gone", writes, r)
			}
		}
		store.writesLeft = -1
		mustRun(t, m.cluster, store)
		m.check(t, store, comparesPlaces)
		results = append(results, store)
		if err == nil {
			return results[m.random.IntN(len(results))]
		}
	}
}
