package api

// Repair describes the automatic rebuilding of the replicas of a node that is down (docs/cluster.md). It is the zero
// value for a node that is running or that has been drained.
type Repair struct {
	State string `json:"state"` // waiting, running, blocked, done or off
	// StartsIn is the approximate number of seconds until the repair begins, in the state "waiting".
	StartsIn int `json:"startsIn,omitempty"`
	// Remaining is the number of shards in which the node has not been replaced yet, once the repair has begun. The
	// system group counts while the node has a vote in it.
	Remaining int     `json:"remaining,omitempty"`
	Obstacle  Finding `json:"obstacle,omitzero"` // why the repair is blocked, or will be blocked after the wait
}

// The values of Repair.State.
const (
	RepairWaiting = "waiting" // the node has not been down for long enough
	RepairRunning = "running"
	RepairBlocked = "blocked" // at least one replica cannot be rebuilt; the others still are
	RepairDone    = "done"
	RepairOff     = "off"
)

// The values of Finding.Code in Repair.Obstacle.
const (
	FindingRepairNoNode     = "repair_no_node"
	FindingRepairNoZone     = "repair_no_zone"
	FindingRepairNoSpace    = "repair_no_space"
	FindingRepairNoMajority = "repair_no_majority"
)
