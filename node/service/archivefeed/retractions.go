package archivefeed

import (
	"context"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/retraction"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
)

// pageBytes is the stored size after which a page of retractions takes no further entry.
const pageBytes = 256 << 10

// noteArgs are the arguments of a call that adds an entry without readings to a shard's log.
type noteArgs struct {
	owner.InShard
	Kind   retraction.Kind `json:"kind"`
	Tenant string          `json:"tenant,omitempty"`
}

var noteForArchives = owner.NewVoid("noteForArchives", owner.Again, func(_ *Service, ctx context.Context, at owner.Here, a *noteArgs) error {
	return at.Write(ctx, func(now time.Time, shard *endpoint.Shard, fx *endpoint.Effects) error {
		fx.Batch.MarkEssential() // archiving readings and removing a tenant are steps towards freeing a full disk
		return shard.Data().Retract(now, retraction.Entry{Kind: a.Kind, Tenant: a.Tenant}, &fx.Batch)
	})
})

// retractTenantArgs are the arguments of the call that retracts all readings of a tenant.
type retractTenantArgs struct {
	owner.InShard
	Tenant api.ArchiveTenant `json:"tenant"`
}

var retractTenant = owner.NewVoid("retractTenant", owner.Again, func(_ *Service, ctx context.Context, at owner.Here, a *retractTenantArgs) error {
	return at.Write(ctx, func(now time.Time, shard *endpoint.Shard, fx *endpoint.Effects) error {
		fx.Batch.MarkEssential()
		return shard.Data().Retract(now, retraction.WholeTenant(access.Stored(a.Tenant.ID), a.Tenant.Created), &fx.Batch)
	})
})

// HasArchives reports whether an archive has ever been updated from the cluster.
func (s *Service) HasArchives() (bool, error) {
	newest, err := history.NewestRetraction(s.o.State, 0)
	return newest > 0, err
}

// RetractTenant tells archives to remove all readings of a tenant. The cluster must have deleted them before, because
// archives would otherwise fetch them again.
func (s *Service) RetractTenant(ctx context.Context, t api.ArchiveTenant) error {
	return retractTenant.Do(ctx, s, retractTenantArgs{Tenant: t})
}

// BeginRun implements api.ArchiveFeed.
func (s *Service) BeginRun(ctx context.Context) (run api.ArchiveRun, err error) {
	run.Newest, err = owner.AskShards(s.o.Door.Env.Shards, func(shard ids.Shard) (int64, error) {
		newest, err := history.NewestRetraction(s.o.State, shard)
		if err != nil || newest > 0 {
			return newest, err
		}
		err = noteForArchives.Do(ctx, s, noteArgs{InShard: owner.In(shard), Kind: retraction.Start})
		if err != nil {
			return 0, err
		}
		return history.NewestRetraction(s.o.State, shard)
	})
	return run, err
}

// Retractions implements api.ArchiveFeed.
func (s *Service) Retractions(_ context.Context, shard int, after int64) (api.ArchiveRetractions, error) {
	page := api.ArchiveRetractions{Entries: []retraction.Entry{}}
	if shard < 0 || shard >= int(s.o.Door.Env.Shards) {
		return page, api.Refuse(api.ErrNotFound, "There is no shard %d.", shard)
	}
	size := 0
	err := wire.Walk(s.o.State, ids.Shard(shard), wire.ClassRetraction, retraction.Key(after+1), nil, false, func(key, value []byte) (bool, error) {
		e, err := retraction.Parse(key, value)
		page.Entries = append(page.Entries, e)
		size += len(key) + len(value)
		return size < pageBytes, err
	})
	return page, err
}

// RemoveTenant tells archives that a tenant, given by its stored name, has ended. Its readings stay in them, and the
// deletions of a later tenant with the same ID must not reach those readings.
func (s *Service) RemoveTenant(ctx context.Context, tenant string) error {
	hasArchives, err := s.HasArchives()
	if err != nil || !hasArchives {
		return err
	}
	return noteForArchives.Do(ctx, s, noteArgs{Kind: retraction.TenantEnd, Tenant: tenant})
}

// Expire deletes a shard's retractions that are older than retraction.Lifetime. It keeps the last entry, which says that
// the log has been started.
func (s *Service) Expire(ctx context.Context, at owner.Here) error {
	env := s.o.Door.Env
	newest, err := history.NewestRetraction(env.State, at.Shard())
	if err != nil || newest == 0 {
		return err
	}
	oldest := env.MaintenanceTime(time.Now()).Add(-retraction.Lifetime).UnixMicro()
	end := retraction.Key(max(0, min(oldest, newest)))
	var b wire.Batch
	// A deleted range slows down later reads, so delete only one that has records.
	err = env.State.Scan(at.Shard(), wire.ClassRetraction, nil, end, false, func(_, _ []byte) bool {
		b.DeleteRange(wire.ClassRetraction, retraction.Key(0), end)
		return false
	})
	if err != nil {
		return err
	}
	return at.Commit(ctx, &b)
}
