package inventory

import (
	"context"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// Tell passes an event to the endpoint of a device that the Reader sees, and waits for the commit.
func (r Reader) Tell(ctx context.Context, at owner.Here, id ids.Object, event func(reply func(error)) endpoint.Event) error {
	_, found, err := r.Device(id.Endpoint())
	if err != nil {
		return err
	}
	if !found {
		return NoObject(id)
	}
	return at.Tell(ctx, id.Endpoint(), func(reply func(error)) endpoint.Event { return r.Restrict(event(reply)) })
}

// Restrict wraps an event so that the endpoint rejects it if the device has moved to another tenant since it was read.
func (r Reader) Restrict(ev endpoint.Event) endpoint.Event {
	if r.SeesAllTenants {
		return ev
	}
	return &endpoint.ForTenant{Tenant: r.Tenant, Event: ev}
}

// NoObject returns the error for a managed object that does not exist, or that belongs to another tenant.
func NoObject(id ids.Object) error {
	return api.Refuse(api.ErrNotFound, "There is no managed object with ID %s.", id)
}
