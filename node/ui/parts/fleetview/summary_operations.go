package fleetview

import (
	"strings"

	"dormouse/node/api"
	"dormouse/node/ui/web"
)

// WaitReason groups unfinished operations by the state of their devices.
type WaitReason struct {
	// States is a comma-separated list of device states, as in the filter term "state:". It is also the value
	// of the URL parameter "show".
	States           string
	Tab, Title, Text string
}

// ListeningStates lists the states in which a device receives its operations immediately.
const ListeningStates = "awake,alwaysOn"

// Count returns how many open operations are waiting for this reason.
func (r WaitReason) Count(c *api.OperationCounts) (n int64) {
	for name := range strings.SplitSeq(r.States, ",") {
		n += c.Open[name]
	}
	return n
}

// OperationsAddress returns the URL of the fleet's operations. The argument show selects a part of the
// list, and may be "".
func OperationsAddress(show string) string {
	return strings.TrimSuffix(web.Root+"operations?show="+show, "?show=")
}

// CountOpenOperations returns how many operations wait for their device, and how many are under
// way.
func CountOpenOperations(c *api.OperationCounts) (waiting, underWay int64) {
	for _, n := range c.Open {
		waiting += n
	}
	underWay = WaitReason{States: ListeningStates}.Count(c)
	return waiting - underWay, underWay
}

// OperationCountRows returns the counts of operations for the overview, or nil if the user may not
// see them. hasGaps says that the counts leave out some shards.
func OperationCountRows(c *api.OperationCounts, hasGaps bool) []CountRow {
	if c == nil {
		return nil
	}
	row := func(status, word, count, show string) CountRow {
		return CountRow{
			State: web.Look{
				Icon: web.OperationLooks[status].Icon, Kind: web.OperationLooks[status].Kind, Word: word,
			}, Count: count, Address: OperationsAddress(show),
		}
	}
	waiting, underWay := CountOpenOperations(c)
	return []CountRow{
		row("PENDING", "Waiting for their device", DescribeCount(waiting, hasGaps), ""),
		row("EXECUTING", "Under way", DescribeCount(underWay, hasGaps), ListeningStates),
		row("SUCCESSFUL", "Done, last 24 h", DescribeCount(c.Done, hasGaps || c.More), ""),
		row("FAILED", "Failed, last 24 h", DescribeCount(c.Failed, hasGaps || c.More), "failed"),
	}
}
