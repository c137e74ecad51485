package telemetry

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"hash/maphash"
	"slices"
	"sync"
	"sync/atomic"
	"time"
	"unique"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

const (
	// maxAlarmTableIdle is the time after which an unused table of open alarms is dropped.
	maxAlarmTableIdle = 10 * time.Minute
	// manyOpenAlarms is the number of a tenant's open alarms in all shards from which its tables take too long to be built
	// while a user waits.
	manyOpenAlarms = 100_000
	// alarmsPerSeek is the number of alarms that a scan reads in the time that it takes to look up one source.
	alarmsPerSeek = 4
	// The key of an open alarm consists of the tenant's number, the source's ID and the alarm's type.
	alarmSourceOffset, alarmTypeOffset = 2, 10
)

var alarmTextSeed = maphash.MakeSeed()

// alarmRow is what the lists and the summary need to know about an open alarm before they read it.
type alarmRow struct {
	source     ids.Object
	time       int64
	idTime     int64
	firstTime  int64
	textHash   uint64 // of the text as a summary shows it
	alarmType  unique.Handle[string]
	idSequence uint16
	severity   series.Severity
	status     series.Status
}

func newAlarmRow(a *series.Alarm) alarmRow {
	return alarmRow{
		source: a.First.Device, time: a.Time, idTime: a.First.Time, idSequence: a.First.N, firstTime: a.FirstOccurrence().UnixMilli(),
		textHash: maphash.String(alarmTextSeed, truncateGroupText(a.Text)), alarmType: unique.Make(a.Type), severity: a.Severity, status: a.Status,
	}
}

// position returns the same list position as alarmPosition.
func (r *alarmRow) position() position {
	return position{series.Key{Device: r.source, Time: r.time, N: r.idSequence}, tieOf(series.Key{Time: r.idTime})}
}

// alarmIndex has the tables of one shard's open alarms, for the tenants that have recently asked for them.
type alarmIndex struct {
	followed  atomic.Bool  // there are tables
	writes    atomic.Int64 // the number of writes to open alarms that have been noted
	reopening atomic.Int64 // the number of running changes that may reopen a cleared alarm

	mu     sync.Mutex // never held while the store is read
	tables map[series.Tenant]*alarmTable
}

// alarmTable has a row for each open alarm of one tenant in one shard, including the alarms of sources that are leaving
// the tenant. A commit only notes the sources whose alarms it has changed, and the next request reads those sources again.
type alarmTable struct {
	state  wire.Reader
	shard  ids.Shard
	tenant series.Tenant

	// These fields are guarded by alarmIndex.mu.
	changed map[ids.Object]bool // nil if the whole table must be read
	expiry  *time.Timer

	hasCurrentMemberships atomic.Bool // no relation has been written since memberships was read

	mu          sync.Mutex   // held by the request that uses rows
	rows        []alarmRow   // oldest first; a refresh replaces the slice, and never changes it
	memberships []membership // of the whole shard; replaced like rows
}

// noteBatch notes the changes of open alarms in a committed batch. It must be called before the commit is acknowledged.
func (x *alarmIndex) noteBatch(b *wire.Batch) {
	if b == nil || !x.followed.Load() {
		return
	}
	_ = b.Each(func(w wire.Write) error { // the batch was written, so it is well formed
		switch w.Class {
		case wire.ClassAlarm:
			x.noteWrite(&w)
		case wire.ClassRelation:
			x.noteRelation()
		}
		return nil
	})
}

func (x *alarmIndex) noteWrite(w *wire.Write) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.writes.Add(1)
	if w.Kind == wire.DeleteRange || len(w.Key) < alarmTypeOffset {
		for _, t := range x.tables {
			t.changed = nil
		}
		return
	}
	t := x.tables[series.Tenant(binary.BigEndian.Uint16(w.Key))]
	if t != nil && t.changed != nil {
		t.changed[sourceOfAlarmKey(w.Key)] = true
	}
}

func (x *alarmIndex) noteRelation() {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, t := range x.tables {
		t.hasCurrentMemberships.Store(false)
	}
}

