package api

import (
	"context"
	"fmt"
	"slices"
	"time"

	"dormouse/codec/platform"
)

// Processes queries and stops the running processes of the cluster's nodes.
type Processes interface {
	// Statuses returns the status of every node, ordered by name. The fields Day and Warnings are
	// omitted.
	Statuses(ctx context.Context) ([]NodeStatus, error)
	// Status returns the complete status of the named node, or ErrNotFound if the node is unknown.
	Status(ctx context.Context, name string) (NodeStatus, error)
	// Stop makes the named node hand over its shards and exit. If stopping is unsafe, it returns an
	// ErrConflict with the message from Layout.AgainstStop.
	Stop(ctx context.Context, name string) error
}

// NodeStatus is the status that a node reports about itself. All of its figures and logs are reset when
// the node restarts.
type NodeStatus struct {
	Name       string      `json:"name"`
	Missing    string      `json:"missing,omitempty"` // why the status is unavailable; the other fields are then empty
	Version    string      `json:"version,omitempty"`
	Cluster    string      `json:"cluster,omitempty"` // the cluster name that nodes use to join
	Started    time.Time   `json:"started,omitzero"`
	Conditions []Condition `json:"conditions,omitempty"`
	Load       NodeLoad    `json:"load,omitzero"`      // the load in the last few seconds
	Day        []NodeLoad  `json:"day,omitempty"`      // the load over the last day, oldest first
	Warnings   []Note      `json:"warnings,omitempty"` // warnings from the node's log, newest first
	Changes    []Note      `json:"changes,omitempty"`  // cluster changes that the node has seen, newest first

	WaitingRoom *WaitingRoom `json:"waitingRoom,omitempty"` // the overload queue; nil if the node's release has none
}

// NodeLoad holds a node's traffic and resource usage in the interval that ends at Time.
type NodeLoad struct {
	Time      time.Time `json:"time"`
	Messages  float64   `json:"messages"`  // datagrams from devices per second
	Processor float64   `json:"processor"` // percentage of the CPU cores available to the node
	Memory    int64     `json:"memory"`    // bytes
	Data      int64     `json:"data"`      // bytes stored on disk
	Free      int64     `json:"free"`      // free bytes on the disk, or -1 if unknown
}

// Note is a timestamped log line in a node's status.
type Note struct {
	Time time.Time `json:"time"`
	Text string    `json:"text"`
}

// Layout is a snapshot of the cluster's nodes and of the shard replicas that they hold.
type Layout struct {
	Nodes  []Node       `json:"nodes"`
	Shards []ShardGroup `json:"shards"`
}

// Runs reports whether the named node is a running member of the cluster that is not about to stop.
func (l *Layout) Runs(name string) bool {
	return slices.ContainsFunc(l.Nodes, func(n Node) bool {
		return n.Name == name && !slices.Contains([]string{"down", "failing", "leaving", "joining", "foreign"}, n.State)
	})
}

// running returns how many of the shard's Raft voters are running. The argument without names a node to leave
// out of the count.
func (l *Layout) running(s *ShardGroup, without string) (n int) {
	for _, name := range s.Voters {
		if name != without && l.Runs(name) {
			n++
		}
	}
	return n
}

// lagging returns the names of the shard's Raft voters that are running but lag behind the leader. The
// argument without names a node to leave out.
func (l *Layout) lagging(s *ShardGroup, without string) []string {
	return slices.DeleteFunc(slices.Clone(s.Behind), func(name string) bool {
		return name == without || !l.Runs(name) || !slices.Contains(s.Voters, name)
	})
}

// HasMajority reports whether more than half of the shard's voters are running.
func (l *Layout) HasMajority(s *ShardGroup) bool { return 2*l.running(s, "") > len(s.Voters) }

// Served reports whether the shard has a leader and a majority of its voters is running.
func (l *Layout) Served(s *ShardGroup) bool {
	return s.Leader != "" && l.HasMajority(s)
}

// Arriving returns the names of the nodes that are planned to hold a replica of the shard, but are not Raft
// voters yet. If an even number of nodes is planned, the last one is meant to hold a non-voting replica. That
// node is no longer listed once it is a Raft learner.
func (s *ShardGroup) Arriving() (names []string) {
	for i, name := range s.Wanted {
		spare := i == len(s.Wanted)-1 && i%2 == 1
		if !slices.Contains(s.Voters, name) && !(spare && slices.Contains(s.Learners, name)) {
			names = append(names, name)
		}
	}
	return names
}

