package fleet

import (
	"context"
	"strings"

	"dormouse/actors/desired"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/service/devicechange"
)

// ReadForChange returns what the plan of a change needs to know about one of the tenant's devices.
func (f *Fleet) ReadForChange(_ context.Context, id ids.Object) (devicechange.Device, error) {
	r, err := f.request().requireDevice(id)
	if err != nil {
		return devicechange.Device{}, err
	}
	var endDevices []ids.Object
	if r.Contact.AsGateway != endpoint.NoGateway {
		endDevices, err = f.EndDeviceIDs(id)
	}
	return devicechange.Device{
		ID: id, Endpoint: strings.Clone(r.Record.Name), Gateway: r.Contact.Gateway.Object(), Created: r.Record.Created, EndDevices: endDevices,
		IsSuspended: r.Contact.Suspended, IsReplaced: r.Record.Replacement().IsReplaced(), KeepsProfile: r.Contact.Desired != desired.None,
	}, err
}

// DirectGroups returns the groups to which a device itself is assigned.
func (f *Fleet) DirectGroups(id ids.Object) ([]ids.Object, error) {
	return f.request().graph().Related(id, platform.AssetParents)
}
