package app

import (
	"cmp"
	"context"
	"time"

	"dormouse/codec/wire"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/ops/backup"
	"dormouse/node/ops/peers"
)

// openRestoredPart checks whether the data is one part of a restore onto several nodes.
func (a *App) openRestoredPart(Options) (err error) {
	if a.restore, err = backup.OpenAssembly(a.store); err != nil {
		return err
	}
	return a.restore.CheckSettings(a.config.Cluster != "", len(a.config.Join) > 0)
}

// awaitOtherParts holds up the start of a node with a restored part until all other parts are present. Meanwhile,
// the node has no sockets for devices, and its HTTP listener only says what is missing.
func (a *App) awaitOtherParts(Options) error {
	if _, isWaiting := a.restore.Incomplete(); !isWaiting {
		return nil
	}
	if a.config.HTTP != "" {
		if err := a.openWeb(); err != nil {
			return err
		}
		server, err := admin.StartUnavailable(admin.Options{Address: a.config.HTTP, TLS: a.speaks(), Logger: a.logger}, a.restoreCondition)
		if err != nil {
			return err
		}
		defer func() {
			ctx, cancel := context.WithTimeout(a.starts, time.Second)
			defer cancel()
			_ = server.Shutdown(ctx) // a client that is cut off would only have received a 503
		}()
	}
	err := a.restore.Complete(a.starts, backup.AssemblyOptions{
		Self: peers.Record{ID: a.self.ID, Name: a.name(), Zone: a.config.Zone, Addr: a.peers.Addr(), Reads: a.formats.Program()},
		Join: a.config.Join, ClusterKeys: a.again.clusterKeys, Call: a.peers.CallRestore, Log: a.logger,
		Audit: func(b *wire.Batch, parts []backup.PartRecord) error {
			return backup.AuditParts(a.store, b, time.Now(), parts)
		},
	})
	interruptErr := a.interrupted()
	return cmp.Or(interruptErr, err)
}

func (a *App) restoreCondition() api.Condition {
	if why, isWaiting := a.restore.Incomplete(); isWaiting {
		return api.Condition{Name: "restore", Detail: why.Error(), Finding: why}
	}
	return api.Condition{Name: "restore", Detail: "The node is starting."}
}
