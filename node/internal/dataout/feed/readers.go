package feed

import (
	"context"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/changelog"
	"dormouse/node/backend"
	"dormouse/node/owner"
)

// MaxReaders bounds the readers of a tenant.
const MaxReaders = 1024

var (
	registerMethod   = owner.New("registerReader", owner.Again, (*Log).register)
	unregisterMethod = owner.NewVoid("unregisterReader", owner.Again, (*Log).unregister)
	dropMethod       = owner.NewVoid("dropChanges", owner.Again, (*Log).drop)
)

type readerArgs struct {
	inShard
	ID uint64 `json:"reader,string"`
}

type registerArgs struct {
	readerArgs
	Service changelog.Service `json:"service,omitempty"`
	Kinds   changelog.Kinds   `json:"kinds"`
	Lease   time.Duration     `json:"lease,omitempty"`
	from    time.Time         // of RegisterAt, which never travels
}

// Register makes a reader in every shard, and returns when all have committed it. From then on its
// kinds are logged. If it fails, some shards may have the reader: repeat it, or call Unregister.
//
// For a reader that exists it sets the kinds and the lease, and keeps the cursors. It returns the
// stored cursors of a reader without a lease, and the end of the log for one with a lease. A lease
// of 0 is none. A reader with a lease holds no rows back from trimming.
func (l *Log) Register(ctx context.Context, r Reader, kinds changelog.Kinds, lease time.Duration) (Position, error) {
	if err := l.requireLevel(); err != nil {
		return nil, err
	}
	return owner.AskShards(l.env.Shards, func(shard ids.Shard) (changelog.Cursor, error) {
		return registerMethod.Call(ctx, l.In(r.Tenant), registerArgs{readerArgs: readerArgs{inShard{shard}, r.ID}, Service: r.Service, Kinds: kinds, Lease: lease})
	})
}

// RegisterAt is Register in one shard, without a lease: it repairs a missing reader. Unless from
// is zero, a new reader begins at that time, and so with a gap if the log lacks anything since.
func (l *Log) RegisterAt(ctx context.Context, at owner.Here, r Reader, kinds changelog.Kinds, from time.Time) error {
	if err := l.requireLevel(); err != nil {
		return err
	}
	_, err := l.In(r.Tenant).register(ctx, at, &registerArgs{readerArgs: readerArgs{ID: r.ID}, Service: r.Service, Kinds: kinds, from: from})
	return err
}

func (l *Log) requireLevel() error {
	return format.Require(l.env.FormatLevel(), format.Third, "send data out")
}

func (l *Log) register(ctx context.Context, at owner.Here, a *registerArgs) (start changelog.Cursor, err error) {
	if a.Kinds == 0 || a.Kinds&^changelog.AllKinds != 0 {
		return start, backend.Refuse(backend.ErrUnprocessable, "A reader needs some of the kinds %s.", changelog.AllKinds)
	}
	err = l.changeReaders(ctx, at, func(now time.Time, s *endpoint.Shard, b *wire.Batch, readers []Place) error {
		log := l.local(l.tenant, s.ID)
		i := slices.IndexFunc(readers, func(p Place) bool { return p.Reader.ID == a.ID })
		if i < 0 && len(readers) >= MaxReaders {
			return backend.Refuse(backend.ErrLimit, "A tenant can have %d subscriptions and streams.", MaxReaders)
		}
		end, err := s.Log.Admit(b, now, log, readers, a.Kinds)
		p := Place{Reader: Reader{Tenant: l.tenant, ID: a.ID, Service: a.Service}, Generation: 1, Cursor: end}
		if i >= 0 {
			p = readers[i]
		}
		if a.Kinds&^p.Kinds != 0 {
			p.Since = end.Number
		}
		if from := changelog.NumberAt(a.from); i < 0 && !a.from.IsZero() && from <= end.Number && err == nil {
			p.Cursor, err = log.Seek(from)
			p.Since = 0
		}
		p.Kinds, p.Lease, start = a.Kinds, time.Time{}, p.Cursor
		if a.Lease > 0 {
			p.Lease, start = now.Add(a.Lease), end
		}
		if i < 0 || p != readers[i] || b.Len() > 0 {
			p.Put(b)
		}
		return err
	})
	return start, err
}

