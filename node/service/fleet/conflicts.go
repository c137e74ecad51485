package fleet

import (
	"context"
	"time"

	"dormouse/internal/domain/provision"
	"dormouse/node/api"
)

// Taken checks a new device for conflicts with the devices of all tenants. It returns an entry for each of
// its identifiers, the endpoint name and the PSK identities, that is already in use. It implements
// api.Devices.
func (f *Fleet) Taken(_ context.Context, d provision.Device) (list []api.Taken, err error) {
	allTenants := f.everybodys().request()
	if d.Endpoint != "" {
		e := f.env.Key.Endpoint(d.Endpoint)
		r, found, err := allTenants.records(e)
		if err != nil {
			return nil, err
		}
		_, _, provisioned, err := allTenants.provisioned(e.Object())
		if err != nil {
			return nil, err
		}
		heldByOtherTenant := found && !f.whose.has(r.Record.Tenant) && !r.Record.Released
		if found && r.Record.Name == d.Endpoint && (provisioned || heldByOtherTenant) {
			list = append(list, f.describeConflict("endpointId", &r))
		}
	}
	for _, psk := range []struct{ field, identity string }{{"lwm2mPskId", d.Identity()}, {"bootstrapPskId", d.BootstrapIdentity()}} {
		if psk.identity == "" {
			continue
		}
		holder, err := f.credentials.Holder(psk.identity)
		if err != nil {
			return nil, err
		}
		if holder == "" || holder == d.Endpoint {
			continue
		}
		r, _, err := allTenants.records(f.env.Key.Endpoint(holder))
		if err != nil {
			return nil, err
		}
		list = append(list, f.describeConflict(psk.field, &r))
	}
	return list, nil
}

// describeConflict describes a clash between a new device and the existing device r, which has the same value
// in the named field, such as the endpoint name. The description identifies the existing device only if that
// device belongs to the caller's tenant.
func (f *Fleet) describeConflict(field string, r *records) api.Taken {
	t := api.Taken{Field: field}
	if r.Record == nil || !f.whose.has(r.Record.Tenant) {
		return t
	}
	m := f.managedObject(*r, time.Now())
	t.Device = m.ID
	t.Name = m.Name
	t.Created = m.Created
	return t
}
