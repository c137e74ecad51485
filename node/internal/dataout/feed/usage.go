package feed

import (
	"cmp"
	"context"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/changelog"
	"dormouse/node/owner"
)

var usageMethod = owner.New("measureLog", owner.Again, (*Log).usage)

// Usage is how much a tenant's logs hold.
type Usage struct {
	Bytes  int64     `json:"bytes"`
	Oldest time.Time `json:"oldest,omitzero"` // of the oldest row that can be read; zero for none
	// Reach is how long an unread row stays at the present rate, in the shard where that is
	// shortest. A reader loses nothing for Reach less its lag.
	Reach time.Duration `json:"reach"`
}

// Usage asks all shards how much they hold of a tenant.
func (l *Log) Usage(ctx context.Context, tenant string) (Usage, error) {
	sum := Usage{Reach: l.Retention.Unread}
	if l.requireLevel() != nil {
		return sum, nil
	}
	all, err := owner.AskShards(l.env.Shards, func(shard ids.Shard) (Usage, error) {
		return usageMethod.Call(ctx, l.In(tenant), inShard{shard})
	})
	for _, u := range all {
		sum.Bytes, sum.Reach = sum.Bytes+u.Bytes, min(sum.Reach, u.Reach)
		if sum.Oldest.IsZero() || !u.Oldest.IsZero() && u.Oldest.Before(sum.Oldest) {
			sum.Oldest = u.Oldest
		}
	}
	return sum, err
}

// The rate of a log is that of its last rateWindow, or of its whole life but at least of trimEvery.
const rateWindow = 15 * time.Minute

func (l *Log) usage(_ context.Context, at owner.Here, _ *inShard) (Usage, error) {
	now, log := time.Now(), l.local(l.tenant, at.Shard())
	e, extentErr := log.Extent()
	oldest, oldestErr := log.After(e.Floor.Number)
	before, err := log.Before(changelog.NumberAt(now.Add(-rateWindow)))
	u := Usage{Bytes: int64(e.Bytes()), Reach: l.Retention.Unread}
	if err = cmp.Or(extentErr, oldestErr, err); err != nil || oldest.Number == 0 {
		return u, err
	}
	u.Oldest = changelog.TimeOf(oldest.Number)
	window := rateWindow
	if before.Number == 0 {
		before, window = e.Floor, now.Sub(changelog.TimeOf(e.Floor.Number))
		if e.Floor.Gap.Kinds != 0 { // the log is young, not trimmed
			window = max(window, trimEvery)
		}
	}
	tenants, err := changelog.Tenants(l.env.State, at.Shard())
	// The log gets what the others leave, and at least an equal share.
	others := max(l.shards[at.Shard()].bytes()-u.Bytes, 0)
	room := max(int64(l.budget())-others, int64(l.budget())/int64(max(len(tenants), 1)))
	if recent := (changelog.Extent{Floor: before, Last: e.Last}).Bytes(); recent > 0 {
		u.Reach = time.Duration(min(float64(u.Reach), float64(max(window, 0))*float64(room)/float64(recent)))
	}
	return u, err
}

func (f *shardFigures) bytes() int64 { return f.kept.Load() + f.written.Load() }

// LedBytes returns the size of all logs in the shards that this node leads. It reads no record.
func (l *Log) LedBytes() (bytes int64) {
	for shard := range ids.Shard(l.env.Shards) {
		if _, led := l.Options.Door.Led(shard); led {
			bytes += l.shards[shard].bytes()
		}
	}
	return bytes
}

// OldestUnread returns when the first row with one of the kinds behind a cursor was committed, or
// the zero time if there is none. The lag of a reader is the time since. If that row is trimmed, it
// returns the beginning of the gap.
func (l *Log) OldestUnread(at owner.Here, tenant string, after changelog.Cursor, kinds changelog.Kinds) (time.Time, error) {
	page, err := l.readLocal(tenant, at.Shard(), changelog.Query{After: after, Kinds: kinds, Entries: 1})
	switch {
	case len(page.Entries) > 0 && page.Entries[0].Gap.Cause == changelog.Trimmed && page.Entries[0].Gap.Since != 0:
		return changelog.TimeOf(page.Entries[0].Gap.Since), err
	case len(page.Entries) > 0:
		return changelog.TimeOf(page.Entries[0].Cursor.Number), err
	case page.More: // behind many rows of other kinds there may be one
		return changelog.TimeOf(page.Next.Number), err
	}
	return time.Time{}, err
}

// GapBehind returns the gap that a reader gets if the log lacks the row of its cursor, or else nil.
func (l *Log) GapBehind(at owner.Here, tenant string, after changelog.Cursor, kinds changelog.Kinds) (*Message, error) {
	if row, err := l.local(tenant, at.Shard()).Before(after.Number + 1); err != nil || row.Number != 0 && row.Number == after.Number {
		return nil, err
	}
	page, err := l.readLocal(tenant, at.Shard(), changelog.Query{After: after, Kinds: kinds, Entries: 1})
	if err != nil || len(page.Entries) == 0 || page.Entries[0].Gap.Kinds == 0 {
		return nil, err
	}
	return &l.renderPage(tenant, at.Shard(), page, MaxBytes).Messages[0], nil
}
