package endpoint

import (
	"slices"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/reading"
)

// errorCodes is the path of the device's list of errors. The device renumbers the whole list when it changes, and the
// list holds the single value 0 when there is no error (OMA Core, appendix E.4).
var errorCodes = lwm2m.NewPath(3, 0, 11)

// lists records which resource instances one message contains, in order to detect instances that the device has
// removed.
//
// A missing instance counts as removed only if the message reports its resource completely. Read responses and
// notifications normally do, whereas a Send may contain only selected instances.
type lists struct {
	e         *Endpoint
	arrival   time.Time
	message   reading.Message
	paths     []lwm2m.Path // the paths that were read or observed
	resources map[lwm2m.Path]list
	named     map[lwm2m.Path]lwm2m.Stamp // the paths in the message, each with its newest timestamp
	instances map[lwm2m.Path]bool
	empty     map[lwm2m.Path]bool // objects and instances that were read and are empty
	whole     list                // the timestamps of the whole message
	partial   bool                // the message is a notification that omits unchanged resources
}

// list summarizes the values of one resource in a message.
type list struct {
	at       lwm2m.Stamp // the timestamp of the newest value
	history  bool        // the values have different timestamps
	complete bool        // the values with the newest timestamp are all instances of the resource
	old      bool        // a newer value of the resource is known
}

func (l *list) add(arrival time.Time, at lwm2m.Stamp) {
	if at != l.at {
		l.history = true
		l.at = newerStamp(arrival, at, l.at)
	}
}

func newerStamp(arrival time.Time, a, b lwm2m.Stamp) lwm2m.Stamp {
	x, _ := a.Resolve(arrival)
	if y, _ := b.Resolve(arrival); y.After(x) {
		return b
	}
	return a
}

// readLists determines which resource instances a message contains, so that the caller can delete the stored values of
// removed instances. It returns nil if the message cannot reveal a removal, which is the usual case.
func (e *Endpoint) readLists(arrival time.Time, nodes []lwm2m.Node, from *origin) *lists {
	if len(nodes) == 0 || from.overtaken || !e.mayEndInstances(nodes, from.paths) {
		return nil
	}
	l := &lists{
		e: e, arrival: arrival, message: e.delivery(arrival, from), paths: from.paths, whole: list{at: nodes[0].At},
		resources: map[lwm2m.Path]list{}, named: map[lwm2m.Path]lwm2m.Stamp{},
		instances: map[lwm2m.Path]bool{}, empty: map[lwm2m.Path]bool{},
	}
	for _, n := range nodes {
		l.whole.add(arrival, n.At)
		l.instances[n.Path.Prefix(2)] = true
		if n.Path.Len() < 3 {
			l.empty[n.Path] = len(nodes) == 1 && !from.unprompted && l.covers(n.Path)
			continue
		}
		r, seen := l.resources[n.Path.Prefix(3)]
		if !seen {
			r.at = n.At
		}
		r.add(arrival, n.At)
		l.resources[n.Path.Prefix(3)] = r
		if at, seen := l.named[n.Path]; seen {
			n.At = newerStamp(arrival, n.At, at)
		}
		l.named[n.Path] = n.At
	}
	snapshots := l.findSnapshots(nodes)
	for p, r := range l.resources {
		// A Read response or a notification for a resource, or for a path above it, contains all instances unless their
		// timestamps differ (see findSnapshots). A Send counts as complete only if it says that the resource is empty,
		// or if it contains the error codes starting with instance 0.
		allErrors := p == errorCodes && l.has(p.Child(0), r.at) && (len(l.paths) == 0 || l.covers(p))
		r.complete = l.has(p, r.at) || allErrors || !r.history && l.covers(p) || snapshots[p]
		l.resources[p] = r
	}
	for p, known := range e.values {
		_, named := l.resources[p]
		if from.unprompted && p.Len() == 3 && !named && known.value.Kind() != lwm2m.KindNone && l.covers(p) {
			l.partial = true
		}
		if r := l.resources[p.Prefix(3)]; r.complete && known.Outdates(timeOf(arrival, r.at), l.message) {
			r.old = true
			l.resources[p.Prefix(3)] = r
		}
	}
	return l
}

