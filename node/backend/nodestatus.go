package backend

import (
	"context"
	"fmt"
	"slices"
	"time"
)

// Processes are the running programs of the nodes.
type Processes interface {
	// Statuses asks all nodes, in the order of their names. Day and Warnings are left out.
	Statuses(ctx context.Context) ([]NodeStatus, error)
	// Status asks one node for all that it says of itself. ErrNotFound.
	Status(ctx context.Context, name string) (NodeStatus, error)
	// Stop has a node hand its shards over and end. ErrConflict carries Layout.AgainstStop.
	Stop(ctx context.Context, name string) error
}

// NodeStatus is what a node says of itself. All of it begins anew when the node starts.
type NodeStatus struct {
	Name       string      `json:"name"`
	Missing    string      `json:"missing,omitempty"` // why there is nothing else
	Version    string      `json:"version,omitempty"`
	Cluster    string      `json:"cluster,omitempty"` // the name that nodes join by
	Started    time.Time   `json:"started,omitzero"`
	Conditions []Condition `json:"conditions,omitempty"`
	Load       NodeLoad    `json:"load,omitzero"`      // in the last seconds
	Day        []NodeLoad  `json:"day,omitempty"`      // the oldest first
	Warnings   []Note      `json:"warnings,omitempty"` // of its log, the newest first
	Changes    []Note      `json:"changes,omitempty"`  // of the cluster as it saw them, likewise

	WaitingRoom *WaitingRoom `json:"waitingRoom,omitempty"` // nil: the node's release has none
}

// NodeLoad is what a node did and used in the span that ends at Time.
type NodeLoad struct {
	Time      time.Time `json:"time"`
	Messages  float64   `json:"messages"`  // datagrams of devices a second
	Processor float64   `json:"processor"` // percent of the cores that it may use
	Memory    int64     `json:"memory"`    // bytes
	Data      int64     `json:"data"`      // bytes on the disk
	Free      int64     `json:"free"`      // bytes that the disk has left; -1: not known
}

// Note is a line of a log.
type Note struct {
	Time time.Time `json:"time"`
	Text string    `json:"text"`
}

// Layout is the nodes of a cluster and the shards that they hold, at one moment.
type Layout struct {
	Nodes  []Node       `json:"nodes"`
	Shards []ShardGroup `json:"shards"`
}

// Runs reports that the node of that name is there, and is not about to stop.
func (l *Layout) Runs(name string) bool {
	return slices.ContainsFunc(l.Nodes, func(n Node) bool {
		return n.Name == name && !slices.Contains([]string{"down", "leaving", "joining", "foreign"}, n.State)
	})
}

// running counts the voters of a shard that run, without one node.
func (l *Layout) running(s *ShardGroup, without string) (n int) {
	for _, name := range s.Voters {
		if name != without && l.Runs(name) {
			n++
		}
	}
	return n
}

// lagging returns the voters of a shard that run but are behind, without one node.
func (l *Layout) lagging(s *ShardGroup, without string) []string {
	return slices.DeleteFunc(slices.Clone(s.Behind), func(name string) bool {
		return name == without || !l.Runs(name) || !slices.Contains(s.Voters, name)
	})
}

// HasMajority reports that most voters of a shard run.
func (l *Layout) HasMajority(s *ShardGroup) bool { return 2*l.running(s, "") > len(s.Voters) }

// Served reports that a shard has a leader and a majority.
func (l *Layout) Served(s *ShardGroup) bool {
	return s.Leader != "" && l.HasMajority(s)
}

// Arriving are the nodes that do not have their place in a shard yet. Of an even number of
// wanted nodes the last one has its copy without a vote.
func (s *ShardGroup) Arriving() (names []string) {
	for i, name := range s.Wanted {
		spare := i == len(s.Wanted)-1 && i%2 == 1
		if !slices.Contains(s.Voters, name) && !(spare && slices.Contains(s.Learners, name)) {
			names = append(names, name)
		}
	}
	return names
}

// Holders are the nodes that have a copy of a shard, or fetch one.
func (s *ShardGroup) Holders() []string { return slices.Concat(s.Voters, s.Learners) }

