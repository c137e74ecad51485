package placement

import (
	"cmp"
	"maps"
	"slices"

	"dormouse/cluster/ring"
	"dormouse/codec/ids"
)

// spaceFactor is the free space that a new replica needs, as a multiple of its size. The receiver's store needs
// room to compact the copy, and the size is only an estimate.
const spaceFactor = 2

// repair is one round of assigning replicas while nodes are lost. Every round checks the unfinished copies again,
// so a target that fails or runs out of space is replaced as well.
type repair struct {
	Facts
	plan       ring.Topology
	candidates []ids.Node         // the members that may hold data
	perZone    int                // the most replicas of a shard in one zone
	load       map[ids.Node]int   // the replicas that the plan gives each node
	room       map[ids.Node]int64 // the bytes left on each node after its planned copies
}

// slot identifies one replica in a topology.
type slot struct {
	shard ids.Shard
	index int
}

// planRepair returns the holders of t with lost nodes replaced where that is possible. It records the progress and
// the obstacles in f.Outages.
func planRepair(f Facts, t ring.Topology) []ring.Holders {
	r := repair{Facts: f, plan: t, candidates: idsOf(f.staying()), perZone: f.zoneLimit(t.Replicas), load: map[ids.Node]int{}, room: maps.Clone(f.Survey.room)}
	r.plan.Shards = nil
	var slots []slot
	for shard, holders := range t.Shards {
		r.plan.Shards = append(r.plan.Shards, slices.Clone(holders))
		for index, id := range holders {
			r.load[id]++
			if s := (slot{ids.Shard(shard), index}); r.replica(s).Group.Leads { // only a leader can change its group
				slots = append(slots, s)
			}
		}
	}
	var open []slot
	for _, s := range preferring(slots, r.hasBegun) { // running copies have the first claim to disk space
		if r.mayStay(s) {
			r.reserveSpace(s)
		} else {
			open = append(open, s)
		}
	}
	obstacles := map[ids.Shard]Obstacle{}
	for _, s := range open {
		target, obstacle := r.chooseTarget(s)
		obstacles[s.shard] = max(obstacles[s.shard], obstacle)
		r.load[r.holder(s)]--
		r.plan.Shards[s.shard][s.index] = target
		r.load[target]++
		r.reserveSpace(s)
	}
	for id, outage := range f.Outages {
		if outage.Lost {
			outage.Remaining, outage.Obstacle = r.progress(id, obstacles)
			f.Outages[id] = outage
		}
	}
	return r.plan.Shards
}

func (r *repair) holder(s slot) ids.Node { return r.plan.Shards[s.shard][s.index] }
func (r *repair) replica(s slot) Replica { return r.Survey.shards[s.shard] }
func (r *repair) hasBegun(s slot) bool   { return isInGroup(r.replica(s).Group, r.holder(s)) }

// hasCopy reports whether a node has a complete replica of the slot's shard.
func (r *repair) hasCopy(s slot, id ids.Node) bool {
	g := r.replica(s).Group
	return slices.Contains(g.Voters, id) || slices.Contains(g.Learners, id) && !slices.Contains(g.Behind, id)
}

// isReturning reports whether a lost node is running again, but not yet for long enough to get its share back.
func (r *repair) isReturning(id ids.Node) bool { return r.isLost(id) && r.isUp(id) }

// mayStay reports whether a replica can remain with the node that the plan names.
func (r *repair) mayStay(s slot) bool {
	id := r.holder(s)
	if r.hasCopy(s, id) {
		return !r.isLost(id) || r.isReturning(id)
	}
	if node, _ := r.plan.Node(id); node.Standby {
		return false
	}
	if !r.hasBegun(s) && slices.ContainsFunc(r.formerHolders(s), r.isReturning) {
		return false // the copy has become unnecessary
	}
	_, hasReported := r.Survey.room[id]
	return !hasReported || r.hasSpace(s, id)
}

func (r *repair) hasSpace(s slot, id ids.Node) bool {
	if r.member(id).Full {
		return false
	}
	if isInGroup(r.replica(s).Group, id) { // an unknown part of the copy is on the disk already
		return r.Survey.room[id] > 0
	}
	return r.room[id] > spaceFactor*r.replica(s).Bytes
}

func (r *repair) reserveSpace(s slot) {
	if id := r.holder(s); !r.hasCopy(s, id) {
		r.room[id] -= spaceFactor * r.replica(s).Bytes
	}
}

// others returns the planned holders of the other replicas of the slot's shard.
func (r *repair) others(s slot) []ids.Node { return without(r.plan.Shards[s.shard], r.holder(s)) }