// findSnapshots returns the multiple-instance resources for which a message holds several complete snapshots, each with
// its own timestamp. It considers only resources that were read or observed.
func (l *lists) findSnapshots(nodes []lwm2m.Node) map[lwm2m.Path]bool {
	if !l.whole.history {
		return nil
	}
	seen := map[lwm2m.Node]bool{}
	times := map[lwm2m.Path]int{}
	for _, n := range nodes {
		if resource := n.Path.Prefix(3); n.Path.Len() == 4 && l.resources[resource].history && l.covers(resource) {
			for _, key := range [...]lwm2m.Node{{Path: n.Path, At: n.At}, {Path: resource, At: n.At}} {
				if !seen[key] {
					seen[key] = true
					times[key.Path]++
				}
			}
		}
	}
	snapshots := map[lwm2m.Path]bool{}
	instances := map[lwm2m.Path]int{}
	for p := range times {
		instances[p.Parent()]++
	}
	for p, count := range times {
		// Assume snapshots if the resource has several instances and one of them has a value at every timestamp.
		// Otherwise the message may be the history of individual instances.
		if p.Len() == 4 && instances[p.Parent()] > 1 && count > 1 && count == times[p.Parent()] {
			snapshots[p.Parent()] = true
		}
	}
	return snapshots
}

// mayEndInstances reports whether a message could reveal that the device has removed an instance. It takes the
// message's values and the paths that were read or observed. This cheap check lets most messages skip the full
// analysis.
func (e *Endpoint) mayEndInstances(nodes []lwm2m.Node, paths []lwm2m.Path) bool {
	for i := range nodes {
		n := &nodes[i]
		if n.Value.Kind() == lwm2m.KindNone || errorCodes.Contains(n.Path) || len(paths) > 0 && n.Path.Len() == 4 {
			return true
		}
	}
	if len(paths) == 0 {
		return false
	}
	for p := range e.resources() {
		if p.Len() == 4 && covers(paths, p) {
			return true
		}
	}
	mapped := &e.common().Mapped
	return len(mapped.Raised)+len(mapped.Problems) > 0 && slices.ContainsFunc(paths, lwm2m.Path.IsObject)
}

func (l *lists) has(p lwm2m.Path, at lwm2m.Stamp) bool {
	newest, named := l.named[p]
	return named && newest == at
}

// covers reports whether all of p was read or observed. The root path does not count, because a device may choose what
// to include in its response to a Read of the root.
func (l *lists) covers(p lwm2m.Path) bool {
	return slices.ContainsFunc(l.paths, func(q lwm2m.Path) bool { return !q.IsRoot() && q.Contains(p) })
}

// ended reports whether the message shows that the value at path p no longer exists on the device. For example, a
// complete report of a multiple-instance resource may lack the instance p, or a Read response may be empty.
func (l *lists) ended(p lwm2m.Path) bool {
	if r, named := l.resources[p.Prefix(3)]; named {
		return r.complete && !l.has(p, r.at) && !l.isNewer(p, r.at)
	}
	// SenML and TLV may omit an empty multiple-instance resource altogether.
	return (p.Len() == 4 || l.empty[p.Prefix(1)] || l.empty[p.Prefix(2)]) && l.omits(p)
}

// omits reports whether the resource at p can be considered removed because the message does not contain it. The caller
// must already have checked that the resource is absent from the message.
func (l *lists) omits(p lwm2m.Path) bool {
	// Only a complete report with a single timestamp proves a removal, and only if no newer value of p is known.
	return !l.whole.history && !l.partial && l.covers(p.Prefix(3)) && !l.isNewer(p, l.whole.at)
}

// gone implements devicetype.Device.Gone. It reports whether the value at p, or its object instance, no longer exists.
func (l *lists) gone(p lwm2m.Path) bool {
	if _, known := l.e.values[p]; p.Len() == 3 && !known && l.instances[p.Prefix(2)] {
		return false // p is a multiple-instance resource that a mapping problem refers to
	}
	return l.ended(p) || !l.instances[p.Prefix(2)] && l.covers(p.Prefix(1)) && l.omits(p)
}

func (l *lists) isNewer(p lwm2m.Path, than lwm2m.Stamp) bool {
	known, ok := l.e.values[p]
	return ok && known.Outdates(timeOf(l.arrival, than), l.message)
}

// restoresRemoved reports whether storing the message's value for p would bring back a resource instance that the
// device has since removed. This can happen when an old message arrives after a newer one.
func (l *lists) restoresRemoved(p lwm2m.Path) bool {
	if l == nil || !l.resources[p.Prefix(3)].old {
		return false
	}
	_, known := l.e.values[p]
	return !known
}

func covers(paths []lwm2m.Path, p lwm2m.Path) bool {
	return slices.ContainsFunc(paths, func(q lwm2m.Path) bool { return q.Contains(p) })
}
