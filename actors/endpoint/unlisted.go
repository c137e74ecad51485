package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/firmware"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
)

// The last values and the software list show only the instances that a device has, as it has last
// reported them in its object list or in the response to a Read. The history keeps all values.

// followObjectList deletes the stored values and software entries of object instances that the device no longer has. It
// finds them by comparing the old list of objects with the current one.
func followObjectList(e *Endpoint, now time.Time, old *link.ObjectList, fx *Effects) {
	stays := map[lwm2m.Path]bool{}
	for _, o := range e.reg().Objects.Objects {
		stays[o.Path] = true
		stays[o.Path.Prefix(1)] = true
	}
	// A device may send values of instances that it has never listed. These stay while it lists their object.
	removed := map[lwm2m.Path]bool{}
	for _, o := range old.Objects {
		if !stays[o.Path.Prefix(1)] {
			removed[o.Path.Prefix(1)] = true
		} else if !stays[o.Path] {
			removed[o.Path] = true
		}
	}
	isRemoved := func(p lwm2m.Path) bool { return removed[p.Prefix(1)] || removed[p.Prefix(2)] }
	if len(removed) > 0 {
		e.dropValues(fx, isRemoved)
	}
	e.installed().FollowObjectList(now, isRemoved, fx)
}

// dropOmittedInstances deletes the stored values of object instances that a Read asked for but that are missing from
// its response.
func dropOmittedInstances(e *Endpoint, nodes []lwm2m.Node, from *origin, fx *Effects) {
	if from.source != changelog.ReadResponse || len(nodes) == 0 {
		return
	}
	read := map[lwm2m.Path]bool{}
	shown := map[lwm2m.Path]bool{}
	for _, p := range from.paths {
		if p.IsObject() || p.IsInstance() && len(from.paths) > 1 {
			read[p] = true
		}
	}
	if len(read) == 0 {
		return
	}
	for _, n := range nodes {
		shown[n.Path.Prefix(2)] = true
	}
	for _, p := range from.unreadable {
		shown[p.Prefix(2)] = true
	}
	e.dropValues(fx, func(p lwm2m.Path) bool { return (read[p.Prefix(1)] || read[p.Prefix(2)]) && !shown[p.Prefix(2)] })
}

// planNewSoftware schedules a Read of the device's software packages or firmware components if it has one that is not
// in the old object list. It skips the Read if a running update job reads them anyway.
func (e basicsWork) planNewSoftware(old *link.ObjectList) {
	for i, p := range basics {
		isNew := func(o link.Object) bool { return o.Path.IsInstance() && p.Contains(o.Path) && !listed(old, o.Path) }
		if !firmware.IsSoftware(p) || !slices.ContainsFunc(e.reg().Objects.Objects, isNew) ||
			!e.readsBasics() || !e.hasBasic(p) {
			continue
		}
		if j := e.firmware().Job(); j == nil || j.Ended() || !j.Surveyed(p) {
			e.unreadBasics() // the plan may have been evicted from memory
			e.own.basics.known = true
			e.plan(i, true)
		}
	}
}
