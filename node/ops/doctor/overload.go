package doctor

import (
	"fmt"
	"time"

	"dormouse/internal/util/human"
	"dormouse/node/api"
)

const (
	// stillExpiring is how long an overload is considered ongoing after the last datagram expired in
	// the overload queue.
	stillExpiring = 5 * time.Minute

	cureOfWaiting = "Spread out the times at which devices report, or add CPUs or nodes, so that devices that wake up together are served within 45 s. " +
		"If the CPUs were not busy at that time, check the disk."
	cureOfShedding = "If many devices were waiting at that time, raise the memory limit, add nodes, or spread out the times at which devices report. " +
		"Otherwise, look for a device that sends continuously."
)

// checkOverload reports dropped datagrams and long waits in the nodes' overload queues during the last
// day. It returns the summary to show if there are no findings, or "" if some member's statistics are
// missing.
func (e *exam) checkOverload() string {
	if room, nodes := e.waitingRooms(func(w *api.WaitingRoom) bool { return w.Expired.Count > 0 }); len(nodes) > 0 {
		severity := warning
		if e.Now.Sub(room.Expired.Last) < stillExpiring {
			severity = fault
		}
		e.add(severity, "datagrams_expired", "{Nodes} dropped "+describeDrops(room.Expired, "that had waited too long in the overload queue")+describeWaiting(&room), cureOfWaiting, nodes...)
	}
	if room, nodes := e.waitingRooms(func(w *api.WaitingRoom) bool { return w.Shed.Count > 0 }); len(nodes) > 0 {
		e.add(warning, "datagrams_shed", "{Nodes} dropped "+describeDrops(room.Shed, "because the overload queue had no space for them")+describeWaiting(&room), cureOfShedding, nodes...)
	}
	if room, nodes := e.waitingRooms(func(w *api.WaitingRoom) bool { return w.PeakWait() >= api.LongWait && w.Expired.Count == 0 }); len(nodes) > 0 {
		e.add(warning, "long_wait", "Devices waited a long time in the overload queue of {nodes}. Clients start to time out after 62 s. "+describeWaiting(&room), cureOfWaiting, nodes...)
	}
	if room, nodes := e.waitingRooms(func(*api.WaitingRoom) bool { return true }); len(nodes) > 0 && len(nodes) == len(e.members) {
		return describeWaiting(&room)
	}
	return ""
}

// waitingRooms merges the overload queue statistics of all members for which matches returns true, and
// returns the names of those members.
func (e *exam) waitingRooms(matches func(*api.WaitingRoom) bool) (merged api.WaitingRoom, nodes []string) {
	for _, n := range e.members {
		if room := n.Status.WaitingRoom; room != nil && matches(room) {
			merged.Merge(room)
			nodes = append(nodes, n.Name)
		}
	}
	return merged, nodes
}

func describeDrops(d api.Drops, which string) string {
	return fmt.Sprintf("datagrams %s: %d in the last 24 hours, most recently on %s. ", which, d.Count, moment(d.Last))
}

func describeWaiting(w *api.WaitingRoom) string {
	if w.PeakDevices.Value == 0 {
		return "No device is waiting now, and no peak was recorded in the last 24 hours."
	}
	now := "No device is waiting now."
	if w.Devices > 0 {
		now = fmt.Sprintf("Devices waiting now: %d, for up to %s.", w.Devices, human.Duration(w.Wait()))
	}
	return fmt.Sprintf("%s In the last 24 hours, the number of devices waiting at one node peaked at %.0f on %s, and the longest wait was %s.", now, w.PeakDevices.Value, moment(w.PeakDevices.Time), human.Duration(w.PeakWait()))
}