// neighbours returns how many other replicas of the slot's shard are planned in the zone of a node.
func (r *repair) neighbours(s slot, id ids.Node) int {
	return r.countInZone(r.others(s), r.member(id).Zone)
}

// formerHolders returns the nodes that could take a slot without a copy, because they still have the shard.
func (r *repair) formerHolders(s slot) []ids.Node {
	return filter(without(r.candidates, r.plan.Shards[s.shard]...), func(id ids.Node) bool {
		return r.hasCopy(s, id) && r.neighbours(s, id) < r.perZone
	})
}

// chooseTarget returns the node that should hold a replica that cannot stay. If there is an obstacle, the replica
// is left with a node that has it, even a lost one, so that no copy is made.
func (r *repair) chooseTarget(s slot) (ids.Node, Obstacle) {
	former := r.formerHolders(s)
	if i := slices.IndexFunc(former, func(id ids.Node) bool { return !r.isLost(id) || r.isReturning(id) }); i >= 0 {
		return former[i], 0
	}
	targets, obstacle := r.possibleTargets(s)
	switch {
	case len(targets) > 0:
		slices.SortStableFunc(targets, func(a, b ids.Node) int {
			return cmp.Compare((r.load[a]+1)*max(r.member(b).Weight, 1), (r.load[b]+1)*max(r.member(a).Weight, 1))
		})
		spansZones := func(id ids.Node) bool { return r.neighbours(s, id) < len(r.others(s)) }
		return preferring(targets, in(r.replica(s).Group.Learners), spansZones)[0], 0
	case len(former) > 0 && !r.hasCopy(s, r.holder(s)):
		return former[0], obstacle
	}
	return r.holder(s), obstacle
}

// possibleTargets returns the nodes that may receive a copy for a slot, or the reason why there are none.
func (r *repair) possibleTargets(s slot) ([]ids.Node, Obstacle) {
	if r.RepairAfter == 0 {
		return nil, 0
	}
	targets := without(r.candidates, r.others(s)...)
	for _, rule := range []struct {
		allows    func(ids.Node) bool
		otherwise Obstacle
	}{
		{r.isAvailable, NoNode},
		{func(id ids.Node) bool { return r.neighbours(s, id) < r.perZone }, NoZone},
		{func(id ids.Node) bool { return r.hasSpace(s, id) }, NoSpace},
	} {
		targets = filter(targets, rule.allows)
		if len(targets) == 0 {
			return nil, rule.otherwise
		}
	}
	return targets, 0
}

func (r *repair) isAvailable(id ids.Node) bool {
	_, hasReported := r.Survey.room[id]
	return hasReported && r.isUp(id) && !r.isLost(id)
}

// progress returns the number of groups in which a lost node has not been replaced, and their highest obstacle.
func (r *repair) progress(lost ids.Node, obstacles map[ids.Shard]Obstacle) (remaining int, worst Obstacle) {
	for shard, holders := range r.plan.Shards {
		g := r.Survey.shards[ids.Shard(shard)].Group
		// If no running node has the shard, any lost node may have its last copy, whatever the plan says.
		if len(g.Voters) > 0 && !slices.Contains(holders, lost) && !slices.Contains(g.Voters, lost) {
			continue
		}
		remaining++
		worst = max(worst, obstacles[ids.Shard(shard)])
		if !g.Leads && !isMajority(g.Voters, r.isUp) {
			worst = NoMajority
		}
	}
	if !slices.Contains(r.System.Voters, lost) {
		return remaining, worst
	}
	if want := r.SystemWanted(r.System); slices.Contains(want.Voters, lost) {
		worst = max(worst, NoNode)
		if slices.ContainsFunc(without(r.candidates, want.Voters...), r.isAvailable) {
			worst = max(worst, NoZone)
		}
	}
	return remaining + 1, worst
}

// ForeseenObstacle returns the obstacle that the number and the zones of the running nodes would put in the way of
// a repair of shards with the given number of replicas, or 0.
func (c Cluster) ForeseenObstacle(replicas int) Obstacle {
	running := filter(c.staying(), func(m Member) bool { return m.Up })
	inZone := map[string]int{}
	usable := 0
	limit := c.zoneLimit(replicas)
	for _, m := range running {
		inZone[m.Zone]++
		if inZone[m.Zone] <= limit {
			usable++
		}
	}
	switch {
	case len(running) < replicas:
		return NoNode
	case usable < replicas:
		return NoZone
	}
	return 0
}
