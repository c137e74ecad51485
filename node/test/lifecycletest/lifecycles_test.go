package lifecycletest

import (
	"maps"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/wire"
	"dormouse/internal/domain/records"
	"dormouse/internal/testkit/suite"
	"dormouse/node/ops/clock"
)

const (
	// populateVariable names the directory that a child process must populate. A real node needs a process of its own,
	// because the pools of a process must not pass its objects to a node on a simulated clock.
	populateVariable = "LIFECYCLETEST_POPULATE"

	dataFolder, partiesFile = "data", "parties.json"
)

func TestLifeCycles(t *testing.T) {
	suite.Integration(t)
	dir := os.Getenv(populateVariable)
	if dir != "" {
		populate(t, dir)
		return
	}
	// The command line watches signals, and the first such call must not happen on a simulated clock.
	_, stop := signal.NotifyContext(t.Context(), syscall.SIGUSR2)
	defer stop()
	w := newWorld(t)
	t.Run("fixtures", w.checkFixtures)
	for cycle := range records.LifeCycles {
		t.Run(cycle.String(), func(t *testing.T) { w.testLifeCycle(t, cycle) })
	}
}

// storedRows returns the rows whose records are in the store.
func storedRows() []*records.Row {
	return slices.Collect(records.Declared.Where(func(r *records.Row) bool { return r.Class != records.Outside }))
}

// checkFixtures checks that the fixtures and the table describe the same records.
func (w *world) checkFixtures(t *testing.T) {
	for _, r := range w.populated.where(func(r record) bool { return r.row == nil }) {
		t.Errorf("No row declares this record, so add one in internal/domain/records: %v", r)
	}
	for _, row := range storedRows() {
		stored := w.populated.ofRow(row.Name)
		if len(stored) == 0 {
			t.Errorf("No fixture writes the row %q. Call addFixture in a new file node/test/lifecycletest/fixture_NAME_test.go.", row.Name)
			continue
		}
		if row.On[records.Delete].Fate == records.Unrelated || row.Class == wire.ClassJournal { // it has only the beginnings of keys
			continue
		}
		for _, p := range w.all() {
			if !slices.ContainsFunc(stored, w.populated.mentionOf(slices.Concat(p.Devices, p.Objects))) {
				t.Errorf("The row %q has no record of a device of the %s. Write it in the function party of a fixture.", row.Name, p.Name)
			}
		}
	}
	for _, name := range namedRows() {
		if !slices.ContainsFunc(storedRows(), func(r *records.Row) bool { return r.Name == name }) {
			t.Errorf("The test names the row %q, which the table does not have.", name)
		}
	}
}

// namedRows returns the rows that the test mentions by name.
func namedRows() (names []string) {
	for c := range expectations {
		names = append(names, c.row)
	}
	for c := range expiries {
		names = append(names, c.row)
	}
	return names
}

func (w *world) testLifeCycle(t *testing.T, cycle records.LifeCycle) {
	l, isKnown := lifeCycles[cycle]
	if !isKnown {
		t.Fatalf("Add the life cycle %v to the map lifeCycles, and say there how a user brings it about.", cycle)
	}
	start := w.state.resuming(campaignsService).stalling(l.stalls...)
	declared := outcome{world: w, cycle: cycle, start: w.populated, idle: w.populated, isConcerned: l.concerns(w)}
	if l.prepare != nil {
		start = w.simulate(t, records.Declared, start.copy(t), l.prepare)
		declared.start = readSnapshot(t, start.data)
	}
	if l.offline == nil {
		declared.idle = readSnapshot(t, w.simulate(t, records.Declared, start.copy(t), func(*simulation) {}).data)
	} else {
		declared.start = w.beforeBackup
	}
	run := func(t *testing.T, table records.Table, perform func(*simulation)) (*outcome, state) {
		var end state
		if l.offline != nil {
			end = l.offline(t, w, table, start)
		} else {
			end = w.simulate(t, table, start.copy(t), perform)
		}
		o := declared
		o.after = readSnapshot(t, end.data)
		return &o, end
	}
	isCorrect := t.Run("declared", func(t *testing.T) {
		o, end := run(t, records.Declared, l.perform)
		faults := o.judge()
		for _, row := range slices.Sorted(maps.Keys(faults)) {
			t.Error(faults[row])
		}
		if l.checkLeaks != nil {
			l.checkLeaks(t, o, start.copy(t), end.copy(t))
		}
		o.checkArchive(t, end.copy(t))
		o.checkExpiry(t, end)
	})
	if !isCorrect {
		return // a failure with a disabled row would prove nothing
	}
	for _, rows := range disablingGroups(cycle) {
		t.Run("without "+rows[0], func(t *testing.T) {
			table, _ := records.Declared.Without(rows[0], cycle)
			if table.Check() != nil {
				return // no node starts with such a table
			}
			var refusals []string
			o, _ := run(t, table, func(s *simulation) {
				s.refusals = &refusals
				l.perform(s)
			})
			faults := o.judge()
			if len(refusals)+len(faults) == 0 {
				t.Errorf("The test passes although %v does nothing with the rows %q. Let a fixture write a record that the action "+
					"must change, or strengthen the call of expect. If background work hides the omission, stall its service in the map lifeCycles.", cycle, rows)
			}
		})
	}
}

// disablingGroups returns the names of the rows whose actions can be disabled in a life cycle. Rows that share a hook are
// disabled together.
func disablingGroups(cycle records.LifeCycle) (groups [][]string) {
	byHook := map[string]int{}
	for _, row := range storedRows() {
		_, canBeDisabled := records.Declared.Without(row.Name, cycle)
		if !canBeDisabled {
			continue
		}
		hook := row.On[cycle].Hook
		at, isShared := byHook[hook]
		if isShared && hook != "" {
			groups[at] = append(groups[at], row.Name)
			continue
		}
		byHook[hook] = len(groups)
		groups = append(groups, []string{row.Name})
	}
	return groups
}

// expiryAge is longer than any period for which a hint is kept.
const expiryAge = 401 * day

// expiryRuns says how long the node runs on each of the following days, for as long as records are left. Some sweeps
// begin only after an hour, which is costly to simulate.
var expiryRuns = []time.Duration{6 * time.Minute, 6 * time.Minute, 62 * time.Minute, 62 * time.Minute}

// checkExpiry advances the clock until the records with the fate Expire are gone.
func (o *outcome) checkExpiry(t *testing.T, end state) {
	before := o.idle.byAddress()
	isDue := func(r record) bool {
		_, isOld := before[r.address]
		return isOld && o.isConcerned(r) && (r.row.On[o.cycle].Fate == records.Expire || expiries[cell{o.cycle, r.row.Name}])
	}
	left := o.after.where(func(r record) bool { return r.row != nil && isDue(r) })
	end.time = end.time.Add(expiryAge)
	end.stalled = nil
	for _, duration := range expiryRuns {
		if len(left) == 0 {
			return
		}
		end = o.simulate(t, records.Declared, end, func(s *simulation) {
			s.post(clock.ConfirmPath, `{"time":%q}`, time.Now().UTC().Format(time.DateOnly))
			synctest.Sleep(duration)
		})
		end.time = end.time.Add(day)
		now := readSnapshot(t, end.data).byAddress()
		left = left.where(func(r record) bool { return now[r.address] == r })
	}
	for row, stale := range groupByRow(left) {
		t.Errorf("The records of the row %q must expire after %v, but %d records are left after more than a year, such as %v", row, o.cycle, len(stale), stale[0])
	}
}
