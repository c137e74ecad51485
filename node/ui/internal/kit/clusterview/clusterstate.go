package ui

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"dormouse/node/backend"
	"dormouse/node/ui/words"
)

// clusterState holds the nodes and shards of the cluster as the API reports them. Its methods
// describe them for pages.
type clusterState struct {
	backend.Layout
	statuses map[string]backend.NodeStatus // by node name
}

// readNodes reads the nodes and their status, but not the shards.
func (c *clusterState) readNodes(v *visit) error {
	if err := v.get("/cluster/nodes", nil, &c.Layout); err != nil {
		return err
	}
	var answer struct{ Nodes []backend.NodeStatus }
	err := v.get("/cluster/status", nil, &answer)
	c.statuses = map[string]backend.NodeStatus{}
	for _, s := range answer.Nodes {
		c.statuses[s.Name] = s
	}
	return err
}

func (v *visit) clusterState() (*clusterState, error) {
	v.setRefreshPause(2 * time.Second) // nodes sample their figures no more often than this
	c := &clusterState{}
	if err := c.readNodes(v); err != nil {
		return nil, err
	}
	return c, v.get("/cluster/shards", nil, &c.Layout)
}

// dataShards returns all shards except the system group, which every node holds.
func (c *clusterState) dataShards() []backend.ShardGroup { return c.Shards[min(1, len(c.Shards)):] }

func (c *clusterState) countShards(is func(*backend.ShardGroup) bool) (n int64) {
	for _, s := range c.dataShards() {
		if is(&s) {
			n++
		}
	}
	return n
}

// countCopies returns the number of shards that a node holds now.
func (c *clusterState) countCopies(name string) int64 {
	return c.countShards(func(s *backend.ShardGroup) bool { return slices.Contains(s.Holders(), name) })
}

// changes returns the changes of the cluster as recorded by the node that has run longest.
func (c *clusterState) changes() []backend.Note {
	var oldest backend.NodeStatus
	for _, s := range c.statuses {
		if !s.Started.IsZero() && (oldest.Started.IsZero() || s.Started.Before(oldest.Started)) {
			oldest = s
		}
	}
	return oldest.Changes
}

// nodeState returns the state to show for a node. The first condition that applies decides.
func (c *clusterState) nodeState(n *backend.Node) state {
	status, copies := c.statuses[n.Name], c.countCopies(n.Name)
	switch {
	case n.State == "foreign":
		return state{"s-failed", "bad", "Not a member", n.Finding.Error()}
	case n.State == "joining":
		return state{"s-wait", "sleep", "Joining", "The cluster has not accepted this node yet. If this persists, check the node's log for the reason."}
	case n.Finding.Code != "":
		return state{"s-lost", "bad", "Down", n.Finding.Error()}
	case n.State == "down" && n.Replicas == 0 && copies == 0:
		return state{"s-left", "idle", "Stopped", "The node holds no data. Remove it, or start it again."}
	case n.State == "down":
		return state{"s-lost", "bad", "Down", "Start the node again. If it is permanently lost, remove it, and the other nodes will recreate its shard copies."}
	case n.State == "leaving":
		return state{"s-wait", "sleep", "Stopping", "The node is handing over the shards that it leads."}
	case n.State == "draining" && copies > 0:
		return state{"s-wait", "sleep", "Draining", "The node still holds " + words.Count(copies, "shard") + "."}
	case n.State == "draining" && len(c.Shards) > 0 && slices.Contains(c.Shards[0].Voters, n.Name):
		return state{"s-wait", "sleep", "Draining", "The node is still a voting member of the group that stores users and settings."}
	case n.State == "draining":
		return state{"s-held", "idle", "Drained", "The node holds no shards, and can be stopped."}
	case n.State == "full":
		return state{"s-failed", "bad", "Out of disk", "The node's disk is full or unresponsive. Nodes with free disk space now lead its shards."}
	case status.Missing != "":
		return state{"s-unknown", "late", "Up, without statistics", status.Missing}
	}
	for _, condition := range status.Conditions {
		if condition.Finding.Code == backend.FindingCopying {
			return state{"s-wait", "sleep", "Catching up", condition.Finding.Sentence}
		}
		if condition.Detail != "" {
			return state{"s-late", "late", "Troubled: " + condition.Name, condition.Detail}
		}
	}
	if arriving := c.countShards(func(s *backend.ShardGroup) bool { return slices.Contains(s.Arriving(), n.Name) }); arriving > 0 {
		return state{"s-wait", "sleep", "Catching up", "The node is copying " + words.Count(arriving, "shard") + " from other nodes."}
	}
	return state{"s-done", "ok", "Healthy", ""}
}

// summary describes the cluster in one line, for the overview.
func (c *clusterState) summary() string {
	well, messages := 0, 0.0
	for i, n := range c.Nodes {
		if c.nodeState(&c.Nodes[i]).Kind == "ok" {
			well++
		}
		messages += c.statuses[n.Name].Load.Messages
	}
	nodes := fmt.Sprintf("%d of %d nodes %s healthy. ", well, len(c.Nodes), oneOrMany(int64(well), "is", "are"))
	if len(c.Nodes) == 1 {
		nodes = "The only node is " + strings.ToLower(c.nodeState(&c.Nodes[0]).Word) + ". "
	}
	return nodes + words.Count(int64(math.Round(messages)), "message") + " a second."
}

// headline says whether all shards are served.
func (c *clusterState) headline() string {
	all := int64(len(c.dataShards()))
	unserved, lacking := all-c.countShards(c.Served), c.countShards(c.LacksCopy)
	switch {
	case unserved > 0:
		return fmt.Sprintf("%d of %d shards %s not served", unserved, all, oneOrMany(unserved, "is", "are"))
	case len(c.Shards) > 0 && !c.Served(&c.Shards[0]):
		return "Devices are served, but users and settings cannot be changed"
	case len(c.Nodes) == 1:
		return "One node serves all devices"
	case lacking > 0:
		return fmt.Sprintf("All %d shards are served, but %d of them %s a copy", all, lacking, oneOrMany(lacking, "lacks", "lack"))
	}
	return fmt.Sprintf("All %d shards are served", all)
}

// advice says whether a node can safely be stopped now.
func (c *clusterState) advice() string {
	if len(c.Nodes) == 1 {
		return "Add a second and a third node to keep the service running if this node fails."
	}
	var down, needed []string
	for _, n := range c.Nodes {
		switch runs := c.Runs(n.Name); {
		case !runs && c.countCopies(n.Name) > 0:
			down = append(down, n.Name)
		case runs && c.AgainstStop(n.Name) != "":
			needed = append(needed, n.Name)
		}
	}
	switch {
	case len(down) > 0:
		return "Down: " + strings.Join(down, ", ") + ". Do not stop or remove another node now."
	case len(c.moves()) > 0:
		return "Shards are being moved. Wait until that has finished before you stop or remove a node."
	case len(needed) > 0:
		return "Do not stop " + strings.Join(needed, " or ") + ", because shards would lose their quorum. A cluster needs three nodes to tolerate the loss of one."
	}
	return "The cluster can currently tolerate the failure or shutdown of any one node."
}

// moves returns a sentence for each shard whose copies are not yet on the intended nodes.
func (c *clusterState) moves() (list []string) {
	for _, s := range c.dataShards() {
		leaving := slices.DeleteFunc(s.Holders(), func(name string) bool { return slices.Contains(s.Wanted, name) })
		switch to, from := strings.Join(s.Arriving(), ", "), strings.Join(leaving, ", "); {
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
