package repair

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/ops/health"
	"dormouse/persistence/store"
)

const (
	healEvery = 500 * time.Millisecond
	// rebuildAfter gives a running node time to hand over its shards and to report its damage, and gives files that
	// were only moved time to return.
	rebuildAfter = 10 * time.Second
)

// SelfRepair watches a node's disk and replicas, and repairs what is damaged. It uses a [Healer] for damage within
// shards, and stops the node for a rebuild if the whole store is affected. On a single node, it only reports.
type SelfRepair struct {
	Self    ids.Node
	Name    string
	Store   *store.Store
	Engine  *shards.Engine
	Scrub   *Scrubber
	Cluster HealerCluster // nil for a single node
	Health  func() health.Model
	Log     *slog.Logger

	AskToRebuild func(context.Context, RebuildRequest) RebuildDecision // asks the cluster for its permission
	Fail         func(error)                                           // stops the node

	isOff     atomic.Bool
	obstacle  atomic.Pointer[string] // see health.Condition.Obstacle
	isCopying atomic.Bool
	discards  sync.Map // has each ids.Shard whose replica an operator has discarded
}

// SetOff switches automatic repairs off or on. Replicas that an operator discards are replaced in either case.
func (r *SelfRepair) SetOff(isOff bool) { r.isOff.Store(isOff) }

func (r *SelfRepair) healer() Healer {
	return Healer{Self: r.Self, Store: r.Store, Engine: r.Engine, Cluster: r.Cluster}
}

// Run repairs a member's damage until ctx ends.
func (r *SelfRepair) Run(ctx context.Context) {
	intactAt := time.Now()
	for r.Cluster != nil && ctx.Err() == nil {
		own := r.Health().Reports[r.Self]
		if !own.NeedsRebuild() {
			intactAt = time.Now()
		}
		r.replaceDiscarded(ctx)
		err := r.checkHealingIsOn()
		if err == nil {
			err = r.healer().CutOutDamage(ctx)
			if time.Since(intactAt) >= rebuildAfter {
				err = r.stopForRebuild(ctx, own)
			}
		}
		fillErr := r.healer().FillHoles(ctx)
		err = cmp.Or(err, fillErr)
		obstacle := ""
		if err != nil && (len(own.Damage) > 0 || own.NeedsRebuild()) {
			obstacle = err.Error()
		}
		r.obstacle.Store(&obstacle)
		timing.Sleep(ctx, healEvery)
	}
}

// ErrSelfRepairOff says that the operator has switched automatic repairs off.
var ErrSelfRepairOff = errors.New("--repair-after is off")

func (r *SelfRepair) checkHealingIsOn() error {
	if r.isOff.Load() {
		return ErrSelfRepairOff
	}
	return nil
}

func (r *SelfRepair) replaceDiscarded(ctx context.Context) {
	for key := range r.discards.Range {
		shard := key.(ids.Shard)
		err := r.healer().Replace(ctx, shard)
		if err != nil {
			r.Log.Warn("cannot replace a discarded replica yet", "shard", int(shard), "error", err)
			continue
		}
		r.discards.Delete(shard)
	}
}

// Discard schedules the replacement of a local replica. It returns the reason for a rejection, or "".
func (r *SelfRepair) Discard(shard ids.Shard) string {
	s, isHere := r.Engine.Status(shard)
	if r.Cluster == nil || !isHere || s.Diverged == 0 && !r.Scrub.State().Shards[shard].IsDisputed {
		return fmt.Sprintf("Node %s has no replica of shard %s that is known to differ.", r.Name, api.ShardName(shard))
	}
	_, err := r.healer().Source(shard)
	if err != nil {
		return fmt.Sprintf("The replica cannot be discarded, because %v.", err)
	}
	r.discards.Store(shard, true)
	return ""
}

// stopForRebuild makes a running node fail with its damage, but only if the cluster can do without it.
func (r *SelfRepair) stopForRebuild(ctx context.Context, own health.Report) error {
	damage := store.DamageOfLostFile(own.Disk.LostFile)
	for _, d := range r.Store.Health().Damage {
		if d.AffectsNode {
			damage = d
		}
	}
	d := r.AskToRebuild(ctx, RebuildRequest{Cause: damage.String()})
	if !d.IsPermitted {
		return errors.New(d.Obstacle)
	}
	r.Fail(damage.Err())
	return nil
}