// Holders returns the names of the nodes that have a replica of the shard or are fetching one: the
// voters, followed by the learners.
func (s *ShardGroup) Holders() []string { return slices.Concat(s.Voters, s.Learners) }

// IsIntact reports whether the replica on the named node is neither damaged nor different from the others.
func (s *ShardGroup) IsIntact(name string) bool {
	return !slices.Contains(s.Damaged, name) && !slices.Contains(s.Differing, name)
}

// CanElect reports whether one of the named voters is intact, and reaches enough of them to have a majority.
func (s *ShardGroup) CanElect(voters []string) bool {
	return slices.ContainsFunc(voters, func(leader string) bool {
		reached := slices.DeleteFunc(slices.Clone(voters), func(other string) bool {
			return slices.Contains(s.BrokenLinks, [2]string{leader, other}) || slices.Contains(s.BrokenLinks, [2]string{other, leader})
		})
		return s.IsIntact(leader) && 2*len(reached) > len(s.Voters)
	})
}

// LacksCopy reports whether the shard has fewer complete replicas on running nodes than the cluster's
// placement plan (the topology) requires.
func (l *Layout) LacksCopy(s *ShardGroup) bool {
	arriving := s.Arriving()
	whole := slices.DeleteFunc(s.Holders(), func(name string) bool { return !l.Runs(name) || !s.IsIntact(name) || slices.Contains(arriving, name) })
	return len(whole) < len(s.Wanted)
}

// AgainstStop returns a message that explains why the named node must not be stopped now. It returns ""
// if the other nodes can serve all shards without that node.
func (l *Layout) AgainstStop(name string) string {
	if len(l.Nodes) < 2 {
		return fmt.Sprintf("Node %s is the only node in the cluster, so no devices would be served without it.", name)
	}
	against := l.shardAgainstStop(name)
	for _, n := range l.Nodes {
		if against != "" && n.State == "down" && n.Name != name && n.Finding.Code != "" {
			against += " " + n.Finding.Error()
		}
	}
	return against
}

// shardAgainstStop checks whether the named node can be stopped without making a shard unavailable. It
// returns a message about the first shard that is at risk, or "" if there is none.
func (l *Layout) shardAgainstStop(name string) string {
	for i := range l.Shards {
		s := &l.Shards[i]
		if len(s.Voters) == 0 {
			return fmt.Sprintf("Shard %s may depend on node %s. This cannot be checked, because no node reports where the shard's replicas are stored.", s.Shard, name)
		}
		if left := l.running(s, name); slices.Contains(s.Voters, name) && 2*left <= len(s.Voters) {
			return fmt.Sprintf("Without node %s, shard %s would lose its majority: only %d of its %d voting replicas would remain.", name, s.Shard, left, len(s.Voters))
		}
		rest := slices.DeleteFunc(slices.Clone(s.Voters), func(other string) bool { return other == name || !l.Runs(other) })
		if slices.Contains(s.Voters, name) && slices.ContainsFunc(s.Voters, s.IsIntact) && !s.CanElect(rest) {
			return fmt.Sprintf("Shard %s needs node %s, because its other replicas are not intact or cannot reach each other. Run dormouse doctor.", s.Shard, name)
		}
		if behind := l.lagging(s, name); slices.Contains(s.Voters, name) && 2*(l.running(s, name)-len(behind)) <= len(s.Voters) {
			return fmt.Sprintf("Without node %s, shard %s would be unavailable until node %s has caught up. Wait until that node has caught up.", name, s.Shard, behind[0])
		}
	}
	return ""
}

