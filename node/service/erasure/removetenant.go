package erasure

import (
	"cmp"
	"context"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/node/core/owner"
)

// ofRemovedTenants takes the place of the tenant in the key of a cut-off that combines the erasures of removed tenants. No
// tenant can have this name. Such a record applies to no device that exists. It has only former tenants, from which the
// recovery of a device learns what must not return from a backup.
const ofRemovedTenants = "/"

var dropCutoffs = owner.NewVoid("dropCutoffs", owner.Again, (*Service).dropCutoffs)

// RemoveTenant deletes the cut-offs of a tenant, which is given by its stored name. Archives and recoveries still learn
// of its erasures.
func (s *Service) RemoveTenant(ctx context.Context, tenant string) error {
	_, err := owner.AskShards(s.door.Env.Shards, func(shard ids.Shard) (owner.Nothing, error) {
		return dropCutoffs.Call(ctx, s.In(tenant), owner.In(shard))
	})
	return err
}

func (s *Service) dropCutoffs(ctx context.Context, at owner.Here, _ *owner.InShard) error {
	if err := s.leaveToArchives(ctx, at); err != nil {
		return err
	}
	if err := s.leaveToRecoveries(ctx, at); err != nil {
		return err
	}
	return at.DeletePrefix(ctx, s.door.Env.State, wire.ClassCutoff, wire.DeletionPrefix(s.tenant))
}

// leaveToRecoveries adds the tenant's erasures to those of the tenants that were removed before it.
func (s *Service) leaveToRecoveries(ctx context.Context, at owner.Here) error {
	s.removals.Lock()
	defer s.removals.Unlock()
	state := s.door.Env.State
	now := s.door.Env.RecordTime(time.Now())
	prefix := wire.DeletionPrefix(s.tenant)
	var b wire.Batch
	var unread error
	err := history.WalkCutoffs(state, at.Shard(), prefix, wire.PrefixEnd(prefix), func(c *history.StoredCutoff) bool {
		if c.Until.IsZero() {
			return true
		}
		var left history.Cutoff
		left, unread = history.ReadCutoff(state, at.Shard(), ofRemovedTenants, c.Device)
		left.Erased = timing.Max(left.Erased, c.Erased)
		left.Misdated = left.Misdated.With(c.Misdated)
		for _, former := range c.Former {
			left.AddFormer(former)
		}
		left.AddFormer(history.FormerTenant{Tenant: s.tenant, Left: now, Until: c.Until})
		b.Put(wire.ClassCutoff, history.CutoffKey(ofRemovedTenants, c.Device), left.Append(nil))
		return unread == nil
	})
	if err := cmp.Or(err, unread); err != nil {
		return err
	}
	return at.Commit(ctx, &b)
}