// withAlarmTable calls use with a table that reflects all commits from before the call. Other requests for the same table
// wait until use returns.
func (s *Service) withAlarmTable(ctx context.Context, shard ids.Shard, tenant series.Tenant, use func(*alarmTable) error) error {
	x := &s.openAlarms[shard]
	t := x.getOrCreate(s.Env.State, shard, tenant)
	t.mu.Lock()
	defer t.mu.Unlock()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	changed := x.swapChanged(t, map[ids.Object]bool{})
	if changed == nil {
		t.hasCurrentMemberships.Store(false)
	}
	err := t.refresh(ctx, changed)
	if err != nil {
		x.swapChanged(t, nil)
		return fmt.Errorf("cannot read the alarms of shard %d: %w", shard, err)
	}
	return use(t)
}

// prepareAlarmTable builds or refreshes a tenant's table if it is large, so that no request has to wait for that.
func (s *Service) prepareAlarmTable(ctx context.Context, shard ids.Shard, tenant series.Tenant) error {
	missing := manyOpenAlarms / int(s.Env.Shards)
	prefix := alarmPrefix(tenant)
	err := s.Env.State.Scan(shard, wire.ClassAlarm, prefix, wire.PrefixEnd(prefix), false, func(_, _ []byte) bool {
		missing--
		return missing > 0
	})
	if err != nil || missing > 0 {
		return err
	}
	return s.withAlarmTable(ctx, shard, tenant, func(t *alarmTable) error {
		_, err := t.currentMemberships()
		return err
	})
}

// currentMemberships returns all memberships in the shard. It returns nil if the table is so small that its sources can
// be looked up individually. The caller must be within withAlarmTable.
func (t *alarmTable) currentMemberships() (_ []membership, err error) {
	if len(t.rows) <= maxMemberLookups {
		return nil, nil
	}
	wasCurrent := t.hasCurrentMemberships.Swap(true)
	if wasCurrent {
		return t.memberships, nil
	}
	t.memberships, err = readMemberships(t.state, t.shard, nil)
	if err != nil {
		t.hasCurrentMemberships.Store(false)
		return nil, fmt.Errorf("cannot read the members of groups in shard %d: %w", t.shard, err)
	}
	return t.memberships, nil
}

// openRows are the rows that an alarmTable had shortly before a snapshot of the store was taken.
type openRows struct {
	rows        []alarmRow
	memberships []membership // see groupMembers.all
	index       *alarmIndex
	writes      int64 // index.writes before the table was refreshed
}

// openRowsFor returns the rows of the open alarms in a shard, or nil if they cannot serve the request.
func (s *Service) openRowsFor(ctx context.Context, a *reportArgs) (*openRows, error) {
	if s.openAlarms == nil || !a.fitsAlarmTable() {
		return nil, nil
	}
	tenant, found, err := history.TenantOf(s.Env.State, a.In, s.tenant)
	if err != nil || !found {
		return nil, err
	}
	open := &openRows{index: &s.openAlarms[a.In]}
	open.writes = open.index.writes.Load()
	return open, s.withAlarmTable(ctx, a.In, tenant, func(t *alarmTable) (err error) {
		open.rows = t.rows
		if len(a.Groups) > 0 {
			open.memberships, err = t.currentMemberships()
		}
		return err
	})
}

// fitsSnapshot reports whether each alarm is either among the rows or cleared in the snapshot, which must have been taken
// before the call. A snapshot can have a commit that has not been noted yet. Only a reopened alarm would then be in neither
// place, so these changes are counted while they run.
func (o *openRows) fitsSnapshot() bool {
	return o.index.reopening.Load() == 0 && o.index.writes.Load() == o.writes
}

// getOrCreate returns a tenant's table, and postpones its expiry.
func (x *alarmIndex) getOrCreate(state wire.Reader, shard ids.Shard, tenant series.Tenant) *alarmTable {
	x.mu.Lock()
	defer x.mu.Unlock()
	t := x.tables[tenant]
	if t != nil {
		t.expiry.Reset(maxAlarmTableIdle)
		return t
	}
	t = &alarmTable{state: state, shard: shard, tenant: tenant}
	t.expiry = time.AfterFunc(maxAlarmTableIdle, func() { x.drop(t) })
	if x.tables == nil {
		x.tables = map[series.Tenant]*alarmTable{}
	}
	x.tables[tenant] = t
	x.followed.Store(true)
	return t
}