// Unregister deletes a reader and its dead letters in every shard. A tenant's rows go with its
// last reader. It may be repeated.
func (l *Log) Unregister(ctx context.Context, r Reader) error {
	if l.requireLevel() != nil {
		return nil // there are no readers, and other nodes may not know the method
	}
	return l.eachShard(func(in inShard) error { return unregisterMethod.Do(ctx, l.In(r.Tenant), readerArgs{in, r.ID}) })
}

// UnregisterAt is Unregister in one shard: it removes an orphan.
func (l *Log) UnregisterAt(ctx context.Context, at owner.Here, r Reader) error {
	return l.In(r.Tenant).unregister(ctx, at, &readerArgs{ID: r.ID})
}

func (l *Log) unregister(ctx context.Context, at owner.Here, a *readerArgs) error {
	return l.deleteReaders(ctx, at, func(_ time.Time, p *Place) bool { return p.Reader.ID == a.ID })
}

func (l *Log) deleteReaders(ctx context.Context, at owner.Here, goes func(now time.Time, p *Place) bool) error {
	return l.changeReaders(ctx, at, func(now time.Time, _ *endpoint.Shard, b *wire.Batch, readers []Place) error {
		for i := range readers {
			if goes(now, &readers[i]) {
				readers[i].Reader.Delete(b)
			}
		}
		return nil
	})
}

// RemoveTenant deletes the logs of a tenant, its readers and their dead letters.
func (l *Log) RemoveTenant(ctx context.Context, tenant string) error {
	if l.requireLevel() != nil {
		return nil
	}
	return l.eachShard(func(in inShard) error { return dropMethod.Do(ctx, l.In(tenant), in) })
}

func (l *Log) drop(ctx context.Context, at owner.Here, _ *inShard) error {
	return l.changeReaders(ctx, at, func(_ time.Time, _ *endpoint.Shard, b *wire.Batch, _ []Place) error {
		changelog.DeleteTenant(b, l.tenant)
		return nil
	})
}

// Readers returns the readers of all tenants in a shard, sorted by tenant.
func (l *Log) Readers(at owner.Here) ([]Place, error) {
	return changelog.AllReaders(l.env.State, at.Shard())
}

// readersTurn adds writes to a batch. It runs on the shard's goroutine, and gets the committed
// readers of the tenant.
type readersTurn func(now time.Time, s *endpoint.Shard, b *wire.Batch, readers []Place) error

// changeReaders commits a change of the tenant's readers. A second turn then has the shard log
// what the readers want that are committed by now, and deletes the rows if there are none. So the
// shard never logs less than a reader wants, whichever commit fails.
func (l *Log) changeReaders(ctx context.Context, at owner.Here, change readersTurn) error {
	lock := l.lockOf(l.tenant, at.Shard())
	lock.Lock()
	defer lock.Unlock()
	if err := ctx.Err(); err != nil {
		return err
	}
	wrote, first := false, false
	err := l.writeWithReaders(ctx, at, func(now time.Time, s *endpoint.Shard, b *wire.Batch, readers []Place) error {
		err := change(now, s, b, readers)
		wrote, first = b.Len() > 0, len(readers) == 0
		return err
	})
	// If this turn fails, the shard logs too much, and tend deletes rows that have no reader.
	followErr := l.writeWithReaders(ctx, at, l.followReaders)
	if wrote {
		l.noteCommit(at.Shard(), l.tenant, 0)
	}
	if wrote && first || followErr != nil {
		l.runner.Wake(at.Shard())
	}
	return err
}

func (l *Log) followReaders(_ time.Time, s *endpoint.Shard, b *wire.Batch, readers []Place) error {
	logging := s.Log.Wants(l.tenant, changelog.AllKinds) // so rows may be on their way
	s.Log.Want(l.tenant, changelog.KindsOf(readers))
	if len(readers) > 0 {
		return nil
	}
	log := l.local(l.tenant, s.ID)
	last, err := log.Last()
	if logging || last.Number != 0 {
		log.Delete(b)
	}
	return err
}

// writeWithReaders runs a turn and waits for its commit, even if ctx ends: the caller holds the
// log's lock until then.
func (l *Log) writeWithReaders(ctx context.Context, at owner.Here, turn readersTurn) error {
	return at.Write(context.WithoutCancel(ctx), func(now time.Time, s *endpoint.Shard, fx *endpoint.Effects) error {
		readers, err := l.local(l.tenant, s.ID).Readers()
		if err != nil {
			return err
		}
		return turn(now, s, &fx.Batch, readers)
	})
}
