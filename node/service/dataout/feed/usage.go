package feed

import (
	"cmp"
	"context"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
	"dormouse/node/core/owner"
)

var usageMethod = owner.New("measureLog", owner.Again, (*Log).usage)

// Usage describes the size and the time range of a tenant's change logs.
type Usage struct {
	Bytes  int64     `json:"bytes"`
	Oldest time.Time `json:"oldest,omitzero"` // commit time of the oldest readable row; zero if there is no row
	// Reach estimates how long an unread row is kept at the current write rate, in the shard where this
	// time is shortest. A reader can stall for Reach minus its lag without losing changes.
	Reach time.Duration `json:"reach"`
}

// Usage queries all shards and returns the combined usage of a tenant's change logs.
func (l *Log) Usage(ctx context.Context, tenant string) (Usage, error) {
	sum := Usage{Reach: l.Retention.Unread}
	all, err := owner.AskLeaders(l.Options.Door, func(shard ids.Shard) (Usage, error) {
		return usageMethod.Call(ctx, l.In(tenant), owner.In(shard))
	})
	for _, u := range all {
		sum.Bytes += u.Bytes
		sum.Reach = min(sum.Reach, u.Reach)
		sum.Oldest = timing.Earlier(sum.Oldest, u.Oldest)
	}
	return sum, err
}

// rateWindow is the period over which a log's current write rate is measured. For a younger log, the
// period is the log's age, but at least trimEvery.
const rateWindow = 15 * time.Minute

// usage runs at a shard's leader, and returns the usage of the tenant's change log in that shard.
func (l *Log) usage(_ context.Context, at owner.Here, _ *owner.InShard) (Usage, error) {
	now := time.Now()
	log := l.local(l.tenant, at.Shard())
	e, extentErr := log.Extent()
	oldest, oldestErr := log.After(e.Floor.Number)
	before, err := log.Before(changelog.NumberAt(now.Add(-rateWindow)))
	u := Usage{Bytes: int64(e.Bytes()), Reach: l.Retention.Unread}
	err = cmp.Or(extentErr, oldestErr, err)
	if err != nil || oldest.Number == 0 {
		return u, err
	}
	u.Oldest = changelog.TimeOf(oldest.Number)
	window := rateWindow
	if before.Number == 0 {
		before = e.Floor
		window = now.Sub(changelog.TimeOf(e.Floor.Number))
		if e.Floor.Gap.Kinds != 0 { // the log is short because it is new, not because it was trimmed
			window = max(window, trimEvery)
		}
	}
	tenants, err := changelog.Tenants(l.env.State, at.Shard())
	// This log can use the space that the other tenants' logs leave free, and at least an equal share.
	others := max(l.shards[at.Shard()].bytes()-u.Bytes, 0)
	room := max(int64(l.budget())-others, int64(l.budget())/int64(max(len(tenants), 1)))
	if recent := (changelog.Extent{Floor: before, Last: e.Last}).Bytes(); recent > 0 {
		u.Reach = time.Duration(min(float64(u.Reach), float64(max(window, 0))*float64(room)/float64(recent)))
	}
	return u, err
}

func (f *shardFigures) bytes() int64 { return f.kept.Load() + f.written.Load() }

// LedBytes returns the total size of the change logs in the shards that this node leads. It uses
// in-memory counters and does not read the store.
func (l *Log) LedBytes() (bytes int64) {
	for shard := range ids.Shard(l.env.Shards) {
		if _, led := l.Options.Door.Led(shard); led {
			bytes += l.shards[shard].bytes()
		}
	}
	return bytes
}

// OldestUnread returns the commit time of the oldest change of the given kinds that follows a reader's
// cursor, or the zero time if there is no such change. The reader's lag is the time that has passed since
// then. If that change has already been trimmed from the log, the result is the start of the lost time range.
func (l *Log) OldestUnread(at owner.Here, tenant string, after changelog.Cursor, kinds changelog.Kinds) (time.Time, error) {
	if after.HasSkipped() { // the gap is no change that waits
		after = changelog.Behind(after.Number)
	}
	page, err := l.readLocal(tenant, at.Shard(), changelog.Query{After: after, Kinds: kinds, Entries: 1})
	switch {
	case len(page.Entries) > 0 && page.Entries[0].Gap.Cause == changelog.Trimmed && page.Entries[0].Gap.Since != 0:
		return changelog.TimeOf(page.Entries[0].Gap.Since), err
	case len(page.Entries) > 0:
		return changelog.TimeOf(page.Entries[0].Cursor.Number), err
	case page.More: // the read stopped among rows of other kinds, and a matching row may follow
		return changelog.TimeOf(page.Next.Number), err
	}
	return time.Time{}, err
}

// GapBehind checks whether a shard's change log has lost the row at the cursor of the reader p, or whether that reader has
// just skipped changes. If so, it returns the gap message that the reader would receive next. Otherwise it returns nil.
func (l *Log) GapBehind(at owner.Here, p Place) (*Message, error) {
	tenant := p.Reader.Tenant
	row, err := l.local(tenant, at.Shard()).Before(p.Cursor.Number + 1)
	if err != nil || row.Number != 0 && row.Number == p.Cursor.Number && !p.Cursor.HasSkipped() {
		return nil, err
	}
	page, err := l.readLocal(tenant, at.Shard(), changelog.Query{After: p.Cursor, Kinds: p.Kinds, Since: p.Since, Entries: 1})
	if err != nil || len(page.Entries) == 0 || page.Entries[0].Gap.Kinds == 0 {
		return nil, err
	}
	return &l.renderPage(tenant, at.Shard(), page, MaxBytes).Messages[0], nil
}
