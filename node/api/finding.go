package api

// Finding describes a problem of a node or cluster, and how an operator can fix it (docs/disasters.md).
type Finding struct {
	Code     string `json:"code"`     // machine-readable; one of the constants below
	Sentence string `json:"sentence"` // the cause
	Cure     string `json:"cure"`
}

// The values of Finding.Code.
const (
	FindingSecondCluster = "second_cluster" // this node has started a new cluster instead of joining its own
	FindingForeignNode   = "foreign_node"   // a node has the data of another cluster
	FindingRemovedNode   = "removed_node"   // a node is running although it was removed
	FindingOutdatedData  = "outdated_data"  // a node's disk was rolled back to an earlier state
	FindingUnreachable   = "unreachable"    // a node gossips, but accepts no connections
	FindingNoMajority    = "no_majority"    // shards have lost the majority of their voters
	FindingCopying       = "copying"        // a node has not received all of its replicas yet
)

// Error returns the cause followed by the remedy. It allows a Finding to be used as the error that
// explains why a node exits or is not ready.
func (f Finding) Error() string { return f.Sentence + " " + f.Cure }

// DescribeOutage returns the cause and the remedy if one of a node's conditions reports that shards have lost their
// majority. Otherwise it returns "".
func DescribeOutage(conditions []Condition) string {
	for _, c := range conditions {
		if c.Finding.Code == FindingNoMajority {
			return c.Finding.Error()
		}
	}
	return ""
}

// FindingLostFiles is the Finding.Code which reports that a node's data files were deleted while the node was
// running.
const FindingLostFiles = "lost_files"

// FindingDiskHangs is the Finding.Code which reports that a node's disk does not respond.
const FindingDiskHangs = "disk_hangs"

// FindingIncompleteRestore is the Finding.Code which reports that a node is waiting for other parts of a backup.
const FindingIncompleteRestore = "incomplete_restore"
