package feed

import (
	"cmp"
	"context"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

var (
	placeMethod = owner.New("findReader", owner.Again, (*Log).place)
	saveMethod  = owner.NewVoid("saveCursor", owner.Again, (*Log).save)
	seekMethod  = owner.NewVoid("seekReader", owner.Again, (*Log).seek)
	endMethod   = owner.New("findLogEnd", owner.Again, (*Log).end)
)

// errNoReader reports that a reader is not registered in the change log. It matches
// api.ErrNotFound.
var errNoReader = api.Refuse(api.ErrNotFound, "The subscription or stream is not registered as a reader of the change log.")

// Place returns a reader's stored state in one shard, including its cursor. It returns
// api.ErrNotFound if the reader is not registered there.
func (l *Log) Place(ctx context.Context, r Reader, shard ids.Shard) (Place, error) {
	return placeMethod.Call(ctx, l.In(r.Tenant), readerArgs{owner.In(shard), r.ID})
}

func (l *Log) place(ctx context.Context, at owner.Here, a *readerArgs) (Place, error) {
	if err := l.Options.Door.Barrier(ctx, at.Shard()); err != nil {
		return Place{}, err
	}
	p, err := l.loadPlace(at.Shard(), a.ID)
	leaderErr := l.Options.Door.Leads(at.Shard())
	return p, cmp.Or(leaderErr, err)
}

func (l *Log) loadPlace(shard ids.Shard, id uint64) (Place, error) {
	key := Reader{Tenant: l.tenant, ID: id}.Key()
	value, found, err := l.env.State.Get(shard, wire.ClassReader, key, nil)
	if err != nil || !found {
		return Place{}, cmp.Or(err, errNoReader)
	}
	return changelog.ParsePlace(key, value)
}

type saveArgs struct {
	readerArgs
	Generation uint64           `json:"generation"`
	Cursor     changelog.Cursor `json:"cursor"`
	also       func(*wire.Batch)
}

// SaveCursor stores how far a reader has processed a shard's change log. c must be a Message.Cursor or a
// Page.Next. SaveCursor returns api.ErrNotFound if the reader has been removed. It returns
// api.ErrConflict if the argument generation is outdated, which means that Seek has moved the reader in
// the meantime.
//
// The optional callback also can add further writes, such as dead letters, to the same atomic batch. It runs
// on the shard's goroutine, so it may be used only if this node leads the shard.
func (l *Log) SaveCursor(ctx context.Context, r Reader, shard ids.Shard, generation uint64, c changelog.Cursor, also func(*wire.Batch)) error {
	a := saveArgs{readerArgs{owner.In(shard), r.ID}, generation, c, also}
	if also == nil {
		return saveMethod.Do(ctx, l.In(r.Tenant), a)
	}
	at, led := l.Options.Door.Led(shard)
	if !led {
		return &owner.Elsewhere{By: "this node"}
	}
	return l.In(r.Tenant).save(ctx, at, &a)
}

// save commits a reader's position in the change log, at the shard's leader. It does not save if the reader's
// generation has changed, which means that Seek has moved the reader in the meantime.
func (l *Log) save(ctx context.Context, at owner.Here, a *saveArgs) error {
	lock := l.lockOf(l.tenant, at.Shard())
	lock.RLock()
	defer lock.RUnlock()
	return at.Write(context.WithoutCancel(ctx), func(_ time.Time, s *endpoint.Shard, fx *endpoint.Effects) error {
		p, err := l.loadPlace(s.ID, a.ID)
		if err != nil {
			return err
		}
		if p.Generation != a.Generation {
			return api.Refuse(api.ErrConflict, "Cannot save the position in the change log because the subscription was rewound in the meantime.")
		}
		if p.Cursor != a.Cursor {
			p.Cursor = a.Cursor
			p.Put(&fx.Batch)
		}
		if a.also != nil {
			a.also(&fx.Batch)
		}
		return nil
	})
}

type seekArgs struct {
	readerArgs
	Number    uint64 `json:"number"`
	SkipsFrom uint64 `json:"skipsFrom,omitempty"`
}

// Seek moves a reader of the change log, in every shard, to the first change that was committed at or after
// time t. A time in the future selects the end of the log. If the log does not reach back to t, the reader
// first receives a gap message, which reports the missing changes.
//
// The argument skipped has, for each shard in which the reader thereby skips changes that it wants, the row number of the
// first of them. In these shards, the reader also receives a gap message first.
//
// Seek increments the reader's generation, so that SaveCursor rejects cursors from before the move. It also
// calls the tenant's Watch callbacks.
func (l *Log) Seek(ctx context.Context, r Reader, t time.Time, skipped map[ids.Shard]uint64) error {
	return l.eachShard(func(in owner.InShard) error {
		return seekMethod.Do(ctx, l.In(r.Tenant), seekArgs{readerArgs{in, r.ID}, changelog.NumberAt(t), skipped[in.In]})
	})
}

func (l *Log) seek(ctx context.Context, at owner.Here, a *seekArgs) error {
	return l.changeReaders(ctx, at, func(_ time.Time, s *endpoint.Shard, b *wire.Batch, _ []Place) error {
		p, err := l.loadPlace(s.ID, a.ID)
		if err != nil {
			return err
		}
		to, err := l.local(l.tenant, s.ID).Seek(max(a.Number, 1))
		isAhead := to.Compare(p.Cursor) > 0
		switch {
		case isAhead && p.Cursor.HasSkipped(): // the earlier gap is still to be delivered, and grows
			to = changelog.SkippedTo(to.Number)
		case isAhead && a.SkipsFrom != 0:
			to = changelog.SkippedTo(to.Number)
			p.Since = a.SkipsFrom - 1
		default:
			p.Since = 0
		}
		p.Cursor = to
		p.Generation++
		p.Put(b)
		return err
	})
}

// End returns the position just after all changes that are currently committed to a tenant's logs. The
// tenant must have at least one registered reader.
func (l *Log) End(ctx context.Context, tenant string) (Position, error) {
	return owner.AskLeaders(l.Options.Door, func(shard ids.Shard) (changelog.Cursor, error) {
		return endMethod.Call(ctx, l.In(tenant), owner.In(shard))
	})
}

func (l *Log) end(ctx context.Context, at owner.Here, _ *owner.InShard) (changelog.Cursor, error) {
	if err := l.Options.Door.Barrier(ctx, at.Shard()); err != nil {
		return changelog.Cursor{}, err
	}
	last, err := l.local(l.tenant, at.Shard()).Last()
	if err == nil && last.Number == 0 {
		err = errNoReader
	}
	leaderErr := l.Options.Door.Leads(at.Shard())
	return changelog.Behind(last.Number), cmp.Or(leaderErr, err)
}
