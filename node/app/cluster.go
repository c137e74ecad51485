package app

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
	"dormouse/node/ops/peers"
)

// cluster answers the API's questions about nodes.
func (a *App) cluster() api.Cluster {
	if a.peers == nil {
		return alone{a}
	}
	return among{a}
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

// alone is a node that is all there is.
type alone struct{ a *App }

func (o alone) Self(context.Context) (api.Node, error) {
	n := int(o.a.env.Shards)
	return api.Node{
		Name: o.a.name(), ID: o.a.self.ID.String(), Zone: o.a.config.Zone, State: "alone", Incarnation: o.a.self.Incarnation,
		Replicas: n, Leads: n, Self: true, Version: o.a.version,
		Formats: levels(o.a.formats.Program()), Fault: cmp.Or(o.a.health().Faults(o.a.self.ID)...),
	}, nil
}

func (o alone) Nodes(ctx context.Context) ([]api.Node, error) {
	n, err := o.Self(ctx)
	return []api.Node{n}, err
}

func (o alone) Shards(context.Context) ([]api.ShardGroup, error) {
	var list []api.ShardGroup
	for _, id := range o.a.env.Shards.All() {
		if s, ok := o.a.engine.Status(id); ok {
			list = append(list, group(s, nil, func(ids.Node) string { return o.a.name() }))
		}
	}
	return list, nil
}

func (o alone) Drain(context.Context, string, bool) error {
	return api.Refuse(api.ErrConflict, "The node cannot be drained, because there is no other node to move its data to.")
}

func (o alone) Remove(context.Context, string) error {
	return api.Refuse(api.ErrConflict, "No node can be removed, because this server is a single node and not part of a cluster.")
}

// among is a node among others.
type among struct{ a *App }

func (o among) Nodes(context.Context) ([]api.Node, error) {
	views, err := o.a.peers.Nodes()
	if err != nil {
		return nil, err
	}
	list := make([]api.Node, len(views))
	for i, v := range views {
		list[i] = api.Node{
			Name: v.Name, ID: v.ID.String(), Zone: v.Zone, Address: v.Addr.String(), State: state(v), Incarnation: v.Incarnation,
			Replicas: v.Replicas, Leads: v.Leads, Self: v.ID == o.a.self.ID,
			Formats: levels(v.Reads), Finding: v.Finding, Repair: v.Repair, Fault: v.Fault,
		}
		if list[i].Self {
			list[i].Version = o.a.version
		}
	}
	return list, nil
}

func state(v peers.NodeView) string {
	switch {
	case v.Stranger && v.Finding.Code != "":
		return "foreign"
	case !v.Alive:
		return "down"
	case v.Stranger:
		return "joining"
	case v.Leaving:
		return "leaving"
	case v.Failing:
		return "failing"
	case v.Draining:
		return "draining"
	case v.Full:
		return "full"
	}
	return "up"
}

func (o among) Self(ctx context.Context) (api.Node, error) {
	list, err := o.Nodes(ctx)
	for _, n := range list {
		if n.Self {
			return n, err
		}
	}
	n, _ := alone(o).Self(ctx)
	n.State, n.Replicas, n.Leads = "joining", 0, 0
	return n, err
}

func (o among) Shards(ctx context.Context) ([]api.ShardGroup, error) {
	views, err := o.a.peers.Shards(ctx)
	if err != nil {
		return nil, err
	}
	return o.describeShards(views)
}

// describeShards converts shards to the form of the API, in which nodes have names.
func (o among) describeShards(views []peers.ShardView) ([]api.ShardGroup, error) {
	nodes, err := o.a.peers.Nodes()
	if err != nil {
		return nil, err
	}
	names := map[ids.Node]string{}
	for _, n := range nodes {
		names[n.ID] = n.Name
	}
	name := func(n ids.Node) string {
		if s := names[n]; s != "" {
			return s
		}
		return n.String()
	}
	list, model := make([]api.ShardGroup, len(views)), o.a.health()
	for i, v := range views {
		list[i] = group(v.Status, v.Wanted, name)
		for _, n := range nodes {
			addReplicaHealth(&list[i], v.Status, n.ID, model, name)
		}
		for _, n := range v.RemoteVoters {
			list[i].RemoteVoters = append(list[i].RemoteVoters, name(n))
		}
	}
	return list, nil
}

func group(s shards.Status, wanted []ids.Node, name func(ids.Node) string) api.ShardGroup {
	named := func(list []ids.Node) []string {
		out := make([]string, len(list))
		for i, n := range list {
			out[i] = name(n)
		}
		return out
	}
	g := api.ShardGroup{Shard: api.ShardName(s.Shard), Term: s.Term, Voters: named(s.Voters), Learners: named(s.Learners)}
	if s.Leader != 0 {
		g.Leader = name(s.Leader)
	}
	if len(s.Behind) > 0 {
		g.Behind = named(s.Behind)
	}
	if len(wanted) > 0 {
		g.Wanted = named(wanted)
	}
	return g
}

func (o among) Drain(ctx context.Context, name string, keep bool) error {
	if !keep {
		nodes, err := o.Nodes(ctx)
		if err != nil {
			return err
		}
		err = api.RequireConfirmation(ctx, (&api.Layout{Nodes: nodes}).EffectsOfDrain(name)...)
		if err != nil {
			return err
		}
	}
	return acted(name, o.a.peers.Drain(ctx, name, keep))
}

func (o among) Remove(ctx context.Context, name string) error {
	var layout api.Layout
	var err error
	if layout.Nodes, err = o.Nodes(ctx); err != nil {
		return err
	}
	if layout.Shards, err = o.Shards(ctx); err != nil {
		return err
	}
	// The leader of the system group refuses a node that runs and is not drained. If that
	// group has no majority, the refusal is a 503 which names the cause.
	at := slices.IndexFunc(layout.Nodes, func(n api.Node) bool { return n.Name == name || n.ID == name })
	if at >= 0 && slices.Contains([]string{"down", "failing", "draining"}, layout.Nodes[at].State) && layout.HasMajority(&layout.Shards[0]) {
		if against := layout.AgainstRemove(layout.Nodes[at].Name); against != "" {
			return api.Refuse(api.ErrConflict, "%s", against)
		}
	}
	return acted(name, o.a.peers.Remove(ctx, name))
}

func acted(name string, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, peers.ErrNoNode):
		return api.Refuse(api.ErrNotFound, "There is no node %q.", name)
	case errors.Is(err, peers.ErrAlive):
		return api.Refuse(api.ErrConflict, "Node %q is still running and holds data. Drain it or stop it first.", name)
	}
	return fmt.Errorf("%w: %w", api.ErrBusy, err)
}

