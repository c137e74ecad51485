package roster

import (
	"context"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// State reads what is committed here (persistence/store).
type State interface {
	Get(shard ids.Shard, class wire.Class, key, dst []byte) (value []byte, found bool, err error)
	Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error
}

const (
	// Idle is how long a table stays in memory after the last question.
	Idle = 5 * time.Minute
	// maxChanged bounds the devices of a shard whose rows wait to be read again; beyond it
	// the whole table is.
	maxChanged = 1 << 12
	// maxLooks bounds the shards whose contact records are read at a time.
	maxLooks = 2
)

// Options are what a Roster needs.
type Options struct {
	State  State
	Shards ids.Shards
	Leads  func(ids.Shard) bool // for which shards this node is asked
	Pace   Pace
}

// Roster is the tables of a node. Its methods may be called concurrently.
type Roster struct {
	Options
	slots []slot
	kept  atomic.Int32           // tables and columns that are followed
	ahead atomic.Bool            // Ahead is at work
	dir   atomic.Pointer[string] // for saved tables; nil while Keep does not run
	looks chan struct{}          // a place for each pass over contact records
}

// New makes a Roster without tables.
func New(o Options) *Roster {
	r := &Roster{Options: o, slots: make([]slot, o.Shards), looks: make(chan struct{}, maxLooks)}
	for i := range r.slots {
		r.slots[i].work = make(chan struct{}, 1)
	}
	return r
}

// slot is a shard.
type slot struct {
	work  chan struct{} // of one: who has put a token in may change table
	table *Table        // nil: nobody asked lately
	saved *savedTable   // the table while it is not in memory; nil: none
	timer *time.Timer   // of rest
	asked atomic.Int64  // when, Unix ms

	values     valueColumns
	linkWrites atomic.Int64 // since the start

	loaded   atomic.Bool // the table is in memory, or on its way there
	counted  atomic.Bool // the table has statuses
	followed atomic.Bool // writes are taken note of
	mu       sync.Mutex  // guards what follows
	changed  map[ids.Endpoint]struct{}
	all      bool
	writes   int // of registrations, since the start
	refused  map[ids.Endpoint]Refusal
	look     *look // the pass that is under way, nil for none
}

// Wrote takes note of what was committed. It is called behind each commit, before anybody is
// told of it, and costs a glance at each write.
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

func (s *slot) note(b *wire.Batch) {
	_ = b.Each(func(w wire.Write) error { // it was written, so it is whole
		if w.Class == wire.ClassRelation {
			s.linkWrites.Add(1)
		}
		if w.Class != wire.ClassRegistration {
			return nil
		}
		id, single := keyed(w.Key)
		if w.Kind == wire.DeleteRange {
			id, single = one(w.Key, w.Value)
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		s.writes++
		if !single || len(s.changed) >= maxChanged {
			s.all, s.changed = true, nil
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

// news takes what was noted.
func (s *slot) news() (changed []ids.Endpoint, all bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id := range s.changed {
		changed = append(changed, id)
	}
	all = s.all
	s.changed, s.all = nil, false
	return changed, all
}

// take waits for a place at the slot's table.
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

// atHand reports that the table needs little or no reading. It is then given also to a
// caller whose time ran out at other shards.
func (s *slot) atHand() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.counted.Load() && !s.isBehindLocked()
}

// isBehindLocked reports that many rows must be read again.
func (s *slot) isBehindLocked() bool { return s.all || len(s.changed) > maxChanged/16 }

func (s *slot) leave() { <-s.work }

// Table is that of a shard, with all that was committed before the call but for states. The
// first question loads it, or builds it if none is saved.
func (r *Roster) Table(ctx context.Context, shard ids.Shard) (*Table, error) {
	s := &r.slots[shard]
	s.asked.Store(time.Now().UnixMilli())
	if s.atHand() {
		ctx = context.WithoutCancel(ctx)
	}
	if err := s.take(ctx); err != nil {
		return nil, err
	}
	defer s.leave()
	return r.current(s, shard)
}

// current is Table for who has the place.
func (r *Roster) current(s *slot, shard ids.Shard) (t *Table, err error) {
	t = s.table
	if t == nil {
		r.follow(s)
	}
	changed, all := s.news()
	if s.saved != nil && !all {
		t = s.saved.load()
	}
	s.dropSaved()
	switch {
	case t == nil || all || t.spent():
		t, err = r.rebuilt(shard, t)
	case len(changed) > 0:
		t, err = t.renewed(r.account(shard, t.columns), changed)
	}
	if writes := s.linkWrites.Load(); err == nil && t.columns&Groups != 0 && t.linkWrites != writes {
		t, err = t.relinked(r.State, shard, writes)
	}
	if err != nil { // what was noted is gone
		r.forget(s)
		return nil, err
	}
	s.table = t
	return t, nil
}

func (r *Roster) rebuilt(shard ids.Shard, old *Table) (*Table, error) {
	t, err := build(r.State, shard)
	if err == nil && old != nil && !old.AsOf.IsZero() {
		err = t.adopt(old, r.account(shard, old.columns))
	}
	return t, err
}

// follow begins to take note of what is written; the table is read behind it.
func (r *Roster) follow(s *slot) {
	if !s.followed.Swap(true) {
		r.kept.Add(1)
	}
	s.loaded.Store(true)
	if s.timer == nil {
		s.timer = time.AfterFunc(Idle, func() { r.rest(s) })
	} else {
		s.timer.Reset(Idle)
	}
}

func (s *slot) dropTable() {
	s.table = nil
	s.loaded.Store(false)
	s.counted.Store(false)
}

// forget drops the table, also a saved one, and takes no more note of writes.
func (r *Roster) forget(s *slot) {
	s.dropTable()
	s.dropSaved()
	if s.followed.Swap(false) {
		r.kept.Add(-1)
	}
	s.news()
}

// rest unloads a table that nobody asked for.
func (r *Roster) rest(s *slot) {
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

// Ahead loads the tables of the other shards that are asked for here, the last one first, while
// who asked begins with the first. get is how he gets them, counted says with statuses.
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

// Size is how many devices are in memory, and about how many bytes they take.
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
