package feed

import (
	"context"
	"slices"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// MaxReaders is the maximum number of change log readers (subscriptions and streams) per tenant.
const MaxReaders = 1024

var (
	registerMethod   = owner.New("registerReader", owner.Again, (*Log).register)
	unregisterMethod = owner.NewVoid("unregisterReader", owner.Again, (*Log).unregister)
	dropMethod       = owner.NewVoid("dropChanges", owner.Again, (*Log).drop)
)

type readerArgs struct {
	owner.InShard
	ID uint64 `json:"reader,string"`
}

type registerArgs struct {
	readerArgs
	Service changelog.Service `json:"service,omitempty"`
	Kinds   changelog.Kinds   `json:"kinds"`
	Lease   time.Duration     `json:"lease,omitempty"`
	from    time.Time         // set only by RegisterAt, and never sent to another node
}

// Register creates a reader of the change log in every shard, and returns when all shards have committed it.
// From then on, changes of the given kinds are logged. If the reader already exists, Register updates its
// kinds and its lease, and keeps its cursors.
//
// The lease is the time after which the reader expires:
//
//   - With a lease of 0, the reader is permanent, and Register returns its stored cursors.
//   - With any other lease, Register returns the end of the log, and the reader does not keep log rows from
//     being trimmed.
//
// If Register fails, the reader may exist in some shards, so the caller must either retry or call Unregister.
func (l *Log) Register(ctx context.Context, r Reader, kinds changelog.Kinds, lease time.Duration) (Position, error) {
	return owner.AskLeaders(l.Options.Door, func(shard ids.Shard) (changelog.Cursor, error) {
		return registerMethod.Call(ctx, l.In(r.Tenant), registerArgs{readerArgs: readerArgs{owner.In(shard), r.ID}, Service: r.Service, Kinds: kinds, Lease: lease})
	})
}

// RegisterAt restores a missing change log reader in a single shard that this node leads. The reader does not
// expire. If the argument from is not zero, a new reader starts at that time. If the log lacks any changes
// since that time, the reader first receives a gap message.
func (l *Log) RegisterAt(ctx context.Context, at owner.Here, r Reader, kinds changelog.Kinds, from time.Time) error {
	_, err := l.In(r.Tenant).register(ctx, at, &registerArgs{readerArgs: readerArgs{ID: r.ID}, Service: r.Service, Kinds: kinds, from: from})
	return err
}

// register runs at a shard's leader, and creates or updates a reader there. It returns the cursor at
// which the reader should start.
func (l *Log) register(ctx context.Context, at owner.Here, a *registerArgs) (start changelog.Cursor, err error) {
	if a.Kinds == 0 || a.Kinds&^changelog.AllKinds != 0 {
		return start, api.Refuse(api.ErrUnprocessable, "A subscription or stream must select one or more of the kinds %s.", changelog.AllKinds)
	}
	err = l.changeReaders(ctx, at, func(now time.Time, s *endpoint.Shard, b *wire.Batch, readers []Place) error {
		log := l.local(l.tenant, s.ID)
		i := slices.IndexFunc(readers, func(p Place) bool { return p.Reader.ID == a.ID })
		if i < 0 && len(readers) >= MaxReaders {
			return api.Refuse(api.ErrLimit, "The tenant has reached its limit of %d subscriptions and streams.", MaxReaders)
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
		p.Kinds = a.Kinds
		p.Lease = time.Time{}
		start = p.Cursor
		if a.Lease > 0 {
			p.Lease = now.Add(a.Lease)
			start = end
		}
		if i < 0 || p != readers[i] || b.Len() > 0 {
			p.Put(b)
		}
		return err
	})
	return start, err
}

// Unregister deletes a reader and its dead letters from every shard. Deleting a tenant's last reader
// also deletes the tenant's log rows. Unregister is idempotent.
func (l *Log) Unregister(ctx context.Context, r Reader) error {
	return l.eachShard(func(in owner.InShard) error { return unregisterMethod.Do(ctx, l.In(r.Tenant), readerArgs{in, r.ID}) })
}

// UnregisterAt deletes a reader and its dead letters from a single shard that this node leads. It is
// used to remove orphaned readers.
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

// RemoveTenant deletes a tenant's change logs, readers and dead letters from every shard.
func (l *Log) RemoveTenant(ctx context.Context, tenant string) error {
	return l.eachShard(func(in owner.InShard) error { return dropMethod.Do(ctx, l.In(tenant), in) })
}

func (l *Log) drop(ctx context.Context, at owner.Here, _ *owner.InShard) error {
	return l.changeReaders(ctx, at, func(_ time.Time, _ *endpoint.Shard, b *wire.Batch, _ []Place) error {
		changelog.DeleteTenant(b, l.tenant)
		return nil
	})
}

// Readers returns the stored state of the change log readers of all tenants in a shard, sorted by
// tenant.
func (l *Log) Readers(at owner.Here) ([]Place, error) {
	return changelog.AllReaders(l.env.State, at.Shard())
}

// readersEdit is a function that changes a tenant's log readers by adding writes to the batch b. It
// runs on the shard's goroutine, and receives the tenant's committed readers.
type readersEdit func(now time.Time, s *endpoint.Shard, b *wire.Batch, readers []Place) error

// changeReaders adds, updates or removes a tenant's change log readers in one shard, using two commits. The
// first commit applies the callback change. The second makes the shard log exactly the kinds of changes that
// the resulting readers need, and deletes the log if no reader is left. This order ensures that the shard
// never logs less than a reader needs, whichever commit fails.
func (l *Log) changeReaders(ctx context.Context, at owner.Here, change readersEdit) error {
	lock := l.lockOf(l.tenant, at.Shard())
	lock.Lock()
	defer lock.Unlock()
	if err := ctx.Err(); err != nil {
		return err
	}
	wrote := false
	first := false
	err := l.writeWithReaders(ctx, at, func(now time.Time, s *endpoint.Shard, b *wire.Batch, readers []Place) error {
		err := change(now, s, b, readers)
		wrote = b.Len() > 0
		first = len(readers) == 0
		return err
	})
	// If this second step fails, the shard merely logs too much, and tend later deletes the rows that
	// have no reader.
	followErr := l.writeWithReaders(ctx, at, l.followReaders)
	if wrote {
		l.noteCommit(at.Shard(), l.tenant, 0)
	}
	if wrote && first || followErr != nil {
		l.runner.Wake(at.Shard())
	}
	return err
}

// followReaders makes a shard log exactly the kinds of changes that the tenant's readers need, by adding
// writes to b. If there are no readers, it deletes the tenant's change log. It is a callback for
// writeWithReaders.
func (l *Log) followReaders(_ time.Time, s *endpoint.Shard, b *wire.Batch, readers []Place) error {
	logging := s.Log.Wants(l.tenant, changelog.AllKinds) // if true, some rows may not be committed yet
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

// writeWithReaders runs the callback turn on the shard's goroutine, passing it the tenant's committed log
// readers, and commits the callback's writes. It waits for the commit even if ctx ends, because the caller
// must not release the log's lock before then.
func (l *Log) writeWithReaders(ctx context.Context, at owner.Here, turn readersEdit) error {
	return at.Write(context.WithoutCancel(ctx), func(now time.Time, s *endpoint.Shard, fx *endpoint.Effects) error {
		readers, err := l.local(l.tenant, s.ID).Readers()
		if err != nil {
			return err
		}
		return turn(now, s, &fx.Batch, readers)
	})
}