// Recover implements api.Cluster, for a node that is alone: it has its majority.
func (o alone) Recover(context.Context, ids.Shard) error {
	return api.Refuse(api.ErrConflict, "No recovery is needed, because this server is a single node that leads all shards.")
}

// Reload implements api.Cluster.
func (o alone) Reload(context.Context) (map[string]string, error) {
	if err := o.a.Reload(); err != nil {
		return map[string]string{o.a.name(): err.Error()}, nil
	}
	return map[string]string{}, nil
}

func (o among) Recover(ctx context.Context, shard ids.Shard) error {
	if o.a.peers.ForgetLostLeader(ctx, shard); ctx.Err() != nil {
		return ctx.Err()
	}
	if s, here := o.a.engine.Status(shard); here && s.Leader == 0 {
		if newer, err := o.a.peers.NewerReplica(ctx, shard); err != nil {
			return err
		} else if newer != "" {
			return api.Refuse(api.ErrConflict, "Node %s has newer data of shard %s. Run the command against that node.", newer, api.ShardName(shard))
		}
	}
	done := make(chan error, 1)
	o.a.engine.Recover(shard, func(err error) { done <- err })
	err := timing.Await(ctx, done)
	switch {
	case errors.Is(err, shards.ErrNoReplica):
		return api.Refuse(api.ErrNotFound, "This node has no replica of shard %s.", api.ShardName(shard))
	case errors.Is(err, shards.ErrMove):
		return api.Refuse(api.ErrConflict, "Shard %s needs no recovery: %v.", api.ShardName(shard), err)
	}
	return err
}

func (o among) Reload(ctx context.Context) (map[string]string, error) {
	nodes, err := o.Nodes(ctx)
	faults := o.a.peers.ReloadAll(ctx)
	for _, n := range nodes {
		if n.State == "down" {
			faults[n.Name] = "the node was not asked to reload because it is down or unreachable; the other nodes were asked"
		}
	}
	return faults, err
}
