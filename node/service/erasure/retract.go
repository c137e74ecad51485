package erasure

import (
	"context"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/codec/format"
	"dormouse/codec/wire"
	"dormouse/internal/domain/retraction"
	"dormouse/internal/util/timing"
	"dormouse/node/core/owner"
)

// leaveToArchives turns the cut-offs of a tenant that is being removed into retractions. An archive that has not run
// since an erasure would otherwise never learn of it.
func (s *Service) leaveToArchives(ctx context.Context, at owner.Here) error {
	state := s.door.Env.State
	newest, err := history.NewestRetraction(state, at.Shard())
	if err != nil || newest == 0 {
		return err
	}
	var entries []retraction.Entry
	prefix := wire.DeletionPrefix(s.tenant)
	err = history.WalkCutoffs(state, at.Shard(), prefix, wire.PrefixEnd(prefix), func(c *history.StoredCutoff) bool {
		add := func(tenant string, existed, until time.Time) {
			if until.IsZero() {
				return
			}
			e := retraction.Entry{Kind: retraction.Range, Tenant: tenant, At: existed.UnixMilli(), Source: c.Device, To: until.UnixMilli()}
			entries = append(entries, e)
			if s.door.Env.FormatLevel() >= format.Ninth { // with the name, an archive can repeat the erasure after a restore
				e.Kind = retraction.Erased
				e.Endpoint = c.Endpoint
				entries = append(entries, e)
			}
		}
		received := c.Erased // an inherited erasure may be older than the tenant
		for _, former := range c.Former {
			add(former.Tenant, former.Left, former.Until)
			received = timing.Max(received, former.Left)
		}
		add(s.tenant, received, c.Until)
		return true
	})
	if err != nil || len(entries) == 0 {
		return err
	}
	return at.Write(ctx, func(now time.Time, shard *endpoint.Shard, fx *endpoint.Effects) error {
		for _, e := range entries {
			if err := shard.Data().Retract(now, e, &fx.Batch); err != nil {
				return err
			}
		}
		return nil
	})
}
