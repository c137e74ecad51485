package backend

// Finding is something that is wrong with a node or a cluster, and what an operator does
// about it (docs/disasters.md).
type Finding struct {
	Code     string `json:"code"`     // for programs; one of the constants below
	Sentence string `json:"sentence"` // the cause
	Cure     string `json:"cure"`
}

// Codes of findings.
const (
	FindingSecondCluster = "second_cluster" // this node began a cluster beside its real one
	FindingForeignNode   = "foreign_node"   // a node has the data of another cluster
	FindingRemovedNode   = "removed_node"   // a node runs although it was removed
	FindingOutdatedData  = "outdated_data"  // a node's disk was set back
	FindingUnreachable   = "unreachable"    // a node gossips, and takes no connection
	FindingNoMajority    = "no_majority"    // shards lack most of their voters
	FindingCopying       = "copying"        // a node has not got all its copies yet
)

// Error makes a finding the reason why a node ends or is not ready.
func (f Finding) Error() string { return f.Sentence + " " + f.Cure }

// FindingLostFiles is the code for a running node whose files were deleted.
const FindingLostFiles = "lost_files"
