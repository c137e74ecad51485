package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"slices"
	"time"

	"dormouse/cluster/stream"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/node/config"
	"dormouse/node/ops/certs"
	"dormouse/node/ops/health"
	"dormouse/node/ops/peers"
	"dormouse/node/ops/repair"
	"dormouse/persistence/store"
)

const (
	askToRebuildEvery = time.Second
	// rewriteMemberEvery is how soon a member's record outside the store is written again if it has been damaged.
	rewriteMemberEvery = time.Minute
	// reverifyAfter is how long a rebuild that lacks room waits before it has the other nodes verified again.
	reverifyAfter = 10 * time.Minute
)

// Rebuild prepares a member whose data is damaged to start again empty. The argument cause is the error of New,
// Start or Failed, after which the node must have been stopped. Rebuild waits until the cluster gives its
// permission, and returns nil if the caller should then call New again. Any other cause is returned as it is.
func Rebuild(c config.Config, o Options, cause error) error {
	if c.Cluster == "" || !errors.Is(cause, store.ErrDamaged) {
		return cause
	}
	ctx := cmp.Or(o.Context, context.Background())
	logger := cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	request := repair.RebuildRequest{Cause: cause.Error()}
	if damage, isDescribed := errors.AsType[*store.DamageError](cause); isDescribed {
		request.Cause = damage.What
	}
	for ctx.Err() == nil {
		d := repair.RebuildDecision{Obstacle: errHealingOff.Error(), IsFinal: true}
		if c.RepairAfter != 0 {
			d = askToRebuild(ctx, c, request)
		}
		switch {
		case d.IsPermitted:
			logger.Error("the data is damaged, so this node is rebuilding itself from the other nodes", "damage", request.Cause)
			return repair.RebuildDir(c.Data).Enter(repair.RebuildMoving)
		case d.IsFinal:
			return fmt.Errorf("%w. The node does not rebuild itself, because %s", cause, d.Obstacle)
		case d.Obstacle != request.Obstacle:
			logger.Error("the data is damaged, and this node waits until it may rebuild itself", "damage", request.Cause, "reason", d.Obstacle)
		}
		request.Obstacle = d.Obstacle
		timing.Sleep(ctx, askToRebuildEvery)
	}
	return fmt.Errorf("%w while the node was waiting to rebuild itself", ErrInterrupted)
}

func askToRebuild(ctx context.Context, c config.Config, request repair.RebuildRequest) repair.RebuildDecision {
	dir := repair.RebuildDir(c.Data)
	if obstacle := dir.Obstacle(time.Now()); obstacle != "" {
		return repair.RebuildDecision{Obstacle: obstacle, IsFinal: true}
	}
	dial, err := strangerOptions(c)
	if err != nil {
		return repair.RebuildDecision{Obstacle: fmt.Sprintf("its certificate cannot be loaded (%v)", err), IsFinal: true}
	}
	member := dir.Member()
	request.Node = member.Node
	return peers.AskToRebuild(ctx, member.Addresses(c.Join), dial, request)
}

// strangerOptions returns the options with which a node calls other nodes under a random ID, while it has no open store.
func strangerOptions(c config.Config) (stream.DialOptions, error) {
	dial := stream.DialOptions{Self: wire.Node{ID: newNodeID(), Incarnation: 1}, Cluster: c.ClusterName}
	if c.ClusterCert == "" {
		return dial, nil
	}
	identity, err := certs.LoadIdentity(c.ClusterCert, c.ClusterKey, c.ClusterCA)
	if err != nil {
		return dial, err
	}
	dial.Identity = identity.Credentials
	return dial, nil
}

// stopForRebuild makes a running node fail with its damage, but only if the cluster can do without it.
func (a *App) stopForRebuild(ctx context.Context, own health.Report) error {
	damage := store.DamageOfLostFile(own.Disk.LostFile)
	for _, d := range a.store.Health().Damage {
		if d.AffectsNode {
			damage = d
		}
	}
	d := askToRebuild(ctx, a.config, repair.RebuildRequest{Cause: damage.String()})
	if !d.IsPermitted {
		return errors.New(d.Obstacle)
	}
	a.fail(damage.Err())
	return nil
}

