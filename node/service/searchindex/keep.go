package searchindex

import (
	"context"
	"log/slog"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
)

const (
	// keepEvery is the interval at which [Roster.Keep] checks whether the shards' device tables need a
	// refresh.
	keepEvery = 2 * time.Second
	// minRefresh is the minimum time between two refreshes of a device table that has been saved and
	// unloaded. While registrations keep changing, the longer period [Idle] applies instead. That avoids
	// spending CPU time during a burst of registrations on tables that would be outdated immediately.
	minRefresh = 10 * time.Second
	// maxYield is how long the refresh of one table is postponed while devices are waiting.
	maxYield = 5 * time.Second
)

// upkeep is the state with which [Roster.Keep] schedules the background refreshes of one shard's device
// table.
type upkeep struct {
	refreshed time.Time
	failed    bool
	writes    int // slot.writes at the previous check
}

// Keep maintains a table for each shard that this node leads, until ctx is done. Tables that are not
// being queried are saved to files in dir. If Keep is not running, an idle table is dropped instead,
// and the next query must rebuild it.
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
			s := &r.slots[shard]
			u := &shards[shard]
			if !r.Leads(shard) {
				r.release(s)
				*u = upkeep{}
			} else if u.isDue(s) {
				if r.Yield != nil && !r.Yield(ctx, maxYield) {
					return
				}
				u.refreshed = time.Now()
				err := r.refresh(ctx, shard)
				u.failed = err != nil
				if u.failed && ctx.Err() == nil {
					log.Warn("cannot refresh the device search index; the next search will rebuild it", "shard", shard, "error", err)
				}
				timing.Sleep(ctx, time.Since(u.refreshed)) // leave half of the core for serving devices
			}
		}
	}
}

// isDue reports whether a shard's device table should be refreshed in the background. A refresh is needed if
// the table is missing, or is so outdated that a query would have to wait. It is due only once enough time
// has passed since the last refresh.
func (u *upkeep) isDue(s *slot) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	pause := minRefresh
	if u.failed || u.writes != s.writes {
		pause = Idle
	}
	u.writes = s.writes
	return (!s.hasTable.Load() || s.isBehindLocked()) && time.Since(u.refreshed) >= pause
}

// refresh brings a shard's table up to date. If the table was not in memory before, it is unloaded
// again afterwards.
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

// unload removes a shard's device table from memory and saves it for later. If the table cannot be saved, it
// is discarded and must be rebuilt by the next query.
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

// release discards what is kept for a shard, unless its device table is in memory. It first waits for exclusive
// access to s.
func (r *Roster) release(s *slot) {
	s.work <- struct{}{}
	defer s.leave()
	if s.table == nil {
		r.forget(s)
	}
}
