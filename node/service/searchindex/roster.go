package searchindex

import (
	"context"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

const (
	// Idle is how long a table stays in memory after it was last queried.
	Idle = 5 * time.Minute
	// maxChanged is the maximum number of changed devices that are tracked per shard. If more devices
	// change, the whole table is rebuilt.
	maxChanged = 1 << 12
	// maxConcurrentScans is the maximum number of shards whose records are scanned concurrently.
	maxConcurrentScans = 2
)

// Options holds the dependencies of a Roster.
type Options struct {
	State  wire.Reader
	Shards ids.Shards
	Leads  func(ids.Shard) bool // reports whether this node leads a shard and so serves its queries
	Pace   Pace
	// ObjectName returns the name in the record of a managed object that is not an LwM2M device.
	ObjectName func(id ids.Object, record []byte) (string, error)
	// Yield pauses the background refresh of tables while devices are waiting, for at most the given time. It
	// returns false if the context has ended. If Yield is nil, the refresh does not pause for devices.
	Yield func(ctx context.Context, atMost time.Duration) bool
}

// Roster manages a node's device tables, one for each shard. It is safe for concurrent use.
type Roster struct {
	Options
	slots []slot
	kept  atomic.Int32           // number of tables and value columns that track commits
	ahead atomic.Bool            // the goroutine started by Ahead is running
	dir   atomic.Pointer[string] // directory for saved tables; nil unless Keep is running
	looks chan struct{}          // semaphore that limits the number of concurrent scans
}

// New returns a Roster that has no tables yet. Tables are built when they are first needed.
func New(o Options) *Roster {
	r := &Roster{Options: o, slots: make([]slot, o.Shards), looks: make(chan struct{}, maxConcurrentScans)}
	for i := range r.slots {
		r.slots[i].work = make(chan struct{}, 1)
		r.slots[i].statuses.limit = max(maxStatusChanges/len(r.slots), minStatusChanges)
	}
	return r
}

// slot holds one shard's table and the changes that have not been applied to it yet.
type slot struct {
	work  chan struct{} // lock of capacity one: send to it before changing table
	table *Table        // nil if the shard has not been queried recently
	saved *savedTable   // the table while it is unloaded, or nil
	timer *time.Timer   // calls Roster.unloadIfIdle when the table may have become idle
	asked atomic.Int64  // time of the last query, in Unix milliseconds

	statuses    statusChanges
	times       column[deviceTimes]
	objectNames column[uint64] // hashes
	links       column[ids.Object]

	values valueColumns

	keyWrites, objectWrites, groupWrites atomic.Int64 // see Memo

	loaded   atomic.Bool // the table is in memory or is being loaded
	counted  atomic.Bool // the table has statuses
	hasTable atomic.Bool // the table is loaded or saved
	followed atomic.Bool // committed writes are being tracked, for the table or for a column
	mu       sync.Mutex  // guards the fields below
	changed  map[ids.Endpoint]struct{}
	all      bool
	writes   int // number of registration writes observed since startup
	refused  map[ids.Endpoint]Refusal
	look     *statusScan // the running scan of the contact records, or nil
}

// Wrote notifies the Roster of committed batches, so that it can update its device tables later. It notes
// which registrations, group memberships and resource values have changed, and only briefly inspects each
// write. It must be called after each commit, before any writer is told that the commit succeeded.
func (r *Roster) Wrote(batches []wire.ShardBatch) {
	if r.kept.Load() == 0 {
		return
	}
	for _, b := range batches {
		if int(b.Shard) >= len(r.slots) || b.Batch == nil {
			continue
		}
		s := &r.slots[b.Shard]
		if s.followed.Load() {
			s.note(b.Batch)
		}
		if s.values.any.Load() {
			r.noteValues(&s.values, b.Batch)
		}
	}
}

// note records which devices' registrations, keys, queues or open alarms a committed batch changes, so that their table
// rows can be reloaded. It also notes the writes that concern the columns.
func (s *slot) note(b *wire.Batch) {
	_ = b.Each(func(w wire.Write) error { // a committed batch is well-formed
		s.outdateMemos(w.Class)
		switch w.Class {
		case wire.ClassRelation:
			s.links.note(&w)
		case wire.ClassRegistration, wire.ClassContact:
			s.times.note(&w)
		case wire.ClassObject:
			s.objectNames.note(&w)
		case wire.ClassActive:
			s.statuses.note(&w, 0)
		case wire.ClassAlarm:
			s.statuses.note(&w, alarmSourceOffset)
		}
		if w.Class != wire.ClassRegistration && w.Class != wire.ClassCredentials && w.Class != wire.ClassProvision {
			return nil
		}
		id, single := endpointOfWrite(&w, 0)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.writes++
		if !single || len(s.changed) >= maxChanged {
			s.all = true
			s.changed = nil
		}
		if s.all {
			return nil
		}
		if s.changed == nil {
			s.changed = map[ids.Endpoint]struct{}{}
		}
		s.changed[id] = struct{}{}
		return nil
	})
}

// takeChanges returns and clears the list of devices whose registrations have changed. The result all is true if the
// shard's whole device table must be rebuilt instead.
func (s *slot) takeChanges() (changed []ids.Endpoint, all bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id := range s.changed {
		changed = append(changed, id)
	}
	all = s.all
	s.changed = nil
	s.all = false
	return changed, all
}

// take acquires exclusive access to the shard's device table. Call slot.leave to release it. If ctx ends
// first, take returns the context's error.
func (s *slot) take(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	select {
	case s.work <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// isTableReady reports whether the shard's device table is available with little or no reading from the store. Such
// a table is returned even after the caller's deadline, which may have passed while the caller waited for
// other shards.
func (s *slot) isTableReady() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.counted.Load() && !s.isBehindLocked()
}

// isBehindLocked reports whether many of the table's rows must be reloaded. The caller must hold s.mu.
func (s *slot) isBehindLocked() bool { return s.all || len(s.changed) > maxChanged/16 }

func (s *slot) leave() { <-s.work }

// Table returns the shard's device table. The table reflects everything that was committed before the call,
// except for device statuses, which [Roster.Seen] refreshes. The first call loads the table's saved copy, or
// builds the table from the store if there is no copy.
func (r *Roster) Table(ctx context.Context, shard ids.Shard) (*Table, error) {
	s := &r.slots[shard]
	s.asked.Store(time.Now().UnixMilli())
	if s.isTableReady() {
		ctx = context.WithoutCancel(ctx)
	}
	if err := s.take(ctx); err != nil {
		return nil, err
	}
	defer s.leave()
	return r.current(s, shard)
}

// current loads, builds or updates the shard's table and returns it. The caller must have exclusive
// access to the slot (see take).
func (r *Roster) current(s *slot, shard ids.Shard) (t *Table, err error) {
	t = s.table
	if t == nil {
		r.follow(s)
	}
	changed, all := s.takeChanges()
	if s.saved != nil && !all {
		t = s.saved.load()
	}
	s.dropSaved()
	if t != nil && len(changed) > 0 {
		t, err = t.renewed(r.account(shard, t.columns), changed)
	}
	if err == nil && (t == nil || all || t.needsRebuild()) { // a refresh must not leave this to the next query
		t, err = r.rebuilt(shard, t)
	}
	outdated := s.statuses.take()
	if err == nil && len(outdated) > 0 && !t.AsOf.IsZero() {
		t, err = t.withReloadedStatuses(r.account(shard, t.columns), outdated)
	}
	if err == nil && t.columns&Groups != 0 {
		t, err = r.relinked(s, shard, t)
	}
	if err != nil { // the tracked changes were consumed, so the table cannot be updated later
		r.forget(s)
		return nil, err
	}
	s.table = t
	return t, nil
}

// rebuilt builds a shard's device table from the store. It copies the device statuses from the previous
// table, the argument old, which may be nil.
func (r *Roster) rebuilt(shard ids.Shard, old *Table) (*Table, error) {
	t, err := build(r.State, shard)
	if err == nil && old != nil && !old.AsOf.IsZero() {
		err = t.adopt(old, r.account(shard, old.columns))
		t.columns &^= Keys // the changes may have been those of keys
	}
	return t, err
}

// follow starts tracking the commits that affect a shard's device table, and starts the timer that unloads an
// unused table. It must be called before the table is built from the store, so that no change is missed.
func (r *Roster) follow(s *slot) {
	r.track(s)
	s.hasTable.Store(true)
	s.loaded.Store(true)
	if s.timer == nil {
		s.timer = time.AfterFunc(Idle, func() { r.unloadIfIdle(s) })
	} else {
		s.timer.Reset(Idle)
	}
}

// track makes Wrote inspect the commits of a shard.
func (r *Roster) track(s *slot) {
	if !s.followed.Swap(true) {
		r.kept.Add(1)
	}
}

func (s *slot) dropTable() {
	s.table = nil
	s.times.drop()
	s.links.drop()
	s.statuses.drop()
	s.loaded.Store(false)
	s.counted.Store(false)
}

// forget discards a shard's device table, whether in memory or saved, and stops tracking the shard's commits.
func (r *Roster) forget(s *slot) {
	s.dropTable()
	s.dropSaved()
	s.hasTable.Store(false)
	s.objectNames.drop()
	if s.followed.Swap(false) {
		r.kept.Add(-1)
		s.keyWrites.Add(1) // from now on, writes go unnoticed
		s.objectWrites.Add(1)
		s.groupWrites.Add(1)
	}
	s.takeChanges()
}

// unloadIfIdle unloads a shard's device table if it has not been queried for the duration [Idle]. Otherwise it
// restarts the timer for the next such check.
func (r *Roster) unloadIfIdle(s *slot) {
	s.work <- struct{}{}
	defer s.leave()
	if s.table == nil {
		return
	}
	if left := Idle - time.Since(time.UnixMilli(s.asked.Load())); left > 0 {
		s.timer.Reset(left)
		return
	}
	_ = r.unload(s) // Keep tries again, and logs the failure
}

// Ahead preloads, in the background, the device tables of the shards that this node leads. It starts with the
// last shard, because the caller's own query starts with the first. It does nothing if an earlier call is
// still running.
//
// Ahead calls the function get for each table that is not loaded. If the argument counted is true, it also
// does so for loaded tables that lack device statuses.
func (r *Roster) Ahead(ctx context.Context, counted bool, get func(context.Context, ids.Shard) (*Table, error)) {
	if r.ahead.Swap(true) {
		return
	}
	go func() {
		defer r.ahead.Store(false)
		for shard := len(r.slots) - 1; shard >= 0; shard-- {
			s := &r.slots[shard]
			if there := s.loaded.Load() && (s.counted.Load() || !counted); !there && r.Leads(ids.Shard(shard)) {
				if _, err := get(ctx, ids.Shard(shard)); err != nil {
					return
				}
			}
		}
	}()
}

// Size returns the number of devices in the tables that are in memory, and the approximate size of
// those tables in bytes.
func (r *Roster) Size() (devices, bytes int) {
	for i := range r.slots {
		s := &r.slots[i]
		s.work <- struct{}{}
		if s.table != nil {
			devices += len(s.table.rows)
			bytes += len(s.table.rows)*int(reflect.TypeFor[row]().Size()) + len(s.table.cards)
		}
		s.leave()
	}
	return devices, bytes
}