// resumeRebuild gives a node that is being rebuilt the settings of a replacement.
func (a *App) resumeRebuild(Options) (err error) {
	a.healing.isOff.Store(a.config.RepairAfter == 0)
	a.member, err = repair.RebuildDir(a.config.Data).Prepare()
	if a.member.Phase != "" {
		a.config.Join = a.member.Addresses(a.config.Join)
		a.config.Replace = true
	}
	return err
}

// protectMembership keeps a member that has lost its whole store from founding a second cluster.
func (a *App) protectMembership(o *store.Options) {
	wasMember := len(a.member.Peers) > 0
	o.HasReplicas = wasMember && a.config.Cluster != ""
	if !a.config.Replace && (wasMember || repair.RebuildDir(a.config.Data).HasDamagedFiles()) {
		o.Create = func() (ids.Shards, ids.Key, error) {
			return 0, ids.Key{}, store.Damage{File: "MANIFEST-*", What: "of this cluster member is missing"}.Err()
		}
	}
}

// noteNewIdentity records that the new store of a rebuild is complete enough to be kept.
func (a *App) noteNewIdentity(Options) error {
	if a.member.Phase != repair.RebuildJoining {
		return nil
	}
	return repair.RebuildDir(a.config.Data).Enter(repair.RebuildCopying)
}

// recordMember completes a rebuild, and then keeps the record that the next one needs up to date, until ctx ends.
func (a *App) recordMember(ctx context.Context) {
	if a.member.Phase != "" {
		a.completeRebuild(ctx)
	}
	var saved repair.RebuildMember
	var savedAt time.Time
	for a.peers != nil && ctx.Err() == nil {
		m, isKnown := a.describeMember()
		if isKnown && (!reflect.DeepEqual(m, saved) || time.Since(savedAt) >= rewriteMemberEvery) {
			saved = m
			savedAt = time.Now()
			err := repair.RebuildDir(a.config.Data).Save(m)
			if err != nil {
				a.logger.Warn("cannot record the other nodes, which this node needs in order to rebuild itself", "error", err)
			}
		}
		timing.Sleep(ctx, healEvery)
	}
}

func (a *App) describeMember() (m repair.RebuildMember, isKnown bool) {
	own := a.describeHealth()
	m = repair.RebuildMember{Node: a.self.ID, HasDiverged: len(own.Diverged) > 0}
	for _, r := range a.peers.Members() {
		if r.ID == a.self.ID {
			isKnown = true
		} else {
			m.Peers = append(m.Peers, r.Addr.String())
		}
	}
	return m, isKnown && own.Disk.LostFile == ""
}

// completeRebuild waits until the node has all its replicas again, and then deletes the damaged files.
func (a *App) completeRebuild(ctx context.Context) {
	dir := repair.RebuildDir(a.config.Data)
	var verifiedAt time.Time
	for ; ctx.Err() == nil; timing.Sleep(ctx, healEvery) {
		_, isCopying := a.peers.Copying()
		var err error
		switch {
		case slices.ContainsFunc(a.peers.Members(), func(r peers.Record) bool { return r.ID == a.member.Node }):
			_ = a.peers.Remove(ctx, a.member.Node.String()) // it is replaced by name, unless it was named after its ID
		case !isCopying:
			err = dir.Finish(time.Now())
			if err == nil {
				a.logger.Warn("this node has rebuilt itself; check its disk")
				return
			}
		case len(a.health().WithoutRoom(a.self.ID)) > 0 && dir.HasDamagedFiles() && time.Since(verifiedAt) >= reverifyAfter:
			err = a.scrub.VerifyOthers(ctx)
			verifiedAt = time.Now()
			if err == nil {
				a.logger.Warn("deleting the damaged files early, because the rebuild needs their room and the other replicas are intact")
				err = dir.DeleteDamagedFiles()
			}
		}
		if err != nil {
			a.logger.Error("cannot delete the damaged files yet", "error", err)
		}
	}
}