// LacksCopy reports that fewer running nodes have a whole copy of a shard than should.
func (l *Layout) LacksCopy(s *ShardGroup) bool {
	arriving := s.Arriving()
	whole := slices.DeleteFunc(s.Holders(), func(name string) bool { return !l.Runs(name) || slices.Contains(arriving, name) })
	return len(whole) < len(s.Wanted)
}

// AgainstStop says why a node must not stop now; "" where the others can serve without it.
func (l *Layout) AgainstStop(name string) string {
	if len(l.Nodes) < 2 {
		return fmt.Sprintf("Node %s is the only one: without it no device is served.", name)
	}
	against := l.shardAgainstStop(name)
	for _, n := range l.Nodes {
		if against != "" && n.State == "down" && n.Name != name && n.Finding.Code != "" {
			against += " " + n.Finding.Error()
		}
	}
	return against
}

// shardAgainstStop names the first shard that needs a node.
func (l *Layout) shardAgainstStop(name string) string {
	for i := range l.Shards {
		s := &l.Shards[i]
		if len(s.Voters) == 0 {
			return fmt.Sprintf("No node says who holds shard %s. It may need node %s.", s.Shard, name)
		}
		if left := l.running(s, name); slices.Contains(s.Voters, name) && 2*left <= len(s.Voters) {
			return fmt.Sprintf("Without node %s, shard %s loses its majority: %d of %d votes would be left.", name, s.Shard, left, len(s.Voters))
		}
		if behind := l.lagging(s, name); slices.Contains(s.Voters, name) && 2*(l.running(s, name)-len(behind)) <= len(s.Voters) {
			return fmt.Sprintf("Without node %s, shard %s stands still until node %s has caught up. Wait for that.", name, s.Shard, behind[0])
		}
	}
	return ""
}

// AgainstRemove names the first shard that needs the vote or the copy of a node; "" where none
// does. A removed node can never bring them back.
func (l *Layout) AgainstRemove(name string) string {
	for _, s := range l.Shards {
		if len(s.Voters) == 0 { // no leader and no copy here says who votes
			s.Voters = s.Wanted
		}
		if left := l.running(&s, name); !slices.Contains(s.Voters, name) || 2*left > len(s.Voters) {
			continue
		}
		if l.Runs(name) {
			return fmt.Sprintf("Shard %s still needs the vote of node %s. Run first: dormouse drain %[2]s --wait", s.Shard, name)
		}
		return fmt.Sprintf("Shard %s has no majority without node %s, and that node may have its last copy. Start the nodes that are down. "+
			"Only if their data is lost for good, run first: dormouse unsafe-recover all --i-accept-data-loss", s.Shard, name)
	}
	return ""
}

// Heirs are the nodes that hold the data once a node is drained.
func (l *Layout) Heirs(name string) (running, down []string) {
	for _, n := range l.Nodes {
		switch {
		case n.Name == name, n.State == "draining", !l.Runs(n.Name) && n.Replicas == 0:
		case l.Runs(n.Name):
			running = append(running, n.Name)
		default:
			down = append(down, n.Name)
		}
	}
	return running, down
}

// AgainstDrain says why a node should not be drained now, "" where it can be. A node that
// is down keeps its place, so a shard of three copies bears one such node, and one of two none.
func (l *Layout) AgainstDrain(name string) string {
	switch running, down := l.Heirs(name); {
	case len(running) == 0:
		return "No other node can take its data. Add a node first."
	case len(down) > 1, len(down) == 1 && len(running) < 2:
		return fmt.Sprintf("Node %s is down, so shards would lose their majority. Start or remove that node first.", down[0])
	}
	return ""
}

// CountMembers counts the nodes that hold data or are meant to, without one node.
func (l *Layout) CountMembers(without string) (n int) {
	for _, m := range l.Nodes {
		if m.Name != without && m.ID != without && !slices.Contains([]string{"draining", "joining", "foreign"}, m.State) {
			n++
		}
	}
	return n
}

// CostOfFailure says what the failure of one node costs a cluster of so many; "" if it bears that.
func CostOfFailure(nodes int) string {
	switch nodes {
	case 1:
		return "With one node, all data is on one disk. If that node fails, nothing is served, and a lost disk loses all since the last backup."
	case 2:
		return "With two nodes, each shard has one vote, and an acknowledged write is on one disk. If either node fails, its shards stop, and a lost disk can lose acknowledged writes."
	}
	return ""
}
