package clusterview

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/ops/health"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// State holds the nodes and shards of the cluster as the API reports them. Its methods
// describe them for pages.
type State struct {
	api.Layout
	Statuses map[string]api.NodeStatus // by node name
}

// ReadNodes reads the nodes and their status, but not the shards.
func (c *State) ReadNodes(v *web.Visit) error {
	if err := v.Get("/cluster/nodes", nil, &c.Layout); err != nil {
		return err
	}
	var answer platform.Page[api.NodeStatus]
	err := v.Get("/cluster/status", nil, &answer)
	c.Statuses = map[string]api.NodeStatus{}
	for _, s := range answer.Items {
		c.Statuses[s.Name] = s
	}
	return err
}

// Load reads the state of the cluster, with its nodes and shards.
func Load(v *web.Visit) (*State, error) {
	v.SetRefreshPause(2 * time.Second) // nodes sample their statistics no more often than this
	c := &State{}
	if err := c.ReadNodes(v); err != nil {
		return nil, err
	}
	return c, v.Get("/cluster/shards", nil, &c.Layout)
}

// DataShards returns all shards except the system group, which every node holds.
func (c *State) DataShards() []api.ShardGroup { return c.Shards[min(1, len(c.Shards)):] }

func (c *State) countShards(is func(*api.ShardGroup) bool) (n int64) {
	for _, s := range c.DataShards() {
		if is(&s) {
			n++
		}
	}
	return n
}

// CountCopies returns the number of data shards of which a node currently holds a replica.
func (c *State) CountCopies(name string) int64 {
	return int64(health.CountHeld(&c.Layout, name))
}

// Changes returns the history of changes to the cluster, as recorded by the node with the longest uptime.
func (c *State) Changes() []api.Note {
	var oldest api.NodeStatus
	for _, s := range c.Statuses {
		if !s.Started.IsZero() && (oldest.Started.IsZero() || s.Started.Before(oldest.Started)) {
			oldest = s
		}
	}
	return oldest.Changes
}

// NodeState returns the state to show for a node. The first condition that applies decides.
func (c *State) NodeState(n *api.Node) web.Look {
	status := c.Statuses[n.Name]
	copies := c.CountCopies(n.Name)
	switch {
	case n.State == "foreign":
		return web.Look{Icon: "s-failed", Kind: "bad", Word: "Not a member", Means: n.Finding.Error()}
	case n.State == "joining":
		return web.Look{
			Icon: "s-wait", Kind: "sleep", Word: "Joining",
			Means: "The cluster has not accepted this node yet. If this persists, check the node's log for the reason.",
		}
	case n.Finding.Code != "":
		return web.Look{Icon: "s-lost", Kind: "bad", Word: "Down", Means: n.Finding.Error()}
	case n.State == "failing":
		return web.Look{Icon: "s-failed", Kind: "bad", Word: "Disk failing",
			Means: "The node cannot store or read, so it counts as down. " + health.DescribeRepair(*n)}
	case n.Repair.State != "":
		return web.Look{Icon: "s-lost", Kind: "bad", Word: "Down",
			Means: "Start the node again, or remove it if it is permanently lost. " + health.DescribeRepair(*n)}
	case n.State == "down" && n.Replicas == 0 && copies == 0:
		return web.Look{
			Icon: "s-left", Kind: "idle", Word: "Stopped",
			Means: "The node holds no data. Remove it, or start it again.",
		}
	case n.State == "down":
		return web.Look{
			Icon: "s-lost", Kind: "bad", Word: "Down",
			Means: "Start the node again. " +
				"If it is permanently lost, remove it, and the other nodes will recreate its shard copies.",
		}
	case n.State == "leaving":
		return web.Look{
			Icon: "s-wait", Kind: "sleep", Word: "Stopping", Means: "The node is handing over the shards that it leads.",
		}
	case n.State == "draining" && copies > 0:
		return web.Look{
			Icon: "s-wait", Kind: "sleep", Word: "Draining",
			Means: "The node still holds " + words.Count(copies, "shard") + ".",
		}
	case n.State == "draining" && len(c.Shards) > 0 && slices.Contains(c.Shards[0].Voters, n.Name):
		return web.Look{
			Icon: "s-wait", Kind: "sleep", Word: "Draining",
			Means: "The node is still a voting member of the group that stores users and settings.",
		}
	case n.State == "draining":
		return web.Look{
			Icon: "s-held", Kind: "idle", Word: "Drained", Means: "The node holds no shards, and can be stopped.",
		}
	case n.State == "full":
		return web.Look{
			Icon: "s-failed", Kind: "bad", Word: "Out of disk",
			Means: "The node's disk is full or unresponsive. Nodes with free disk space now lead its shards.",
		}
	case n.Fault != "":
		return web.Look{Icon: "s-failed", Kind: "bad", Word: "Impaired", Means: health.Describe(n.Fault)}
	case status.Missing != "":
		return web.Look{Icon: "s-unknown", Kind: "late", Word: "Up, without statistics", Means: status.Missing}
	}
	for _, condition := range status.Conditions {
		if condition.Finding.Code == api.FindingCopying {
			return web.Look{Icon: "s-wait", Kind: "sleep", Word: "Catching up", Means: condition.Finding.Sentence}
		}
		if condition.Detail != "" {
			return web.Look{
				Icon: "s-late", Kind: "late", Word: "Troubled: " + condition.Name, Means: condition.Detail,
			}
		}
	}
	if arriving := c.countShards(func(s *api.ShardGroup) bool {
		return slices.Contains(s.Arriving(), n.Name)
	}); arriving > 0 {
		return web.Look{
			Icon: "s-wait", Kind: "sleep", Word: "Catching up",
			Means: "The node is copying " + words.Count(arriving, "shard") + " from other nodes.",
		}
	}
	return web.Look{Icon: "s-done", Kind: "ok", Word: "Healthy"}
}

