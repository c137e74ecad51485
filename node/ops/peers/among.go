package peers

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/ops/health"
)

// Among serves the API's requests about nodes and shards on the member of a cluster. It translates node IDs to
// names, and rejects changes that would endanger data.
type Among struct {
	Local
	Peers *Peers
}

// Nodes implements api.Cluster.
func (o Among) Nodes(context.Context) ([]api.Node, error) {
	views, err := o.Peers.Nodes()
	if err != nil {
		return nil, err
	}
	list := make([]api.Node, len(views))
	for i, v := range views {
		list[i] = api.Node{
			Name: v.Name, ID: v.ID.String(), Zone: v.Zone, Address: v.Addr.String(), State: stateOf(v), Incarnation: v.Incarnation,
			Replicas: v.Replicas, Leads: v.Leads, Self: v.ID == o.Node.ID,
			Formats: DescribeLevels(v.Reads), Finding: v.Finding, Repair: v.Repair, Fault: v.Fault,
		}
		if list[i].Self {
			list[i].Version = o.Version
		}
	}
	return list, nil
}

func stateOf(v NodeView) string {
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

// Self implements api.Cluster.
func (o Among) Self(ctx context.Context) (api.Node, error) {
	list, err := o.Nodes(ctx)
	for _, n := range list {
		if n.Self {
			return n, err
		}
	}
	n, _ := Alone{Local: o.Local}.Self(ctx)
	n.State, n.Replicas, n.Leads = "joining", 0, 0
	return n, err
}

// Shards implements api.Cluster.
func (o Among) Shards(ctx context.Context) ([]api.ShardGroup, error) {
	views, err := o.Peers.Shards(ctx)
	if err != nil {
		return nil, err
	}
	return o.describeShards(views)
}

// describeShards converts shards to the form of the API, in which nodes have names.
func (o Among) describeShards(views []ShardView) ([]api.ShardGroup, error) {
	nodes, err := o.Peers.Nodes()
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
	list, model := make([]api.ShardGroup, len(views)), o.Health()
	for i, v := range views {
		list[i] = describeGroup(v.Status, v.Wanted, name)
		for _, n := range nodes {
			addReplicaHealth(&list[i], v.Status, n.ID, model, name)
		}
		for _, n := range v.RemoteVoters {
			list[i].RemoteVoters = append(list[i].RemoteVoters, name(n))
		}
	}
	return list, nil
}

func describeGroup(s shards.Status, wanted []ids.Node, name func(ids.Node) string) api.ShardGroup {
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

// Drain implements api.Cluster.
func (o Among) Drain(ctx context.Context, name string, keep bool, consent ...string) error {
	if !keep {
		nodes, err := o.Nodes(ctx)
		if err != nil {
			return err
		}
		err = api.Consent(consent).Require((&api.Layout{Nodes: nodes}).EffectsOfDrain(name)...)
		if err != nil {
			return err
		}
	}
	return explainChange(name, o.Peers.Drain(ctx, name, keep))
}

// Remove implements api.Cluster.
func (o Among) Remove(ctx context.Context, name string) error {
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
	return explainChange(name, o.Peers.Remove(ctx, name))
}

func explainChange(name string, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, ErrNoNode):
		return api.Refuse(api.ErrNotFound, "There is no node %q.", name)
	case errors.Is(err, ErrAlive):
		return api.Refuse(api.ErrConflict, "Node %q is still running and holds data. Drain it or stop it first.", name)
	}
	return fmt.Errorf("%w: %w", api.ErrBusy, err)
}

// Recover implements api.Cluster.
func (o Among) Recover(ctx context.Context, shard ids.Shard) error {
	o.Peers.ForgetLostLeader(ctx, shard)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if s, here := o.Engine.Status(shard); here && s.Leader == 0 {
		if newer, err := o.Peers.NewerReplica(ctx, shard); err != nil {
			return err
		} else if newer != "" {
			return api.Refuse(api.ErrConflict, "Node %s has newer data of shard %s. Run the command against that node.", newer, api.ShardName(shard))
		}
	}
	done := make(chan error, 1)
	o.Engine.Recover(shard, func(err error) { done <- err })
	err := timing.Await(ctx, done)
	switch {
	case errors.Is(err, shards.ErrNoReplica):
		return api.Refuse(api.ErrNotFound, "This node has no replica of shard %s.", api.ShardName(shard))
	case errors.Is(err, shards.ErrMove):
		return api.Refuse(api.ErrConflict, "Shard %s needs no recovery: %v.", api.ShardName(shard), err)
	}
	return err
}

// Reload implements api.Cluster.
func (o Among) Reload(ctx context.Context) (map[string]string, error) {
	nodes, err := o.Nodes(ctx)
	faults := o.Peers.ReloadAll(ctx)
	for _, n := range nodes {
		if n.State == "down" {
			faults[n.Name] = "the node was not asked to reload because it is down or unreachable; the other nodes were asked"
		}
	}
	return faults, err
}

// addReplicaHealth adds what the model says about one node to the description of a shard.
func addReplicaHealth(g *api.ShardGroup, s shards.Status, id ids.Node, model health.Model, name func(ids.Node) string) {
	if model.HasDiverged(id, s.Shard) {
		g.Differing = append(g.Differing, name(id))
	}
	if model.Reports[id].IsDamaged(s.Shard) && slices.Contains(g.Holders(), name(id)) {
		g.Damaged = append(g.Damaged, name(id))
	}
	for _, other := range model.CutOff(id) {
		if id < other && slices.Contains(s.Voters, id) && slices.Contains(s.Voters, other) {
			g.BrokenLinks = append(g.BrokenLinks, [2]string{name(id), name(other)})
		}
	}
}

// ReportedShards returns the shards that this node's metrics describe. Each shard is reported by one node.
func (o Among) ReportedShards() ([]api.ShardGroup, error) {
	views, err := o.Peers.ReportedShards()
	if err != nil {
		return nil, err
	}
	return o.describeShards(views)
}
