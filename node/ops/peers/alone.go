package peers

import (
	"cmp"
	"context"

	"dormouse/cluster/shards"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/ops/health"
)

// Local describes the node that serves a request about the cluster.
type Local struct {
	Node                wire.Node
	Name, Zone, Version string
	Program             format.Range // the format levels that the release reads
	ShardCount          ids.Shards
	Engine              *shards.Engine
	Health              func() health.Model
}

// Alone presents a single node to the API as a cluster of one. It rejects the requests that need other nodes.
// [Among] is its counterpart for the member of a cluster.
type Alone struct {
	Local
	ReloadNode func() error // makes the node read its settings, keys and certificates again
}

// Self implements api.Cluster.
func (o Alone) Self(context.Context) (api.Node, error) {
	n := int(o.ShardCount)
	return api.Node{
		Name: o.Name, ID: o.Node.ID.String(), Zone: o.Zone, State: "alone", Incarnation: o.Node.Incarnation,
		Replicas: n, Leads: n, Self: true, Version: o.Version,
		Formats: DescribeLevels(o.Program), Fault: cmp.Or(o.Health().Faults(o.Node.ID)...),
	}, nil
}

// Nodes implements api.Cluster.
func (o Alone) Nodes(ctx context.Context) ([]api.Node, error) {
	n, err := o.Self(ctx)
	return []api.Node{n}, err
}

// Shards implements api.Cluster.
func (o Alone) Shards(context.Context) ([]api.ShardGroup, error) {
	var list []api.ShardGroup
	for _, id := range o.ShardCount.All() {
		if s, ok := o.Engine.Status(id); ok {
			list = append(list, describeGroup(s, nil, func(ids.Node) string { return o.Name }))
		}
	}
	return list, nil
}

// Drain implements api.Cluster.
func (o Alone) Drain(context.Context, string, bool, ...string) error {
	return api.Refuse(api.ErrConflict, "The node cannot be drained, because there is no other node to move its data to.")
}

// Remove implements api.Cluster.
func (o Alone) Remove(context.Context, string) error {
	return api.Refuse(api.ErrConflict, "No node can be removed, because this server is a single node and not part of a cluster.")
}

// Recover implements api.Cluster, for a node that is alone: it has its majority.
func (o Alone) Recover(context.Context, ids.Shard) error {
	return api.Refuse(api.ErrConflict, "No recovery is needed, because this server is a single node that leads all shards.")
}

// Reload implements api.Cluster.
func (o Alone) Reload(context.Context) (map[string]string, error) {
	if err := o.ReloadNode(); err != nil {
		return map[string]string{o.Name: err.Error()}, nil
	}
	return map[string]string{}, nil
}

// ReportedShards returns the shards that this node's metrics describe, which are all shards.
func (o Alone) ReportedShards() ([]api.ShardGroup, error) { return o.Shards(context.Background()) }
