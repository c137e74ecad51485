package endpoint

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/firmware"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/reading"
	"dormouse/internal/util/timing"
)

// The code that stores values works with two times. The arrival is when the cluster received the message, and dates
// the values. The time of the event, which is called now or storedAt, is later if the message has waited: under
// overload, in a backlog, or for a gateway's list of end devices.

// store saves the resource values of a message, and the measurements, events and alarms derived from them. A value that
// arrives late never overwrites a newer one. A large upload of buffered values is only queued here, and is saved in
// parts later.
func (e *Endpoint) store(now time.Time, nodes []lwm2m.Node, from origin, fx *Effects) {
	if e.isGateway() && showValuesToGateway(e, now, nodes, &from, fx) {
		return
	}
	from.storedAt = now
	arrival := from.via.Arrival(cmp.Or(from.heldSince, now))
	if e.at.Gateway != 0 && len(nodes) > 0 {
		e.noteContact(timing.Max(arrival, e.at.LastContact))
	}
	arrival = e.shard.Env.RecordTime(arrival)
	if from.hasWaited(now) {
		e.shard.beginEarlierData(arrival)
		defer e.shard.endEarlierData()
	}
	timed := hasDeviceTimes(nodes)
	nodes = e.applyTimes(arrival, nodes, timed, &from)
	if len(nodes) > 0 && !e.listingSuffices(nodes, &from) && !e.loadValues(timed) {
		fx.Fail(errValues)
	}
	from.lists = e.readLists(arrival, nodes, &from)
	noteSoftware(e, arrival, nodes, &from, fx)
	dropOmittedInstances(e, nodes, &from, fx)
	if len(from.unreadable) > 0 { // they have kept their instances and timestamps in place
		nodes = slices.DeleteFunc(nodes, isUnreadable)
	}
	from.readings = e.gatherReadings(arrival, nodes)
	if isBacklog(nodes) {
		e.addBacklog(arrival, nodes, from)
		return
	}
	e.storePart(arrival, nodes, from, fx)
}

// storePart saves the resource values of a message, or of one part of a large message, and derives measurements, events
// and alarms from them. It also passes the values to data forwarding and to a running firmware update.
func (e *Endpoint) storePart(arrival time.Time, nodes []lwm2m.Node, from origin, fx *Effects) {
	e.noteSetbacks(arrival, nodes, &from, fx)
	nodes = withoutErasedValues(e, arrival, nodes, &from, fx)
	if fx.Failed != nil {
		return
	}
	logged := e.wants(changelog.Values)
	if logged && from.readings != nil {
		from.recognized = recognized{}
	}
	withUnits, units := e.report(arrival, nodes, &from, fx)
	evaluateRules(e, arrival, withUnits, &from, fx)
	e.keepUnits(units) // the rules have read the previous values in their previous units
	if logged {
		e.logValues(arrival, nodes, &from, fx)
	}
	if from.lists != nil {
		e.dropValues(fx, from.lists.ended)
		e.rules().DropInstances(from.storedAt, from.lists.ended, fx)
	}
	if e.at.Updating && !from.overtaken {
		e.firmware().Tell(from.storedAt, firmware.Reported{Nodes: nodes}, fx)
	}
	if len(nodes) == 0 {
		return
	}
	newest := e.newestValues(arrival, nodes, &from)
	if e.values == nil {
		e.listed.recent = slices.Grow(e.listed.recent, len(newest))
	}
	for _, n := range newest {
		e.storeOne(arrival, n, &from, fx)
	}
}

// newestValues returns the newest value of each resource in nodes, sorted by path.
func (e *Endpoint) newestValues(arrival time.Time, nodes []lwm2m.Node, from *origin) []lwm2m.Node {
	if areDistinctResources(nodes) {
		return nodes
	}
	// The value that is picked is also the one that the resource's alarm rule has evaluated last.
	var newest []lwm2m.Node
	places := map[lwm2m.Path]int{}
	var j resourceJudge
	isOld := func(n *lwm2m.Node) bool { return j.judge(e, arrival, n.Path, n.At, from).Kind == reading.Old }
	i := 0
	found := false
	for _, n := range nodes {
		if !found || newest[i].Path != n.Path {
			i, found = places[n.Path]
		}
		switch {
		case n.Path.Len() < 3:
		case !found:
			places[n.Path] = len(newest)
			newest = append(newest, n)
		case !isOld(&n) && (n.At.Order(arrival) >= newest[i].At.Order(arrival) || isOld(&newest[i])):
			newest[i] = n
		}
	}
	lwm2m.SortNodes(newest)
	return newest
}

// areDistinctResources reports whether nodes is sorted by path, has no path twice, and contains only resources and
// resource instances.
func areDistinctResources(nodes []lwm2m.Node) bool {
	for i := range nodes {
		if nodes[i].Path.Len() < 3 || i > 0 && nodes[i-1].Path.Compare(nodes[i].Path) >= 0 {
			return false
		}
	}
	return true
}

// storeOne saves n as the last known value of its resource. It skips n if a newer value is known, or if a new resource
// would exceed the device's limit of stored values.
func (e *Endpoint) storeOne(arrival time.Time, n lwm2m.Node, from *origin, fx *Effects) {
	verdict := e.judge(arrival, n.Path, n.At, from)
	v := LastValue{Value: n.Value, Received: arrival}
	if r := from.readings[n.Path]; r != nil {
		v.doubt = r.Doubt(verdict, e.delivery(arrival, from))
	}
	v.At, v.Stamped = n.At.Resolve(arrival)
	_, known := e.values[n.Path]
	switch {
	case verdict.Kind == reading.Old, from.lists != nil && from.lists.ended(n.Path):
		return
	case !known && len(e.values) >= maxValues:
		e.profile().saw(n.Path, &v, from)
		e.valueNotKept(from.storedAt, arrival, n.Path, fx)
		return
	}
	e.profile().saw(n.Path, &v, from)
	if n.Path == firmwareVersionPath && strings.Contains(e.reg().Settings.Fragments, platform.FirmwareFragment) {
		e.installed().FollowFirmwareVersion(n.Value)
	}
	reportMissedUnit(e, &n, from, fx)
	e.campaigns().SawValue(arrival, &n)
	e.observer().NoteValue(n.Path, n.Value)
	if e.values == nil {
		e.listed.put(n.Path, &v)
	} else {
		e.values[n.Path] = newKnownValue(&v)
	}
	e.countValues()
	fx.Batch.Put(wire.ClassValue, wire.ValueKey(e.id, n.Path), v.Append(make([]byte, 0, 64)))
}
