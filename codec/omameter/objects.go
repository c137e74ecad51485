// Package omameter describes the OMA meter objects 10262 to 10285, and parses their payloads. It has no
// side effects. It provides no units, because neither the objects nor the payloads specify any.
//
// A payload is one CBOR array, with or without the byte 02 before it:
//
//	intervals      [object, instance, block] or [object, instance, [block, …]]
//	  block        [time, period, [value, …]], where a value is a number or [number, …]
//	current state  [code, 1, time, state] or [code, time, 1, state]
//	a log          [code, 2 or 3, [entry, …]]
//	  entry        [time, state, value, …] or [time, [state, value, …]]
//
// These are the layouts used by the reference firmware, ots-m2m/sew-lwm2m-reference-design, and in its
// published logs. The descriptions in the OMA registry also mention counts and bit widths, but the
// firmware does not send them, and Parse rejects them.
package omameter

// Name is the name of the built-in decoder for OMA meter payloads.
const Name = "oma-meter"

// The IDs of the two kinds of OMA delivery objects. A delivery object links to instances of other meter
// objects, and sends their payloads on their behalf.
const (
	IntervalDelivery = 10262
	EventDelivery    = 10263
)

// The IDs of the meter resources that the server uses.
const (
	Delivered       = 2    // in a delivery object: one payload for each linked instance
	LastDelivered   = 6005 // in an interval object: the time after which the next payload begins
	History         = 6009 // in an interval object: the payload requested through resource 6008
	LatestEvents    = 6025 // in an event object: the payload with the undelivered events
	LatestIntervals = 6029 // in an interval object: the payload with the undelivered intervals
)

// HasIntervals reports whether an object records readings at intervals.
func HasIntervals(object uint16) bool { return object >= 10266 && object <= 10271 }

// HasEvents reports whether an object records an alarm or events.
func HasEvents(object uint16) bool { return object >= 10272 && object <= 10285 }

// Latest returns the ID of the resource through which a meter object delivers its new data. ok is false
// if the object does not carry meter payloads.
func Latest(object uint16) (resource uint16, ok bool) {
	switch {
	case HasIntervals(object):
		return LatestIntervals, true
	case HasEvents(object):
		return LatestEvents, true
	}
	return Delivered, object == IntervalDelivery || object == EventDelivery
}

// DeliveryOf returns the ID of the OMA delivery object that can send payloads on behalf of the given meter
// object. ok is false if there is none.
func DeliveryOf(object uint16) (delivery uint16, ok bool) {
	if HasIntervals(object) {
		return IntervalDelivery, true
	}
	return EventDelivery, HasEvents(object)
}