// Summary describes the cluster in one line, for the overview.
func (c *State) Summary() string {
	var responding, troubled int64
	messages := 0.0
	for i, n := range c.Nodes {
		status := c.Statuses[n.Name]
		if status.Started.IsZero() {
			continue
		}
		responding++
		messages += status.Load.Messages
		if kind := c.NodeState(&c.Nodes[i]).Kind; kind == "late" || kind == "bad" {
			troubled++
		}
	}
	nodes := fmt.Sprintf("%d of %d nodes %s responding", responding, len(c.Nodes), human.OneOrMany(responding, "is", "are"))
	switch {
	case len(c.Nodes) == 1:
		nodes = "The only node is " + strings.ToLower(c.NodeState(&c.Nodes[0]).Word)
	case troubled > 0:
		nodes += ", and " + words.Count(troubled, "node") + human.OneOrMany(troubled, " reports", " report") + " a problem"
	}
	return nodes + ". " + words.Count(int64(math.Round(messages)), "message") + " a second."
}

// Headline says whether all shards are served.
func (c *State) Headline() string {
	all := int64(len(c.DataShards()))
	unserved := all - c.countShards(c.Served)
	lacking := c.countShards(c.LacksCopy)
	switch {
	case unserved > 0:
		return fmt.Sprintf("%d of %d shards %s not served", unserved, all, human.OneOrMany(unserved, "is", "are"))
	case len(c.Shards) > 0 && !c.Served(&c.Shards[0]):
		return "Devices are served, but users and settings cannot be changed"
	case len(c.Nodes) == 1:
		return "One node serves all devices"
	case lacking > 0:
		return fmt.Sprintf("All %d shards are served, but %d of them %s a copy", all, lacking,
			human.OneOrMany(lacking, "lacks", "lack"))
	}
	return fmt.Sprintf("All %d shards are served", all)
}

// Advice says which node or zone the cluster can lose now.
func (c *State) Advice() string {
	if len(c.Nodes) == 1 {
		return "Add a second and a third node to keep the service running if this node fails."
	}
	var down, silent []string
	for _, n := range c.Nodes {
		switch {
		case n.State == "failing":
			down = append(down, n.Name+" (its disk is failing)")
		case !c.Runs(n.Name) && c.CountCopies(n.Name) > 0:
			down = append(down, n.Name)
		case c.Statuses[n.Name].Missing != "" && n.Formats != "1":
			silent = append(silent, n.Name)
		}
	}
	tolerance := health.AssessTolerance(&c.Layout, silent).Sentence
	switch {
	case len(down) > 0:
		return "Down: " + strings.Join(down, ", ") + ". " + tolerance
	case len(c.Moves()) > 0:
		return "Shards are being moved. " + tolerance
	}
	return tolerance
}

// Moves returns a sentence for each shard whose replicas are not yet on the intended nodes.
func (c *State) Moves() (list []string) {
	for _, s := range c.DataShards() {
		leaving := slices.DeleteFunc(s.Holders(), func(name string) bool { return slices.Contains(s.Wanted, name) })
		to := strings.Join(s.Arriving(), ", ")
		from := strings.Join(leaving, ", ")
		switch {
		case len(s.Wanted) == 0 || len(s.Voters) == 0:
		case to != "" && from != "":
			list = append(list, "Shard "+s.Shard+" is moving from "+from+" to "+to)
		case to != "":
			list = append(list, "Shard "+s.Shard+" is being copied to "+to)
		case from != "":
			list = append(list, "Shard "+s.Shard+" is being removed from "+from)
		}
	}
	return list
}
