package app

import (
	"context"

	"dormouse/codec/ids"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/ops/doctor"
	"dormouse/node/ops/health"
	"dormouse/node/ops/peers"
)

// membership is the part of api.Cluster in which a single node differs from the member of a cluster.
type membership interface {
	Self(context.Context) (api.Node, error)
	Nodes(context.Context) ([]api.Node, error)
	Shards(context.Context) ([]api.ShardGroup, error)
	ReportedShards() ([]api.ShardGroup, error)
	Drain(ctx context.Context, name string, keep bool, consent ...string) error
	Remove(ctx context.Context, name string) error
	Recover(context.Context, ids.Shard) error
	Reload(context.Context) (map[string]string, error)
}

// clusterAPI joins the parts that implement api.Cluster.
type clusterAPI struct {
	membership
	peers.Upgrader
	a *App
}

// cluster answers the API's questions about nodes. It must not be called before the engine has been opened.
func (a *App) cluster() clusterAPI {
	local := peers.Local{
		Node: a.self, Name: a.name(), Zone: a.config.Zone, Version: a.version,
		Program: a.formats.Program(), ShardCount: a.store.Shards(), Engine: a.engine, Health: a.health,
	}
	if a.peers == nil {
		return clusterAPI{peers.Alone{Local: local, ReloadNode: a.Reload}, a.upgrader(), a}
	}
	return clusterAPI{peers.Among{Local: local, Peers: a.peers}, a.upgrader(), a}
}

// nameOf is the name of a node, 0 for this one.
func (a *App) nameOf(id ids.Node) string {
	if id == 0 || id == a.self.ID {
		return a.name()
	}
	if a.peers != nil {
		if nodes, err := a.peers.Nodes(); err == nil {
			for i := range nodes {
				if nodes[i].ID == id {
					return nodes[i].Name
				}
			}
		}
	}
	return id.String()
}

func (a *App) newProgressService() serviceEntry {
	a.transfers = &peers.Transfers{
		Store: a.store, Engine: a.engine, Cluster: a.cluster(), Health: a.health,
		Ask: func(ctx context.Context, n api.Node, r peers.ProgressRequest) *health.RedundancyReport {
			return a.processes.Ask(ctx, n, doctor.NodeRequest{Progress: &r}).Progress
		},
	}
	return serviceEntry{Name: "progress of copying replicas", Run: a.transfers.Run, Routes: admin.ProgressRoutes(a.transfers.Progress)}
}
