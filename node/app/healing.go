package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/ops/repair"
)

const (
	healEvery = 500 * time.Millisecond
	// rebuildAfter gives a running node time to hand over its shards and to report its damage, and gives files that
	// were only moved time to return.
	rebuildAfter = 10 * time.Second
)

// healing is the state of a member's repair of itself.
type healing struct {
	isOff     atomic.Bool
	obstacle  atomic.Pointer[string] // see health.Condition.Obstacle
	isCopying atomic.Bool
	discards  sync.Map // has each ids.Shard whose replica an operator has discarded
}

func (a *App) healer() repair.Healer {
	return repair.Healer{Self: a.self.ID, Store: a.store, Engine: a.engine, Cluster: a.peers}
}

// heal repairs a member's damage until ctx ends.
func (a *App) heal(ctx context.Context) {
	intactAt := time.Now()
	for a.peers != nil && ctx.Err() == nil {
		own := a.health().Reports[a.self.ID]
		if !own.NeedsRebuild() {
			intactAt = time.Now()
		}
		a.replaceDiscarded(ctx)
		err := a.checkHealingIsOn()
		if err == nil {
			err = a.healer().CutOutDamage(ctx)
			if time.Since(intactAt) >= rebuildAfter {
				err = a.stopForRebuild(ctx, own)
			}
		}
		fillErr := a.healer().FillHoles(ctx)
		err = cmp.Or(err, fillErr)
		obstacle := ""
		if err != nil && (len(own.Damage) > 0 || own.NeedsRebuild()) {
			obstacle = err.Error()
		}
		a.healing.obstacle.Store(&obstacle)
		timing.Sleep(ctx, healEvery)
	}
}

var errHealingOff = errors.New("--repair-after is off")

func (a *App) checkHealingIsOn() error {
	if a.healing.isOff.Load() {
		return errHealingOff
	}
	return nil
}

func (a *App) replaceDiscarded(ctx context.Context) {
	for key := range a.healing.discards.Range {
		shard := key.(ids.Shard)
		err := a.healer().Replace(ctx, shard)
		if err != nil {
			a.logger.Warn("cannot replace a discarded replica yet", "shard", int(shard), "error", err)
			continue
		}
		a.healing.discards.Delete(shard)
	}
}

// discardHere schedules the replacement of a local replica. It returns the reason for a rejection, or "".
func (a *App) discardHere(shard ids.Shard) string {
	s, isHere := a.engine.Status(shard)
	if a.peers == nil || !isHere || s.Diverged == 0 && !a.scrub.State().Shards[shard].IsDisputed {
		return fmt.Sprintf("Node %s has no replica of shard %s that is known to differ.", a.name(), api.ShardName(shard))
	}
	_, err := a.healer().Source(shard)
	if err != nil {
		return fmt.Sprintf("The replica cannot be discarded, because %v.", err)
	}
	a.healing.discards.Store(shard, true)
	return ""
}

// discard asks a node to replace its differing replica of a shard.
func (a *App) discard(ctx context.Context, node string, shard ids.Shard) error {
	n, _, err := processes{a}.find(ctx, node)
	if err != nil {
		return err
	}
	answer := processes{a}.ask(ctx, n, processRequest{Discard: &shard})
	if answer.Missing != "" {
		return api.Refuse(api.ErrConflict, "%s", answer.Missing)
	}
	return nil
}
