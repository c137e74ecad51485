package repair

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/ops/health"
	"dormouse/persistence/store"
)

// HealerStore is persistence/store.
type HealerStore interface {
	Health() store.Health
	CutOut(context.Context, store.Damage) error
	MarkFilled(ids.Shard) error
}

// HealerEngine is cluster/shards.
type HealerEngine interface {
	Status(ids.Shard) (shards.Status, bool)
	Resync(shard ids.Shard, from ids.Node, written func() error, done func(error))
}

// HealerCluster is node/ops/peers.
type HealerCluster interface {
	ReportOf(ids.Node) health.Report
	KnownLeader(ids.Shard) ids.Node
}

// Healer repairs one node. Its methods must be called one at a time, because a replica that is being copied must
// not get a new hole.
type Healer struct {
	Self    ids.Node
	Store   HealerStore
	Engine  HealerEngine
	Cluster HealerCluster
}

// CutOutDamage removes the damage that other nodes can replace. The error says why some remains.
func (h Healer) CutOutDamage(ctx context.Context) (firstErr error) {
	for _, d := range h.Store.Health().Damage {
		if d.AffectsNode {
			continue
		}
		err := h.checkRepairable(d.Shards)
		if err == nil {
			err = h.Store.CutOut(ctx, d)
		}
		firstErr = cmp.Or(firstErr, err)
	}
	return firstErr
}

// FillHoles copies what CutOutDamage has removed, beginning with the system group.
func (h Healer) FillHoles(ctx context.Context) (firstErr error) {
	var affected []ids.Shard
	for _, hole := range h.Store.Health().Holes {
		affected = append(affected, hole.Shards...)
	}
	slices.Sort(affected)
	for _, shard := range slices.Backward(slices.Compact(affected)) {
		err := h.checkRepairable([]ids.Shard{shard})
		if err == nil {
			err = h.Replace(ctx, shard)
		}
		firstErr = cmp.Or(firstErr, err)
	}
	return firstErr
}

func (h Healer) checkRepairable(list []ids.Shard) error {
	for _, shard := range list {
		if s, _ := h.Engine.Status(shard); s.Diverged != 0 {
			return fmt.Errorf("the replica of shard %s differs from the others, and must first be saved or discarded", api.ShardName(shard))
		}
		_, err := h.Source(shard)
		if err != nil {
			return err
		}
	}
	return nil
}

// Source returns the node from which the local replica of a shard can be copied, or 0 if there is no such replica.
func (h Healer) Source(shard ids.Shard) (ids.Node, error) {
	if _, isHere := h.Engine.Status(shard); !isHere {
		return 0, nil
	}
	leader := h.Cluster.KnownLeader(shard)
	r := h.Cluster.ReportOf(leader)
	if leader == h.Self || r.Sequence == 0 || !r.IsIntact(shard) || r.Disk.HasFailed() {
		return 0, fmt.Errorf("shard %s has no intact leader on another node", api.ShardName(shard))
	}
	return leader, nil
}

// Replace makes the local replica of a shard equal to its leader's, even if it has diverged.
func (h Healer) Replace(ctx context.Context, shard ids.Shard) error {
	from, err := h.Source(shard)
	if err != nil {
		return err
	}
	markFilled := func() error { return h.Store.MarkFilled(shard) }
	done := make(chan error, 1)
	h.Engine.Resync(shard, from, markFilled, func(err error) { done <- err })
	err = timing.Await(ctx, done)
	if from == 0 && errors.Is(err, shards.ErrNoReplica) {
		return markFilled()
	}
	return err
}
