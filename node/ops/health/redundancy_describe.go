package health

import (
	"fmt"
	"strings"
	"time"

	"dormouse/internal/util/human"
	"dormouse/node/api"
)

// Describe returns the progress in sentences, or "" if there is nothing to copy.
func (p Progress) Describe() string {
	if p.ReplicasLeft == 0 {
		return ""
	}
	text := fmt.Sprintf("Copying %s to %s", human.Count(p.ReplicasLeft, "more replica"), strings.Join(p.Receivers, ", "))
	if p.BytesTotal > 0 && !p.Partial { // a partial total would make the job look nearly done
		text += fmt.Sprintf(": %s of about %s done", human.Bytes(p.BytesDone), human.Bytes(p.BytesTotal))
	}
	switch {
	case len(p.WaitsFor) > 0:
		return text + ". This cannot finish while " + human.Or(p.WaitsFor) + " is down or out of disk space."
	case p.Partial:
		return text + ". The time left is unknown, because some nodes do not report their sizes or their progress."
	case p.SecondsLeft == 0:
		return text + ". The time left is not known yet."
	}
	return text + ", about " + formatSeconds(p.SecondsLeft) + " left."
}

// DescribeRepair returns the state of a node's automatic repair in sentences, or "" if the node needs no repair.
func DescribeRepair(n api.Node) string {
	subject := "The repair of node " + n.Name
	switch r := n.Repair; r.State {
	case api.RepairWaiting:
		if r.Obstacle.Code != "" {
			return subject + " will not be possible. " + r.Obstacle.Error()
		}
		return subject + " starts in about " + formatSeconds(int64(max(1, r.StartsIn))) + ", unless the node returns first."
	case api.RepairRunning:
		return subject + " is running, with " + human.Count(r.Remaining, "replica") + " left to rebuild."
	case api.RepairBlocked:
		return subject + " is blocked. " + r.Obstacle.Error()
	case api.RepairDone:
		return subject + " is done. Other nodes hold its replicas until it returns."
	case api.RepairOff:
		return "The replicas of node " + n.Name + " are not rebuilt automatically, because --repair-after is off."
	}
	return ""
}

// DescribeRepairs returns the result of DescribeRepair for each node that has a state of repair.
func DescribeRepairs(nodes []api.Node) (notes []string) {
	for _, n := range nodes {
		if note := DescribeRepair(n); note != "" {
			notes = append(notes, note)
		}
	}
	return notes
}

func formatSeconds(seconds int64) string {
	return human.Duration(time.Duration(seconds) * time.Second)
}
