package clusterview

import (
	"cmp"

	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// WaitingRoomView shows how many devices are waiting in the overload queues of the nodes, and the peak of the
// last 24 hours.
type WaitingRoomView struct {
	Rows    []fleetview.CountRow // nil if no device has waited
	Unknown string               // says how many nodes the rows leave out, or ""
	Late    bool                 // devices waited almost long enough to time out, or datagrams were dropped
}

// NewWaitingRoomView combines the overload queue statistics of the given nodes. It returns nil if no node
// reports such statistics.
func NewWaitingRoomView(c words.Clock, nodes ...api.NodeStatus) *WaitingRoomView {
	var room api.WaitingRoom
	var unknown int64
	for _, n := range nodes {
		if n.WaitingRoom == nil {
			unknown++
		} else {
			room.Merge(n.WaitingRoom)
		}
	}
	if unknown == int64(len(nodes)) {
		return nil
	}
	view := &WaitingRoomView{}
	if unknown > 0 {
		view.Unknown = words.Count(unknown, "node") + human.OneOrMany(unknown, " is", " are") +
			" not included. Nodes that do not respond cannot be counted."
	}
	add := func(name, value, note string, late bool) {
		row := fleetview.CountRow{
			State: web.Look{Icon: "s-wait", Kind: "sleep", Word: name}, Count: value, Note: note,
		}
		if late {
			row.State.Icon = "s-late"
			row.State.Kind = "late"
			view.Late = true
		}
		view.Rows = append(view.Rows, row)
	}
	if peak := room.PeakDevices; peak.Value > 0 {
		wait := ""
		where := ""
		if room.Devices > 0 {
			wait = "for up to " + human.Duration(room.Wait())
		}
		if len(nodes) > 1 {
			where = ", on a single node"
		}
		add("Devices waiting now", words.Number(room.Devices), wait, room.Wait() >= api.LongWait)
		add("Peak in 24 hours", words.Number(int64(peak.Value)), c.At(peak.Time)+where, false)
		add("Longest wait in 24 hours", human.Duration(room.PeakWait()),
			c.At(cmp.Or(room.PeakWaitSeconds.Time, peak.Time)), room.PeakWait() >= api.LongWait)
	}
	if dropped := room.Dropped(); dropped.Count > 0 {
		add("Dropped in 24 hours", words.Number(dropped.Count), "datagrams, most recently "+c.At(dropped.Last), true)
	}
	return view
}
