package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/observe"
	"dormouse/codec/format"
	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/internal/changelog"
)

// origin says how the values of a message came. The zero origin is a Send.
type origin struct {
	source changelog.Source
	cause  mapping.Cause
	paths  []lwm2m.Path // that were read or observed
	// current: the device has the values now, however slow its clock is.
	current bool
	// unprompted: the device chose when to notify, so it may have stored the values before.
	unprompted bool
	// overtaken: a later notification of the same observation has come first.
	overtaken bool
	// unreadable are the paths of the values that are left out.
	unreadable []lwm2m.Path

	lists *lists // set by store; nil: no instance ends
	ties  ties   // set by report
}

// readOf is the origin of the answer to a Read.
func readOf(paths ...lwm2m.Path) origin {
	from := origin{source: changelog.ReadResponse, cause: mapping.Surveyed, paths: paths, current: true}
	if len(paths) > 0 && !slices.ContainsFunc(paths, func(p lwm2m.Path) bool { return p.Len() < 3 }) {
		from.cause = mapping.Reported
	}
	return from
}

// originOf is the origin of the values of an observation.
func originOf(o *observe.Observation) origin {
	from := origin{source: changelog.Notification, cause: mapping.Observed, paths: o.Paths, current: true}
	if o.Auto && o.Paths[0].Len() < 3 {
		from.cause = mapping.AutoObserved
	}
	return from
}

// applyTimes gives the values of a message the times at which they count. With the setting, the
// device's clock is trusted: its notifications are as old as they say. Below format level 4, an
// overtaken one may be a repeat, and only its values with a time have a place in the history.
func (e *Endpoint) applyTimes(now time.Time, nodes []lwm2m.Node, from *origin) []lwm2m.Node {
	if e.shard.Env.level() >= format.Second && slices.ContainsFunc(nodes, isTimed) {
		e.shard.handling.timed = true
		deviceTime := e.flag(deviceTimeSetting)
		from.current = from.current && !(deviceTime && from.unprompted)
		nodes = mapping.ApplyTimestamps(now, nodes, deviceTime || from.overtaken)
	}
	if from.overtaken && e.shard.Env.level() < format.Fourth {
		return from.placed(now, nodes)
	}
	return nodes
}

// placed returns the values whose time tells their order. That of an overtaken value without a
// time does not: a reader of the log would take it for the newest.
func (from *origin) placed(now time.Time, nodes []lwm2m.Node) []lwm2m.Node {
	if !from.overtaken {
		return nodes
	}
	return slices.DeleteFunc(slices.Clone(nodes), func(n lwm2m.Node) bool { return stampedAt(now, n.At).Time().Equal(now) })
}

// isOld reports whether a newer value of p is known than v, which has just come.
func (e *Endpoint) isOld(now time.Time, p lwm2m.Path, v *LastValue, from *origin) bool {
	before, known := e.values[p]
	if e.shard.handling.late() {
		now = e.shard.handling.now // what has come since its arrival is newer
	}
	switch {
	case from.overtaken, from.ties.isRepeat(p, v.At):
		return true
	case !known && p.Len() == 4:
		empty, wasEmpty := e.values[p.Parent()]
		return from.lists.isOld(p) || wasEmpty && empty.outdates(v, now, from.current)
	case !known:
		return from.lists.isOld(p)
	case v.ahead() != 0 && v.ahead() < e.ahead[p] && e.ahead[p]-v.ahead() < sameClock:
		return true
	case v.Stamped && v.At.UnixNano() < e.ahead[p] && e.ahead[p]-v.At.UnixNano() <= int64(time.Millisecond):
		return true // just before the last value, also when the server's clock has caught up
	}
	return before.outdates(v, now, from.current)
}
