package fleet

import (
	"cmp"
	"context"
	"errors"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/gateway"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// deviceNamed returns the ID of the device with the given endpoint name, or 0 if there is no such
// device. A directly connected device takes precedence over end devices behind gateways. If several end
// devices have the name, deviceNamed returns api.ErrConflict.
func (v view) deviceNamed(name string) (device ids.Object, err error) {
	for _, id := range gateway.EndpointsNamed(v.env.Key, v.env.Shards, name) {
		switch r, found, err := v.records(id); {
		case err != nil:
			return 0, err
		case !found || r.Record.Name != name:
		case r.Contact.Gateway == 0:
			return id.Object(), nil
		case device != 0:
			return 0, api.Refuse(api.ErrConflict, "The end devices %s and %s both have this name. Specify the device by its ID.", device, id.Object())
		default:
			device = id.Object()
		}
	}
	return device, nil
}

// gatewayRecords returns a reader for the records that the gateway with this ID keeps about its end
// devices.
func (v view) gatewayRecords(id ids.Endpoint) gateway.Records {
	return gateway.Records{Store: v.state, Shard: v.env.Shards.Of(id), Gateway: id}
}

// endDevicesOf returns the end devices behind the gateway with the given ID. It returns nil if the object is
// not a gateway, or belongs to a tenant that v does not cover.
func (v view) endDevicesOf(id ids.Object) ([]gateway.Entry, error) {
	r, found, err := v.records(id.Endpoint())
	if err != nil || !found || r.Contact.AsGateway == endpoint.NoGateway {
		return nil, err
	}
	d, err := v.gatewayRecords(r.ID).Directory()
	return d.Entries(), err
}

// gatewayOf returns the ID of the gateway through which an end device communicates. It returns 0 if the
// object is not an end device, or belongs to a tenant that v does not cover.
func (v view) gatewayOf(id ids.Object) (ids.Object, error) {
	r, found, err := v.records(id.Endpoint())
	if !found {
		return 0, err
	}
	return r.Contact.Gateway.Object(), err
}

// deleteEndDevices deletes all end devices behind a gateway. It first suspends the gateway, which would
// otherwise recreate them. It returns api.ErrConflict if there are end devices and c.KeepChildren
// is set, or if some of them belong to another tenant.
func (f *Fleet) deleteEndDevices(ctx context.Context, id ids.Object, c api.Cascade, depth int) error {
	list, err := f.request().endDevicesOf(id)
	if err != nil || len(list) == 0 {
		return err
	}
	if c.KeepChildren {
		return api.Refuse(api.ErrConflict, "Cannot delete the gateway %s with cascade=false: its end devices (%d) cannot exist without it. "+
			"Use cascade=true to delete them too, with their measurements, events and alarms.", id, len(list))
	}
	if err := cmp.Or(f.checkMoveComplete(id), f.checkPlanned(id, list, c)); err != nil {
		return err
	}
	if err := suspendDevice.Do(ctx, f, suspendArgs{ID: id, Suspended: true, IsForDeletion: true}); err != nil {
		return err
	}
	if list, err = f.request().endDevicesOf(id); err != nil {
		return err
	}
	if err := f.checkPlanned(id, list, c); err != nil {
		return err
	}
	for _, x := range list {
		// An end device that has been moved since the check is not found, and the gateway then rejects its own deletion.
		if err := f.deleteTree(ctx, x.ID.Object(), c, depth); err != nil && !errors.Is(err, api.ErrNotFound) {
			return err
		}
	}
	return nil
}

// checkPlanned returns api.ErrConflict if a gateway has gained an end device since its deletion was planned.
func (f *Fleet) checkPlanned(id ids.Object, endDevices []gateway.Entry, c api.Cascade) error {
	for _, x := range endDevices {
		if !c.Spares(x.ID.Object()) {
			continue
		}
		exists, err := f.request().exists(x.ID.Object())
		if err != nil || exists {
			return cmp.Or(err, api.Refuse(api.ErrConflict,
				"The gateway %s was not deleted, because it has just reported another end device. Repeat the request.", id))
		}
	}
	return nil
}

// checkMoveComplete returns api.ErrConflict if the device is a gateway with an end device in another tenant, which
// happens while a move is running or after it was interrupted. Deleting or releasing the gateway would then affect
// the other tenant's devices.
func (f *Fleet) checkMoveComplete(id ids.Object) error {
	list, err := f.request().endDevicesOf(id)
	if err != nil {
		return err
	}
	all := f.everybody().request()
	for _, x := range list {
		tenant, found, err := all.tenantOf(x.ID.Object())
		if err != nil {
			return err
		}
		if found && !f.whose.has(tenant) {
			return api.Refuse(api.ErrConflict, "The gateway %s cannot be deleted or released, because its move to another tenant "+
				"is incomplete and some of its end devices already belong to that tenant. "+
				"Ask a platform administrator to repeat the move.", id)
		}
	}
	return nil
}

// removeEndDevice performs the final step of deleting a device behind a gateway, on behalf of
// [Fleet.removeLocked]. Unlike a directly connected device, such a device has no endpoint name or keys of its
// own to release.
func (f *Fleet) removeEndDevice(ctx context.Context, at owner.Here, id ids.Object, remove endpoint.Remove) error {
	return f.tell(ctx, at, id, func(reply func(error)) endpoint.Event {
		remove.Reply = func(_ []string, err error) { reply(err) }
		return &remove
	})
}

// withEndDevices returns the devices that must be moved when the device id moves to another tenant: its
// end devices first, and then the device itself. It returns api.ErrConflict if id is an end device,
// which can move only with its gateway.
func (f *Fleet) withEndDevices(id ids.Object) (all []ids.Object, err error) {
	v := f.everybody().request()
	if of, err := v.gatewayOf(id); err != nil {
		return nil, err
	} else if of != 0 {
		return nil, api.Refuse(api.ErrConflict, "An end device cannot be moved on its own. Move its gateway, the managed object %s, instead.", of)
	}
	list, err := v.endDevicesOf(id)
	for _, x := range list {
		all = append(all, x.ID.Object())
	}
	return append(all, id), err
}

// keepsEndDevice returns api.ErrConflict if the relation connects a gateway to one of its end
// devices, because such a relation must not be removed.
func (f *Fleet) keepsEndDevice(parent ids.Object, r platform.Relation, child ids.Object) error {
	if r != platform.ChildDevices {
		return nil
	}
	of, err := f.request().gatewayOf(child)
	if err == nil && of == parent {
		err = api.Refuse(api.ErrConflict, "The end device %s cannot be detached from its gateway. It stays a child of the gateway until it is deleted.", child)
	}
	return err
}

// explainWaitBehindGateway returns the reason why an operation for a device behind a gateway cannot be sent
// yet. It works like [view.findWaitReason], but also considers the state of the gateway.
func (v view) explainWaitBehindGateway(older int, op *operations.Operation, r *records, now time.Time) (*platform.Waiting, error) {
	if !r.Record.Registered {
		return &platform.Waiting{Reason: platform.WaitsForReturn, Text: "The end device has left its gateway. Its last value arrived at " + formatMinute(r.Contact.LastContact) + "."}, nil
	}
	g, found, err := v.records(r.Contact.Gateway)
	if err != nil || !found {
		return v.findWaitReason(older, op, r, now), err
	}
	w := v.findWaitReason(older, &operations.Operation{}, &g, now)
	if w.Reason != platform.WaitsForStart && w.Reason != platform.WaitsForTurn {
		w.Text = "The operation is waiting for the device's gateway. " + w.Text
		return w, nil
	}
	state, err := v.gatewayRecords(g.ID).State()
	switch {
	case state.Outdated:
		w.Reason = platform.WaitsForDevice
		w.Text = "The gateway has reported a change to its end devices, and the server has not read the new list (/25) yet."
	case r.Contact.Asleep:
		w.Reason = platform.WaitsForDevice
		w.Text = "The gateway is reachable, but the end device has not responded. The request will be retried later."
	case older == 0:
		w.Text = "The gateway is awake, and requests are sent to its end devices one after another."
	}
	return w, err
}
