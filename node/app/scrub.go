package app

import (
	"context"
	"slices"

	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/ops/doctor"
	"dormouse/node/ops/repair"
)

// openScrub creates the services that verify files, compare replicas and repair damage.
func (a *App) openScrub(Options) error {
	a.scrub = repair.NewScrubber(repair.ScrubOptions{
		Dir: a.config.Data, Name: a.name(), Store: a.store, Engine: a.engine, Health: a.health, Log: a.logger,
		Paced: func(ctx context.Context, work func(context.Context) error) error {
			return a.door.Pacer.Run(ctx, owner.ScrubWork, work)
		},
		Members: func(ctx context.Context) ([]api.Node, error) {
			nodes, err := a.cluster().Nodes(ctx)
			return slices.DeleteFunc(nodes, func(n api.Node) bool { return n.State == "joining" || n.State == "foreign" }), err
		},
		Ask: func(ctx context.Context, to api.Node, m repair.ScrubMessage) *repair.ScrubResponse {
			return a.processes.Ask(ctx, to, doctor.NodeRequest{Scrub: &m}).Scrub
		},
		RereadInBackup: func(ctx context.Context, shard ids.Shard) error { return a.backups.Reread(ctx, shard) },
		MendKeyFile:    a.sealKeys.MendFile,
	})
	a.healing = &repair.SelfRepair{
		Self: a.self.ID, Name: a.name(), Store: a.store, Engine: a.engine, Scrub: a.scrub, Health: a.health, Log: a.logger, Fail: a.fail,
		AskToRebuild: func(ctx context.Context, r repair.RebuildRequest) repair.RebuildDecision {
			return askToRebuild(ctx, a.config, r)
		},
	}
	if a.peers != nil {
		a.healing.Cluster = a.peers
	}
	a.healing.SetOff(a.config.RepairAfter == 0)
	return nil
}
