// Package omameter knows OMA's meter objects, 10262 to 10285, and reads their payloads.
// It is pure, and gives no units: neither the objects nor the payloads have any.
//
// A payload is the byte 02 and one CBOR array:
//
//	intervals      [object, instance, block] or [object, instance, [block, …]]
//	  block        [time, period, [value, …]], where a value is a number or [number, …]
//	current state  [code, 1, time, state] or [code, time, 1, state]
//	a log          [code, 2 or 3, [entry, …]]
//	  entry        [time, state, value, …] or [time, [state, value, …]]
//
// These are the layouts of the reference firmware, ots-m2m/sew-lwm2m-reference-design,
// and of its published logs. The registry's prose also lists counts and bit widths. The
// firmware sends none, and Parse refuses them.
package omameter

// Name is the name of the built-in decoder.
const Name = "oma-meter"

// The delivery objects carry the payloads of the instances that they link to.
const (
	IntervalDelivery = 10262
	EventDelivery    = 10263
)

// The resources that the server uses.
const (
	Delivered       = 2    // of a delivery object: one payload for each link
	LastDelivered   = 6005 // of an interval object: the time after which the next payload begins
	History         = 6009 // of an interval object: the payload that resource 6008 asked for
	LatestEvents    = 6025 // of an event object: the payload of what is not yet delivered
	LatestIntervals = 6029 // of an interval object: the same
)

// HasIntervals reports whether an object records readings at intervals.
func HasIntervals(object uint16) bool { return object >= 10266 && object <= 10271 }

// HasEvents reports whether an object records an alarm or events.
func HasEvents(object uint16) bool { return object >= 10272 && object <= 10285 }

// Latest returns the resource in which an object delivers what is new. ok is false for an
// object without payloads.
func Latest(object uint16) (resource uint16, ok bool) {
	switch {
	case HasIntervals(object):
		return LatestIntervals, true
	case HasEvents(object):
		return LatestEvents, true
	}
	return Delivered, object == IntervalDelivery || object == EventDelivery
}

// DeliveryOf returns the delivery object that can carry the payloads of an object. ok is
// false if there is none.
func DeliveryOf(object uint16) (delivery uint16, ok bool) {
	if HasIntervals(object) {
		return IntervalDelivery, true
	}
	return EventDelivery, HasEvents(object)
}
