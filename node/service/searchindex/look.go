package searchindex

import (
	"context"
	"errors"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
)

// Every is the longest interval between two refreshes of the device statuses in a table that is being
// queried. It applies to large fleets.
const Every = 3 * time.Minute

// statusMaxAge returns how long the device statuses in t count as fresh. The time grows with the number of devices,
// from one second up to the constant [Every] at 900,000 devices. Refreshing the statuses thus uses only a
// small share of a core.
func (r *Roster) statusMaxAge(t *Table) time.Duration {
	perDevice := Every / 900_000
	if t.columns&Batteries != 0 { // battery levels cost one lookup per device
		perDevice *= 10
	}
	return min(max(time.Duration(len(t.rows)*int(r.Shards))*perDevice, time.Second), Every)
}

// ErrCounting is returned if the caller's time runs out while a shard's records are being read for the
// first time.
var ErrCounting = errors.New("the device search index is still being built")

// statusScan represents one background scan that refreshes the statuses of a shard's devices from their stored
// records of last contact.
type statusScan struct {
	columns Columns
	done    chan struct{}
	err     error // valid once done is closed
}

// Seen returns the shard's device table, including the device statuses and the requested optional columns.
//
// Statuses that are older than the refresh interval (see Roster.statusMaxAge) are reloaded. If they are less than
// two intervals old, that happens in the background. Otherwise the caller waits. If ctx ends during that
// wait, Seen returns the old statuses, or ErrCounting if there are none. The reload begins sooner if more queues or alarms
// have changed than the table could follow.
func (r *Roster) Seen(ctx context.Context, shard ids.Shard, columns Columns) (*Table, error) {
	s := &r.slots[shard]
	for {
		t, err := r.Table(ctx, shard)
		if err != nil {
			return nil, deadlineToErrCounting(ctx, err)
		}
		has := !t.AsOf.IsZero() && t.columns&columns == columns
		age := time.Since(t.AsOf)
		freshFor := r.statusMaxAge(t)
		if !s.statuses.followed.Load() {
			freshFor = max(freshFor/missedSpeedup, time.Second)
		}
		if has && age < freshFor {
			return t, nil
		}
		l := r.startStatusScan(s, shard, t.columns|columns)
		if has && age < 2*r.statusMaxAge(t) {
			return t, nil
		}
		select {
		case <-l.done:
			if l.err != nil {
				return nil, l.err
			}
		case <-ctx.Done():
			if has { // Table.AsOf tells the caller how old the statuses are
				return t, nil
			}
			return nil, ErrCounting
		}
	}
}

// SeenSince is like [Roster.Seen], but never returns statuses that were read before the given time. If ctx ends before
// newer ones have been read, it returns ErrCounting, and the reading continues in the background.
//
// Commits update a table's queues and alarms at once. If a search needs no other status, SeenSince therefore accepts an
// older table, unless that table has missed a change.
func (r *Roster) SeenSince(ctx context.Context, shard ids.Shard, columns Columns, needs search.Needs, since time.Time) (*Table, error) {
	s := &r.slots[shard]
	for {
		t, err := r.Table(ctx, shard)
		if err != nil {
			return nil, deadlineToErrCounting(ctx, err)
		}
		isFollowed := !needs.Without(search.Waiting, search.Alarm).HasStatus() && s.statuses.hasFollowedSince(t.AsOf)
		if (isFollowed || !t.AsOf.Before(since)) && t.columns&columns == columns {
			return t, nil
		}
		l := r.startStatusScan(s, shard, t.columns|columns)
		select {
		case <-l.done:
			if l.err != nil {
				return nil, l.err
			}
		case <-ctx.Done():
			return nil, ErrCounting
		}
	}
}

// deadlineToErrCounting returns ErrCounting if err was caused by the deadline of ctx, and err otherwise.
func deadlineToErrCounting(ctx context.Context, err error) error {
	if errors.Is(err, context.DeadlineExceeded) && ctx.Err() != nil {
		return ErrCounting
	}
	return err
}

// startStatusScan starts a background scan that refreshes the statuses of the shard's devices, and returns the scan. If
// a scan is already running, startStatusScan returns that scan instead.
func (r *Roster) startStatusScan(s *slot, shard ids.Shard, columns Columns) *statusScan {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.look == nil {
		s.look = &statusScan{columns: columns, done: make(chan struct{})}
		go r.runStatusScan(s, shard, s.look)
	}
	return s.look
}

// runStatusScan carries out the scan l, which refreshes the statuses of a shard's devices, and then closes l.done. It
// first waits until fewer than maxConcurrentScans scans are running.
func (r *Roster) runStatusScan(s *slot, shard ids.Shard, l *statusScan) {
	r.looks <- struct{}{}
	l.err = r.refreshStatuses(s, shard, l.columns)
	<-r.looks
	s.mu.Lock()
	s.look = nil
	s.mu.Unlock()
	close(l.done)
}

// refreshStatuses reads the current statuses of a shard's devices, and then installs them in the shard's table. It
// does not lock the table while it reads.
func (r *Roster) refreshStatuses(s *slot, shard ids.Shard, columns Columns) error {
	ctx := context.Background()
	s.statuses.beginScan()
	defer s.statuses.endScan()
	t, err := r.Table(ctx, shard)
	if err != nil {
		return err
	}
	seen, err := t.withFreshStatuses(r.account(shard, columns))
	if err != nil {
		return err
	}
	if err := s.take(ctx); err != nil {
		return err
	}
	defer s.leave()
	if s.table != nil && s.table != t { // the table changed during the scan
		next := *s.table
		next.rows = slices.Clone(next.rows)
		if err := next.adopt(seen, r.account(shard, columns)); err != nil {
			return err
		}
		seen = &next
	}
	if s.table != nil {
		s.table = seen
		s.counted.Store(true)
	}
	return nil
}

func (r *Roster) account(shard ids.Shard, columns Columns) *statusReader {
	now := time.Now()
	s := &r.slots[shard]
	return &statusReader{state: r.State, shard: shard, pace: r.Pace, columns: columns | Alarms, now: now, refused: s.refusals(now)}
}
