package peers

import (
	"maps"
	"slices"
	"time"

	"dormouse/cluster/placement"
	"dormouse/codec/ids"
	"dormouse/node/api"
)

var repairObstacles = map[placement.Obstacle]api.Finding{
	placement.NoNode: {
		Code:     api.FindingRepairNoNode,
		Sentence: "Every other running node already has a replica or is being drained.",
		Cure:     "Start the nodes that are down, or add a node to the cluster.",
	},
	placement.NoZone: {
		Code:     api.FindingRepairNoZone,
		Sentence: "A replica on any other running node would give one zone the majority of a shard.",
		Cure:     "Start or add a node in the zone that has failed, or add a node in a new zone.",
	},
	placement.NoSpace: {
		Code:     api.FindingRepairNoSpace,
		Sentence: "No suitable node has enough free disk space, which is twice the size of the shard in addition to --low-space.",
		Cure:     "Free or add disk space, or add a node to the cluster.",
	},
	placement.NoMajority: {
		Code:     api.FindingRepairNoMajority,
		Sentence: "A shard or the system group has lost its majority, so replicas cannot be moved.",
		Cure:     "Start or reconnect the nodes that are down.",
	},
}

// describeRepairs fills in the state of repair for the members that are down.
func (p *Peers) describeRepairs(views map[ids.Node]*NodeView) error {
	outages, err := p.outages()
	if err != nil {
		return err
	}
	system, _ := p.engine.Status(ids.System)
	running := 0
	for _, id := range system.Voters {
		if v := views[id]; v != nil && v.Alive {
			running++
		}
	}
	var c placement.Cluster
	for _, id := range slices.Sorted(maps.Keys(views)) {
		if v := views[id]; !v.Stranger {
			c.Members = append(c.Members, placement.Member{ID: id, Zone: v.Zone, Draining: v.Draining, Up: v.Alive && !v.Failing})
		}
	}
	for id, v := range views {
		if (!v.Alive || v.Failing) && !v.Stranger && !v.Draining {
			outage := outages[id]
			if !outage.Lost {
				outage.Obstacle = c.ForeseenObstacle(p.o.Replicas)
			}
			v.Repair = describeRepair(outage, p.repairAfter(), 2*running > len(system.Voters))
		}
	}
	return nil
}

// describeRepair returns the state of repair of a node that is down. hasMajority is true if most voters of the
// system group are running; without them, nobody updates the outage.
func describeRepair(o placement.Outage, after time.Duration, hasMajority bool) api.Repair {
	r := api.Repair{State: api.RepairBlocked, Remaining: o.Remaining}
	switch {
	case o.Lost && o.Remaining == 0:
		r.State = api.RepairDone
	case after == 0:
		r.State = api.RepairOff
	case !hasMajority:
		r.Obstacle = repairObstacles[placement.NoMajority]
	case !o.Lost:
		r.State = api.RepairWaiting
		r.StartsIn = int(max(0, after-o.DownFor) / time.Second)
		r.Obstacle = repairObstacles[o.Obstacle]
	case o.Obstacle != 0:
		r.Obstacle = repairObstacles[o.Obstacle]
	default:
		r.State = api.RepairRunning
	}
	return r
}

// logRepairs logs each change in the state of repair of a lost node.
func (p *Peers) logRepairs(outages placement.Outages) {
	logged := map[ids.Node]string{}
	for id, outage := range outages {
		if !outage.Lost {
			continue
		}
		r := describeRepair(outage, p.repairAfter(), true)
		logged[id] = r.State + r.Obstacle.Code
		if logged[id] == p.repair.logged[id] {
			continue
		}
		switch name, _ := p.nameOf(id); r.State {
		case api.RepairRunning:
			p.o.Log.Warn("rebuilding the replicas of a node that is down", "name", name, "remaining", r.Remaining)
		case api.RepairBlocked:
			p.o.Log.Warn("cannot rebuild all replicas of a node that is down", "name", name, "reason", r.Obstacle.Error())
		case api.RepairDone:
			p.o.Log.Info("all replicas of a node that is down have been rebuilt on other nodes", "name", name)
		}
	}
	p.repair.logged = logged
}
