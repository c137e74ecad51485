package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/changelog"
	"dormouse/actors/firmware"
	"dormouse/actors/observe"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/devicetype"
)

// origin describes how the values of a message reached the server: in a Read response, a notification or an LwM2M Send.
// The zero value describes a Send.
type origin struct {
	source changelog.Source
	cause  devicetype.Cause
	paths  []lwm2m.Path // the paths that were read or observed
	// current means that these are the device's present values, even if a slow clock makes them look old.
	current bool
	// unprompted means that the device chose when to notify, so it may have buffered the values.
	unprompted bool
	// overtaken means that a later notification of the same observation arrived first.
	overtaken bool
	// isIdle means that the server has read the values on its own initiative, and nobody was waiting for them.
	isIdle bool
	// stampsOnlyOrder is devicetype.Device.StampsOnlyOrder. applyTimes sets it.
	stampsOnlyOrder bool
	// unreadable lists the paths of the values that were dropped because they could not be decoded.
	unreadable []lwm2m.Path
	// via describes the datagram that has brought the values.
	via agenda.Delivery
	// heldSince is when the values came, if a gateway has held them since an earlier event. Otherwise it is zero.
	heldSince time.Time

	// storedAt is the time of the event that stores the values, which may be later than their arrival. store sets it.
	storedAt time.Time
	// recognized records which of the values are duplicates of stored data. storePart sets it only if the values are
	// written to the change log.
	recognized recognized

	lists    *lists   // set by store; nil if the message cannot remove an instance
	readings readings // set by store
}

// readOf returns an origin that marks values as the response to a Read of the given paths.
func readOf(paths ...lwm2m.Path) origin {
	from := origin{source: changelog.ReadResponse, cause: devicetype.Surveyed, paths: paths, current: true}
	if len(paths) > 0 && !slices.ContainsFunc(paths, func(p lwm2m.Path) bool { return p.Len() < 3 }) {
		from.cause = devicetype.Reported
	}
	return from
}

// originOf returns an origin that marks values as coming from a notification of the observation o.
func originOf(o *observe.Observation) origin {
	from := origin{source: changelog.Notification, cause: devicetype.Observed, paths: o.Paths, current: true}
	if o.Auto && o.Paths[0].Len() < 3 {
		from.cause = devicetype.AutoObserved
	} else if o.Auto {
		from = from.askedByServer()
	}
	return from
}

// askedByServer returns a copy of the origin for values that the server has requested on its own initiative. If they
// are needed for a software update, the copy suppresses the alarm about undefined resources.
func (from origin) askedByServer() origin {
	if firmware.FollowsSoftware(from.paths[0]) {
		from.cause = devicetype.Surveyed
	}
	return from
}

// usualWait is how long a datagram can take to reach its endpoint on a node that is not overloaded.
const usualWait = 100 * time.Millisecond

// hasWaited reports whether the values have waited for a gateway's list of end devices, or because of an overload.
func (from *origin) hasWaited(now time.Time) bool {
	return !from.heldSince.IsZero() || now.Sub(from.via.Arrival(now)) > usualWait
}

// hasDeviceTimes reports whether any of the values has a timestamp from the device or is itself a timestamp resource.
func hasDeviceTimes(nodes []lwm2m.Node) bool {
	return slices.ContainsFunc(nodes, isTimed)
}

// applyTimes returns the values of a message with the timestamps under which they will be stored. The parameter timed
// says whether the message contains timestamps from the device. For a notification from a device whose clock is
// trusted, it also clears from.current.
func (e *Endpoint) applyTimes(arrival time.Time, nodes []lwm2m.Node, timed bool, from *origin) []lwm2m.Node {
	if timed {
		deviceTime := e.flag(deviceTimeSetting)
		// If the device's clock is trusted, its notifications are as old as their timestamps say.
		from.current = from.current && !(deviceTime && from.unprompted)
		if from.overtaken && !deviceTime {
			isStamped := func(n lwm2m.Node) bool { return n.At != 0 }
			from.stampsOnlyOrder = !slices.ContainsFunc(devicetype.ApplyTimestamps(arrival, nodes, false), isStamped)
		}
		nodes = devicetype.ApplyTimestamps(arrival, nodes, deviceTime || from.overtaken)
	}
	return nodes
}
