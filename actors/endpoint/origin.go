package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/firmware"
	"dormouse/actors/observe"
	"dormouse/codec/format"
	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/internal/domain/changelog"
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

	lists    *lists   // set by store; nil: no instance ends
	readings readings // likewise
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
	} else if o.Auto {
		from = from.askedByServer()
	}
	return from
}

// askedByServer keeps what the server needs for an update of software from raising the alarm that no
// device type defines it.
func (from origin) askedByServer() origin {
	if firmware.FollowsSoftware(from.paths[0]) {
		from.cause = mapping.Surveyed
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
		return slices.DeleteFunc(slices.Clone(nodes), func(n lwm2m.Node) bool { return timeOf(now, n.At).Stamp == 0 })
	}
	return nodes
}
