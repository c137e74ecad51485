package app

import (
	"context"
	"slices"

	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/ops/repair"
)

// openScrub creates the service that verifies files and compares replicas.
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
			return processes{a}.ask(ctx, to, processRequest{Scrub: &m}).Scrub
		},
		RereadInBackup: func(ctx context.Context, shard ids.Shard) error { return a.backups.Reread(ctx, shard) },
		MendKeyFile:    a.sealKeys.MendFile,
	})
	return nil
}

func (a *App) serveScrub(m repair.ScrubMessage) processAnswer {
	ctx, cancel := context.WithTimeout(context.Background(), nodeStatusTimeout)
	defer cancel()
	return processAnswer{Scrub: a.scrub.Serve(ctx, m)}
}
