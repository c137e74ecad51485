package doctor

import (
	"slices"

	"dormouse/node/backend"
)

// repairOutlook completes the finding about a node that is down, for the states of repair that need no finding of
// their own.
var repairOutlook = map[string]string{
	backend.RepairOff:  " Automatic repair is turned off.",
	backend.RepairDone: " The missing replicas have been rebuilt on other nodes.",
}

// checkRepair adds a finding if the replicas of a node that is down are being rebuilt, or cannot be rebuilt.
func (e *exam) checkRepair(n Node) {
	switch obstacle := n.Repair.Obstacle; {
	case n.Repair.State == backend.RepairRunning:
		e.add(warning, "repairing", "The replicas of {nodes} are being rebuilt on other nodes.",
			"Wait, and do not stop any other node in the meantime. Run dormouse shards to see the progress.", n.Name)
	case obstacle.Code == backend.FindingRepairNoMajority && e.has(backend.FindingNoMajority): // already explained
	case n.Repair.State == backend.RepairBlocked:
		e.add(warning, obstacle.Code, "The replicas of {nodes} cannot all be rebuilt. "+obstacle.Sentence, obstacle.Cure, n.Name)
	}
}

// isReplacedByRepair reports whether a node that holds no replicas may simply be started again. That is not certain
// after unsafe-recover, which also takes replicas away from nodes that are down.
func (e *exam) isReplacedByRepair(n Node) bool {
	return n.Repair.State != "" && !slices.ContainsFunc(e.Shards, func(s backend.ShardGroup) bool { return s.Term >= RecoveredTerm })
}