// AgainstRemove checks whether the named node can be removed from the cluster safely. It returns a message
// about the first shard that still needs the node's Raft vote or replica, or "" if no shard does. Removal is
// permanent, so that vote or replica could never come back.
func (l *Layout) AgainstRemove(name string) string {
	for _, s := range l.Shards {
		if slices.Contains(s.Differing, name) {
			return fmt.Sprintf("The replica of shard %s on node %s differs from the others, and may be the only copy of some writes. "+
				"Run dormouse doctor to learn how to save or discard it. If the node's disk is lost, first start the node empty with --join and --replace.", s.Shard, name)
		}
		s.Voters = s.KnownVoters()
		if len(s.Voters) == 0 { // the plan is no proof, because the shard may be moving
			s.Voters = []string{name}
		}
		if left := l.running(&s, name); !slices.Contains(s.Voters, name) || 2*left > len(s.Voters) {
			continue
		}
		if l.Runs(name) {
			return fmt.Sprintf("Shard %s still needs node %s for its majority. Drain the node first: dormouse drain %[2]s --wait", s.Shard, name)
		}
		return fmt.Sprintf("Shard %s has no majority of its replicas without node %s, which may have the shard's last copy. Start the nodes that are down. "+
			"Only if their data is permanently lost, run this command and then try again: dormouse unsafe-recover all --i-accept-data-loss", s.Shard, name)
	}
	return ""
}

// Heirs returns the names of the nodes that would hold the data after the named node has been drained,
// split into nodes that are running and nodes that are down.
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

// AgainstDrain checks whether the named node can safely be drained, which moves its data to the other nodes.
// It returns a message that explains why not, or "" if draining is safe.
//
// Nodes that are down still get replicas assigned, so they can cost a shard its majority. One such node is
// tolerated if shards will have three replicas after the drain, and none if they will have two.
func (l *Layout) AgainstDrain(name string) string {
	switch running, down := l.Heirs(name); {
	case len(running) == 0:
		return "No other node is available to take over this node's data. Add a node first."
	case len(down) > 1, len(down) == 1 && len(running) < 2:
		return fmt.Sprintf("Node %s is down, so draining another node would leave shards without a "+
			"majority. Start or remove the node that is down first.", down[0])
	}
	return ""
}

// EffectsOfDrain returns what must be confirmed before the node with the given name or ID is drained. A drain is
// harmful if it takes a running node from a cluster that then has fewer than three nodes, or loses its third zone.
func (l *Layout) EffectsOfDrain(name string) []platform.Effect {
	if !slices.ContainsFunc(l.Nodes, func(n Node) bool { return (n.Name == name || n.ID == name) && l.Runs(n.Name) }) {
		return nil
	}
	nodes := l.CountMembers(name)
	zones := l.countZones(name)
	effect := platform.Effect{Code: "lose-redundancy", Counts: map[string]int64{"nodes": int64(nodes), "zones": int64(zones)}}
	switch {
	case nodes < l.CountMembers("") && CostOfFailure(nodes) != "":
		effect.Message = fmt.Sprintf("Without node %s, fewer than three nodes hold the data, so the next failure of a node stops the service. "+
			"To avoid that, add a node first.", name)
	case zones == 2 && l.countZones("") == 3:
		effect.Message = fmt.Sprintf("Without node %s, only two zones hold the data, so shards become unavailable if a zone fails, "+
			"and can lose acknowledged writes if its disks are lost. To avoid that, first add a node in the same zone.", name)
	default:
		return nil
	}
	return []platform.Effect{effect}
}

// countZones returns the number of zones among the nodes that CountMembers counts.
func (l *Layout) countZones(without string) int {
	zones := map[string]bool{}
	for _, m := range l.Nodes {
		if m.holdsDataWithout(without) && m.Zone != "" {
			zones[m.Zone] = true
		}
	}
	return len(zones)
}

// holdsDataWithout reports whether the node is meant to hold data, and is not the one with the given name or ID.
func (n Node) holdsDataWithout(name string) bool {
	return n.Name != name && n.ID != name && !slices.Contains([]string{"draining", "joining", "foreign"}, n.State)
}

// CountMembers returns the number of nodes that hold data or are meant to hold data. The argument without is
// the name or ID of a node to leave out of the count.
func (l *Layout) CountMembers(without string) (n int) {
	for _, m := range l.Nodes {
		if m.holdsDataWithout(without) {
			n++
		}
	}
	return n
}

// CostOfFailure returns a warning that describes the consequences of one node failing in a cluster with
// the given number of nodes. It returns "" if such a cluster tolerates the failure.
func CostOfFailure(nodes int) string {
	switch nodes {
	case 1:
		return "With one node, all data is on one disk. If that node fails, the service stops, " +
			"and if its disk is lost, all data since the last backup is lost."
	case 2:
		return "With two nodes, shards become unavailable if either node fails. A shard that has only one voting replica " +
			"acknowledges a write when it is on one disk, so losing that disk can lose acknowledged writes."
	}
	return ""
}
