// Package inventory reads single devices and other managed objects from the committed records, as one tenant may see
// them, and passes events to the endpoints of such devices. Package node/service/fleet builds its lists and changes on
// it, and so do the services beside the fleet.
package inventory

import (
	"fmt"

	"dormouse/actors/endpoint"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/sealedrecord"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/listing"
	"dormouse/node/core/present"
	"dormouse/node/service/groups"
)

// Reader treats what belongs to another tenant like something that does not exist.
type Reader struct {
	Env    *endpoint.Env
	State  wire.Reader
	Tenant string // the name under which the tenant is stored

	SeesAllTenants bool
}

// Begin returns a Reader for one request. It shows at least what was committed before the call.
func Begin(env *endpoint.Env, state wire.Reader, tenant string) Reader {
	return Reader{Env: env, State: listing.Request(state), Tenant: tenant}
}

// OfAllTenants returns the same Reader without its restriction to one tenant.
func (r Reader) OfAllTenants() Reader {
	r.SeesAllTenants = true
	return r
}

// Sees reports whether the Reader shows what belongs to a tenant.
func (r Reader) Sees(tenant string) bool { return r.SeesAllTenants || r.Tenant == tenant }

// Get reads a record of any tenant.
func (r Reader) Get(shard ids.Shard, class wire.Class, key []byte) (value []byte, found bool, err error) {
	value, found, err = r.State.Get(shard, class, key, nil)
	if err != nil {
		return nil, false, fmt.Errorf("cannot read a record of class %c in shard %d: %w", class, shard, err)
	}
	return value, found, nil
}

// Graph returns the relations between the managed objects of all tenants.
func (r Reader) Graph() groups.Graph { return groups.Graph{State: r.State, Shards: r.Env.Shards} }

// Device reads the registration and the contact record of an LwM2M device.
func (r Reader) Device(id ids.Endpoint) (d present.Device, found bool, err error) {
	shard, key := r.Env.Shards.Of(id), wire.EndpointKey(id)
	registration, found, err := r.Get(shard, wire.ClassRegistration, key)
	if err != nil || !found {
		return d, false, err
	}
	contact, found, err := r.Get(shard, wire.ClassContact, key)
	if err != nil || !found {
		return d, false, err
	}
	d, err = ParseDevice(id, registration, contact)
	if err != nil {
		return d, false, err
	}
	r.Env.OpenSettings(id, d.Record)
	return d, r.Sees(d.Record.Tenant), nil
}

// RequireDevice is like Device, but returns api.ErrNotFound if there is no such device.
func (r Reader) RequireDevice(id ids.Object) (present.Device, error) {
	d, found, err := r.Device(id.Endpoint())
	if err == nil && !found {
		err = api.Refuse(api.ErrNotFound, "There is no device with ID %s.", id)
	}
	return d, err
}

// ParseDevice decodes the two records of a device. It does not decrypt the settings.
func ParseDevice(id ids.Endpoint, registration, contact []byte) (d present.Device, err error) {
	d.ID = id
	d.Record, err = endpoint.ParseRegistration(registration)
	if err != nil {
		return d, fmt.Errorf("cannot read the registration of endpoint %016x: %w", uint64(id), err)
	}
	err = d.Contact.Parse(contact)
	if err != nil {
		return d, fmt.Errorf("cannot read the contact record of endpoint %016x: %w", uint64(id), err)
	}
	return d, nil
}

// Configuration reads the stored configuration of a device. It also returns the device, even if that has no configuration.
func (r Reader) Configuration(id ids.Object) (p endpoint.Provision, d present.Device, found bool, err error) {
	d, found, err = r.Device(id.Endpoint())
	if err != nil || !found {
		return p, present.Device{}, false, err
	}
	value, found, err := r.Get(r.Env.Shards.OfObject(id), wire.ClassProvision, wire.EndpointKey(d.ID))
	if err != nil || !found {
		return p, d, false, err
	}
	p, err = endpoint.ParseProvision(value)
	if err != nil {
		return p, d, false, fmt.Errorf("cannot read the device configuration of endpoint %016x: %w", uint64(d.ID), err)
	}
	return p, d, true, nil
}

