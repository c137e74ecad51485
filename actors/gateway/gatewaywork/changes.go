package gatewaywork

import (
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/gateway"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
)

// This file recognizes the signs that a gateway's end devices may have changed.

// isOutdated reports whether the gateway has reported a change since the last Read of /25, so that no prefix is trusted.
func (w Work) isOutdated() bool { return w.urgency() != agenda.Nothing && w.state().Outdated }

// outdate marks the directory as outdated. It stops a request to an end device, because the request's next datagram
// could reach a different end device. It also drops an incomplete Send, which may hold values of a prefix's former owner.
func (w Work) outdate(now time.Time) {
	s := w.state()
	mem := w.memory()
	s.Doubt()
	w.host.DropUpload()
	s.Unread = true
	s.Outdated = true
	s.Refusals = 0
	s.NotBefore = time.Time{}
	mem.lastChange = now
	w.saveState()
	for _, m := range mem.members {
		m.confirmed = time.Time{}
	}
	w.host.StopEndDeviceRequest(now)
}

// ObjectListReceived takes the object list of a Register or an Update, before the registration is changed. restarted is
// true for a Register. A device becomes a gateway by listing object 25. For a gateway, every list counts as the report
// of a change, because a client may send an identical list after two end devices have swapped their prefixes.
func (w Work) ObjectListReceived(now time.Time, objects []link.Object, restarted bool) {
	if !w.isGateway() {
		isGatewayObject := func(o link.Object) bool { return o.Path.Object() == gateway.Object }
		if !slices.ContainsFunc(objects, isGatewayObject) || !w.host.Facts().CanBeGateway {
			return
		}
		w.becomeGateway()
	}
	s := w.state()
	s.Relisted(gateway.Listed(w.host.Registration().Objects), gateway.Listed(objects), !restarted)
	s.Restarted = s.Restarted || restarted
	w.outdate(now)
}

// becomeGateway gives a device an empty directory and state.
func (w Work) becomeGateway() {
	// The store is not read, because the deletion of an earlier gateway's records may not be committed yet.
	mem := w.memory()
	mem.directory = w.host.Records().EmptyDirectory()
	mem.state = &gateway.State{Salt: uint16(w.host.Random())}
}

// Adopt begins to serve the end devices of a gateway that registered below format level 4, at which it was
// stored as an ordinary device.
func (w Work) Adopt(now time.Time, fx *agenda.Effects) {
	if w.isGateway() || !w.host.Facts().Registered || !w.host.ListsGatewayObject() {
		return
	}
	w.ObjectListReceived(now, w.host.Registration().Objects, false)
	if w.isGateway() {
		w.host.PlanObservations(now, fx)
	}
}

// MessagesRejected is called when the server rejects the gateway's messages, any of which may report a change.
func (w Work) MessagesRejected(now time.Time) {
	if w.isGateway() && !w.isOutdated() {
		w.outdate(now)
	}
}

// NotificationMissed is called for a notification of the given paths whose values are unreadable or still incomplete.
func (w Work) NotificationMissed(now time.Time, paths []lwm2m.Path) {
	coversDirectory := func(p lwm2m.Path) bool { return p.IsRoot() || p.Object() == gateway.Object }
	if w.isGateway() && slices.ContainsFunc(paths, coversDirectory) {
		w.outdate(now)
	}
}

// Origin says how values of the gateway itself have arrived.
type Origin struct {
	Paths         []lwm2m.Path    // the paths that were read or observed
	Delivery      agenda.Delivery // how the message has come
	Unprompted    bool            // the message is a notification whose time the gateway chose
	HasUnreadable bool            // some values could not be decoded
}

// ValuesReceived compares the gateway's own values in a response or a notification with the directory. If they contain
// all of /25 and are certain to be current, they replace the directory. Send.Admit does the comparison for a Send.
func (w Work) ValuesReceived(now time.Time, values []lwm2m.Node, from Origin, fx *agenda.Effects) {
	if !slices.ContainsFunc(from.Paths, func(p lwm2m.Path) bool { return p.Contains(gateway.Path) }) {
		if w.contradictsDirectory(values) {
			w.outdate(now)
		}
		return
	}
	instances, ok := gateway.Instances(values)
	isResponse := !from.Delivery.Asked.IsZero()
	switch {
	case !ok || from.HasUnreadable:
		w.outdate(now)
	case isResponse:
		if !from.Delivery.Asked.Before(w.memory().lastChange) {
			w.applyDirectory(now, instances, from.Delivery.Asked, from.Delivery, fx)
		}
	case !from.Unprompted || w.isOutdated(): // the values may be older than the last reported change
		w.outdate(now)
	default:
		w.state().Doubt()
		w.memory().lastChange = now
		w.applyDirectory(now, instances, time.Time{}, from.Delivery, fx)
	}
}

// contradictsDirectory reports whether values of /25 differ from the directory, or are a history of changes.
func (w Work) contradictsDirectory(values []lwm2m.Node) bool {
	instances, ok := gateway.Instances(values)
	return !ok || slices.ContainsFunc(instances, func(x gateway.Instance) bool {
		return w.directory().Contradicts(x, w.host.EndDeviceID)
	})
}
