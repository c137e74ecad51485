package access

import (
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"

	"dormouse/bench/device/objects"
)

// Resources, states and results of object 9.
const (
	softwarePackage, softwareState     = 2, 7
	softwareResult, softwareActive     = 9, 12
	softwareInitial, softwareDelivered = 0, 3
	softwareInstalled                  = 4
	resultDelivered                    = 3
)

// Received does what values that go in set off: a software package is there at once
// and complete.
func Received(t *objects.Tree, nodes []lwm2m.Node) {
	for _, n := range nodes {
		if n.Path.Object() == 9 && n.Path.Resource() == softwarePackage {
			t.Set(n.Path.Prefix(2).Child(softwareState), lwm2m.Integer(softwareDelivered))
			t.Set(n.Path.Prefix(2).Child(softwareResult), lwm2m.Integer(resultDelivered))
		}
	}
}

func installSoftware(x execution) (Effect, coap.Code) {
	if x.get(softwareState).Int() != softwareDelivered {
		return NoEffect, coap.MethodNotAllowed
	}
	x.set(softwareState, lwm2m.Integer(softwareInstalled))
	return NoEffect, coap.Changed
}

func removeSoftware(x execution) (Effect, coap.Code) {
	if x.get(softwareState).Int() == softwareInitial {
		return NoEffect, coap.MethodNotAllowed
	}
	x.set(softwareState, lwm2m.Integer(softwareInitial))
	x.set(softwareActive, lwm2m.Boolean(false))
	return NoEffect, coap.Changed
}

func activate(on bool) func(execution) (Effect, coap.Code) {
	return func(x execution) (Effect, coap.Code) {
		if x.get(softwareState).Int() != softwareInstalled {
			return NoEffect, coap.MethodNotAllowed
		}
		x.set(softwareActive, lwm2m.Boolean(on))
		return NoEffect, coap.Changed
	}
}