// RequireConfiguration is like Configuration, but returns api.ErrNotFound if there is none.
func (r Reader) RequireConfiguration(id ids.Object) (endpoint.Provision, present.Device, error) {
	p, d, found, err := r.Configuration(id)
	switch {
	case err != nil || found:
	case d.Record != nil && d.Contact.Gateway == 0:
		err = api.Refuse(api.ErrNotFound, "There is no device configuration for %q, because it has registered without being added. "+
			"Add it under that name first, for example with dormouse devices add. It keeps its ID and its data.", d.Record.Name)
	default:
		err = api.Refuse(api.ErrNotFound, "There is no device configuration for a device with ID %s.", id)
	}
	return p, d, err
}

// Credentials reads the credentials of an endpoint, which need not be in the inventory.
func (r Reader) Credentials(id ids.Endpoint) (c endpoint.Credentials, found bool, err error) {
	value, found, err := r.Get(r.Env.Shards.Of(id), wire.ClassCredentials, wire.EndpointKey(id))
	if err != nil || !found {
		return c, false, err
	}
	c, err = endpoint.ParseCredentials(value)
	return c, r.Sees(c.Tenant), err
}

// Object reads a managed object that is no LwM2M device, without its references and its counts of alarms.
func (r Reader) Object(id ids.Object) (m platform.ManagedObject, found bool, err error) {
	m, _, found, err = r.ObjectWithTenant(id)
	return m, found, err
}

// ObjectWithTenant is like Object, and also returns the object's tenant.
func (r Reader) ObjectWithTenant(id ids.Object) (m platform.ManagedObject, tenant string, found bool, err error) {
	value, found, err := r.Get(r.Env.Shards.OfObject(id), wire.ClassObject, wire.ObjectKey(id))
	if err != nil || !found {
		return m, "", false, err
	}
	m, tenant, err = present.Object(id, OpenObject(r.Env.Seal, id, value))
	if !r.Sees(tenant) {
		return platform.ManagedObject{}, "", false, err
	}
	return m, tenant, err == nil, err
}

// ObjectPlace binds the encrypted original of an object's record to that object.
func ObjectPlace(id ids.Object) []byte {
	return nodeenv.SealPlace(wire.ClassObject, wire.ObjectKey(id))
}

// OpenObject returns the plain record of a stored object. If that cannot be decrypted, it returns the redacted record, so
// that the object can still be listed, corrected and deleted.
func OpenObject(seal nodeenv.Sealer, id ids.Object, value []byte) []byte {
	sealed, redacted := sealedrecord.Cut(value)
	if sealed == nil {
		return value
	}
	record, err := seal.Open(nil, sealed, ObjectPlace(id))
	if err != nil {
		return redacted
	}
	return record
}

// TenantOf returns the tenant of a managed object. Only a Reader of all tenants finds the LwM2M devices of other tenants.
func (r Reader) TenantOf(id ids.Object) (tenant string, found bool, err error) {
	shard := r.Env.Shards.OfObject(id)
	value, found, err := r.Get(shard, wire.ClassRegistration, wire.EndpointKey(id.Endpoint()))
	var device endpoint.Glimpse
	if found {
		err = device.Parse(value)
	}
	if err != nil || found && r.Sees(string(device.Tenant)) {
		return string(device.Tenant), err == nil, err
	}
	value, found, err = r.Get(shard, wire.ClassObject, wire.ObjectKey(id))
	if err == nil && found {
		_, tenant, err = present.Object(id, value)
	}
	return tenant, found, err
}

// Exists reports whether there is a managed object, without building the object's API form.
func (r Reader) Exists(id ids.Object) (bool, error) {
	tenant, found, err := r.TenantOf(id)
	return found && r.Sees(tenant), err
}