func (x *alarmIndex) drop(t *alarmTable) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.tables[t.tenant] == t {
		delete(x.tables, t.tenant)
	}
	x.followed.Store(len(x.tables) > 0)
}

// swapChanged replaces the set of a table's changed sources, and returns the old set, or nil if any row may be outdated.
func (x *alarmIndex) swapChanged(t *alarmTable, next map[ids.Object]bool) map[ids.Object]bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	old := t.changed
	t.changed = next
	if x.tables[t.tenant] != t {
		return nil // the table has been dropped, so it has missed commits
	}
	return old
}

// refresh reads the rows of the changed sources again, or all rows if changed is nil.
func (t *alarmTable) refresh(ctx context.Context, changed map[ids.Object]bool) (err error) {
	var fresh []alarmRow
	switch {
	case changed == nil || len(changed)*alarmsPerSeek > len(t.rows):
		t.rows, err = t.appendRows(ctx, make([]alarmRow, 0, len(t.rows)), t.prefix())
		t.rows = sortedRows(t.rows)
		return err
	case len(changed) > 0:
		t.rows = slices.DeleteFunc(slices.Clone(t.rows), func(r alarmRow) bool { return changed[r.source] })
		for source := range changed {
			fresh, err = t.appendRows(ctx, fresh, source.Append(t.prefix()))
			if err != nil {
				break
			}
		}
	}
	t.rows = merge(t.rows, fresh, compareRows)
	return err
}

func compareRows(a, b *alarmRow) int { return compare(a.position(), b.position(), false) }

// sortedRows returns the rows in the order of a table. It sorts only their times and indexes, which is several times as fast
// as moving whole rows.
func sortedRows(rows []alarmRow) []alarmRow {
	type entry struct {
		time  int64
		index int
	}
	order := make([]entry, len(rows))
	for i := range rows {
		order[i] = entry{rows[i].time, i}
	}
	slices.SortFunc(order, func(a, b entry) int {
		if a.time != b.time {
			return cmp.Compare(a.time, b.time)
		}
		return compareRows(&rows[a.index], &rows[b.index])
	})
	sorted := make([]alarmRow, len(rows))
	for i, e := range order {
		sorted[i] = rows[e.index]
	}
	return sorted
}

// appendRows appends a row for each stored alarm whose key begins with prefix.
func (t *alarmTable) appendRows(ctx context.Context, rows []alarmRow, prefix []byte) (_ []alarmRow, err error) {
	scanErr := t.state.Scan(t.shard, wire.ClassAlarm, prefix, wire.PrefixEnd(prefix), false, func(key, value []byte) bool {
		var a *series.Alarm
		a, err = parseOpenAlarm(key, value)
		if err == nil {
			rows = append(rows, newAlarmRow(a))
			err = ctx.Err()
		}
		return err == nil
	})
	return rows, cmp.Or(err, scanErr)
}

// read returns the current state of a row's alarm, or nil if the alarm has ended since the table was refreshed.
func (t *alarmTable) read(r *alarmRow) (*series.Alarm, error) {
	key := append(r.source.Append(t.prefix()), r.alarmType.Value()...)
	value, found, err := t.state.Get(t.shard, wire.ClassAlarm, key, nil)
	if err != nil || !found {
		return nil, err
	}
	return parseOpenAlarm(key, value)
}

func (t *alarmTable) prefix() []byte { return alarmPrefix(t.tenant) }

func alarmPrefix(tenant series.Tenant) []byte {
	return binary.BigEndian.AppendUint16(nil, uint16(tenant))
}

func sourceOfAlarmKey(key []byte) ids.Object {
	return ids.Object(binary.BigEndian.Uint64(key[alarmSourceOffset:]))
}

func parseOpenAlarm(key, value []byte) (*series.Alarm, error) {
	if len(key) < alarmTypeOffset {
		return nil, series.ErrRecord
	}
	_, a, _, err := series.ParseReport(series.Key{Device: sourceOfAlarmKey(key)}, value)
	if err == nil && a == nil {
		err = series.ErrRecord
	}
	return a, err
}
