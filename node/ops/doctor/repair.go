package doctor

import (
	"slices"

	"dormouse/node/api"
)

// repairOutlook completes the finding about a node that is down, for the states of repair that need no finding of
// their own.
var repairOutlook = map[string]string{
	api.RepairOff:  " Automatic repair is turned off.",
	api.RepairDone: " The missing replicas have been rebuilt on other nodes.",
}

// checkRepair adds a finding if the replicas of a node that is down are being rebuilt, or cannot be rebuilt.
func (e *exam) checkRepair(n Node) {
	switch obstacle := n.Repair.Obstacle; {
	case n.Repair.State == api.RepairRunning:
		e.add(warning, "repairing", "The replicas of {nodes} are being rebuilt on other nodes.",
			"Wait, and do not stop any other node in the meantime. Run dormouse shards to see the progress.", n.Name)
	case obstacle.Code == api.FindingRepairNoMajority && e.has(api.FindingNoMajority): // already explained
	case n.Repair.State == api.RepairBlocked:
		e.add(warning, obstacle.Code, "The replicas of {nodes} cannot all be rebuilt. "+obstacle.Sentence, obstacle.Cure, n.Name)
	}
}

// isReplacedByRepair reports whether a node that holds no replicas may simply be started again. That is not certain
// after unsafe-recover, which also takes replicas away from nodes that are down.
func (e *exam) isReplacedByRepair(n Node) bool {
	return n.Repair.State != "" && !slices.ContainsFunc(e.Shards, func(s api.ShardGroup) bool { return s.Term >= RecoveredTerm })
}
