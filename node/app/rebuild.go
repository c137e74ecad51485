package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"dormouse/cluster/stream"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/config"
	"dormouse/node/ops/certs"
	"dormouse/node/ops/peers"
	"dormouse/node/ops/repair"
	"dormouse/persistence/store"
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
	ask := func(request repair.RebuildRequest) repair.RebuildDecision {
		if c.RepairAfter == 0 {
			return repair.RebuildDecision{Obstacle: repair.ErrSelfRepairOff.Error(), IsFinal: true}
		}
		return askToRebuild(ctx, c, request)
	}
	isDecided, err := repair.RebuildDir(c.Data).Begin(ctx, cause, ask, logger)
	if isDecided {
		return err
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

// resumeRebuild gives a node that is being rebuilt the settings of a replacement.
func (a *App) resumeRebuild(Options) (err error) {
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

func (a *App) recordMember(ctx context.Context) {
	if a.peers != nil {
		peers.MemberRecorder{Peers: a.peers, Dir: repair.RebuildDir(a.config.Data), AtStart: a.member, VerifyOthers: a.scrub.VerifyOthers}.Run(ctx)
	}
}
