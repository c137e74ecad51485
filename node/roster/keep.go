package roster

import (
	"context"
	"log/slog"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/timing"
)

const (
	// keepEvery is how often Keep looks at the shards.
	keepEvery = 2 * time.Second
	// minRefresh is the least time between two refreshes of a saved table. While registrations keep
	// changing it is Idle, so that a storm does not pay for tables that are out of date at once.
	minRefresh = 10 * time.Second
)

// upkeep is what Keep remembers of a shard.
type upkeep struct {
	refreshed time.Time
	failed    bool
	writes    int // slot.writes at the last look
}

// Keep has a table ready for each shard that this node leads, until ctx ends. A table that nobody
// asks for lies in a file in dir. Without Keep it is dropped, and the next question builds it.
func (r *Roster) Keep(ctx context.Context, dir string, log *slog.Logger) {
	r.dir.Store(&dir)
	defer func() {
		r.dir.Store(nil)
		for i := range r.slots {
			r.release(&r.slots[i])
		}
	}()
	shards := make([]upkeep, len(r.slots))
	for timing.Sleep(ctx, keepEvery) {
		for shard := range ids.Shard(len(shards)) {
			s, u := &r.slots[shard], &shards[shard]
			if !r.Leads(shard) {
				r.release(s)
				*u = upkeep{}
			} else if u.isDue(s) {
				u.refreshed = time.Now()
				err := r.refresh(ctx, shard)
				if u.failed = err != nil; u.failed && ctx.Err() == nil {
					log.Warn("the next search must build its table of devices", "shard", shard, "error", err)
				}
				timing.Sleep(ctx, time.Since(u.refreshed)) // devices get half of the core
			}
		}
	}
}

// isDue reports that a question would wait for the slot's table, and that it is time to mend that.
func (u *upkeep) isDue(s *slot) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	pause := minRefresh
	if u.failed || u.writes != s.writes {
		pause = Idle
	}
	u.writes = s.writes
	return (!s.followed.Load() || s.isBehindLocked()) && time.Since(u.refreshed) >= pause
}

// refresh brings a table up to date. One that was not in memory leaves it again.
func (r *Roster) refresh(ctx context.Context, shard ids.Shard) error {
	s := &r.slots[shard]
	if err := s.take(ctx); err != nil {
		return err
	}
	defer s.leave()
	inUse := s.table != nil
	if _, err := r.current(s, shard); err != nil || inUse {
		return err
	}
	return r.unload(s)
}

// unload takes a table out of memory. If it cannot be saved, it is forgotten.
func (r *Roster) unload(s *slot) (err error) {
	if dir := r.dir.Load(); dir != nil {
		s.saved, err = save(s.table, *dir)
	}
	if s.saved == nil {
		r.forget(s)
	}
	s.dropTable()
	return err
}

// release forgets a table that is saved.
func (r *Roster) release(s *slot) {
	s.work <- struct{}{}
	defer s.leave()
	if s.saved != nil {
		r.forget(s)
	}
}
