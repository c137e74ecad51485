package apitest

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/internal/domain/checkin"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
)

// Rules implements api.Devices.
func (b *Backend) Rules() provision.Rules { return provision.Rules{} }

// registration returns the index of the device's configuration in b.registrations, or -1 if there is
// none. The caller must hold b.mu.
func (b *Backend) registration(id ids.Object) int {
	return slices.IndexFunc(b.registrations, func(g api.Registration) bool { return g.ID == id })
}

// Register implements api.Devices. It stores the configuration and creates a managed object that
// carries the endpoint name.
func (b *Backend) Register(ctx context.Context, d provision.Device, once api.IdempotencyKey) (id ids.Object, err error) {
	if err := b.begin(ctx); err != nil {
		return 0, err
	}
	defer b.mu.Unlock()
	if id, found, err := b.repeated(once); err != nil || found {
		return ids.Object(id), err
	}
	for _, g := range b.registrations {
		switch {
		case g.Device.Endpoint == d.Endpoint:
			return 0, api.Refuse(api.ErrConflict, "endpointId %q is registered already.", d.Endpoint)
		case d.Identity() != "" && g.Device.Identity() == d.Identity():
			return 0, api.Refuse(api.ErrConflict, "lwm2mPskId %q belongs to another endpoint.", d.PSKID)
		}
	}
	b.made++
	name, _ := json.Marshal(d.Endpoint)
	m := platform.ManagedObject{
		ID: ids.Object(b.made<<40 | b.made), Created: b.Now(), Updated: b.Now(), Name: d.Endpoint,
		Fragments: platform.Fragments{{Name: "lwm2mEndpoint", Raw: name}},
	}
	b.objects = append(b.objects, m)
	b.registrations = append(b.registrations, api.Registration{ID: m.ID, Changed: b.Now(), Device: d})
	b.show(&b.registrations[len(b.registrations)-1])
	b.keep(once, uint64(m.ID))
	return m.ID, nil
}

// MergeDetails implements api.Devices. The details replace those that the device's managed object has.
func (b *Backend) MergeDetails(ctx context.Context, endpoint string, details provision.Details) error {
	if err := b.begin(ctx); err != nil {
		return err
	}
	defer b.mu.Unlock()
	i := slices.IndexFunc(b.registrations, func(g api.Registration) bool { return g.Device.Endpoint == endpoint })
	if i < 0 {
		return api.ErrNotFound
	}
	m := &b.objects[b.object(b.registrations[i].ID)]
	for _, f := range (provision.Details{}).Difference(details).Fragments {
		m.Fragments = m.Fragments.With(f.Name, f.Raw)
	}
	return nil
}

// Taken implements api.Devices.
func (b *Backend) Taken(ctx context.Context, d provision.Device) (list []api.Taken, err error) {
	if err := b.begin(ctx); err != nil {
		return nil, err
	}
	defer b.mu.Unlock()
	for _, g := range b.registrations {
		if g.Device.Endpoint == d.Endpoint {
			list = append(list, api.Taken{Field: "endpointId", Device: g.ID, Name: g.Device.Endpoint, Created: g.Changed})
		} else if d.Identity() != "" && g.Device.Identity() == d.Identity() {
			list = append(list, api.Taken{Field: "lwm2mPskId", Device: g.ID, Name: g.Device.Endpoint, Created: g.Changed})
		}
	}
	return list, nil
}

// show updates a device's managed object with the name and the c8y_LwM2MRegistration fragment that a
// real node would derive from the configuration g. The caller must hold b.mu.
func (b *Backend) show(g *api.Registration) {
	mode := "NO_SEC"
	if g.Device.Mode != provision.NoSec {
		mode = "PSK"
	}
	raw, _ := json.Marshal(map[string]any{"registered": false, "suspended": g.Suspended, "securityMode": mode})
	m := &b.objects[b.object(g.ID)]
	m.Fragments = m.Fragments.With("c8y_LwM2MRegistration", raw)
	if g.Device.Name != "" {
		m.Name = g.Device.Name
	}
}

// Registrations implements api.Devices.
func (b *Backend) Registrations(ctx context.Context, p api.Page) (list api.List[api.Registration], err error) {
	if err := b.begin(ctx); err != nil {
		return list, err
	}
	defer b.mu.Unlock()
	return cut(slices.Clone(b.registrations), p)
}

// Registration implements api.Devices.
func (b *Backend) Registration(ctx context.Context, id ids.Object) (g api.Registration, err error) {
	err = b.registered(ctx, id, func(found *api.Registration) error { g = *found; return nil })
	return g, err
}

// registered calls f with the configuration of a device while holding b.mu. It returns ErrNotFound if
// the configuration or the managed object does not exist.
func (b *Backend) registered(ctx context.Context, id ids.Object, f func(*api.Registration) error) error {
	if err := b.begin(ctx); err != nil {
		return err
	}
	defer b.mu.Unlock()
	i := b.registration(id)
	if i < 0 || b.object(id) < 0 {
		return api.ErrNotFound
	}
	return f(&b.registrations[i])
}

// ChangeRegistration implements api.Devices.
func (b *Backend) ChangeRegistration(ctx context.Context, id ids.Object, change []byte) (g api.Registration, err error) {
	err = b.registered(ctx, id, func(found *api.Registration) error {
		d, _, err := found.Device.Change(change, b.Rules())
		if err == nil {
			found.Device, found.Changed = d, b.Now()
		}
		g = *found
		return api.RefuseFaults(err)
	})
	return g, err
}

// Suspend implements api.Devices.
func (b *Backend) Suspend(ctx context.Context, id ids.Object, suspended bool) error {
	return b.registered(ctx, id, func(g *api.Registration) error { g.Suspended = suspended; b.show(g); return nil })
}

// Rhythm implements api.Devices. It reports that the device has never contacted the server.
func (b *Backend) Rhythm(ctx context.Context, id ids.Object) (r platform.Rhythm, err error) {
	m, err := b.Object(ctx, id)
	r.State = string(checkin.NeverSeen)
	r.Since.Time = m.Created
	return r, err
}

// DeviceObjects implements api.Devices. It returns a fixed result, as for a device that has
// registered only object 3.
func (b *Backend) DeviceObjects(ctx context.Context, id ids.Object) (shown api.DeviceObjects, err error) {
	_, err = b.Object(ctx, id)
	listed := devicetype.Listing(model.Core(), 3, lwm2m.V1_0)
	listed.Instances = []uint16{0}
	return api.DeviceObjects{Objects: []devicetype.Listed{listed}, Attributes: []api.PathAttributes{{Path: lwm2m.NewPath(3, 0, 9), Text: "pmin=60"}}}, err
}

// Messages implements api.Devices. It returns the exchanges that the test has put into b.Talk.
func (b *Backend) Messages(ctx context.Context, id ids.Object, _ uint64, _ int) (api.Messages, error) {
	m, err := b.Object(ctx, id)
	return api.Messages{Endpoint: m.Name, Until: b.Now().Add(time.Hour), Since: b.Now(), Exchanges: b.Talk, Registry: model.Core()}, err
}

// Record implements api.Devices.
func (b *Backend) Record(ctx context.Context, id ids.Object, on bool) (until time.Time, err error) {
	if on {
		until = b.Now().Add(24 * time.Hour)
	}
	_, err = b.Object(ctx, id)
	return until, err
}

// RenewKey implements api.Devices.
func (b *Backend) RenewKey(ctx context.Context, id ids.Object, _ string) error {
	return b.registered(ctx, id, func(g *api.Registration) error {
		if !g.Device.HasBootstrap() {
			return api.Refuse(api.ErrUnprocessable, "endpointId %q has no bootstrap.", g.Device.Endpoint)
		}
		return nil
	})
}

// Invalidate implements api.Devices. It always returns ErrNotFound, because the fake's devices
// never have an LwM2M registration.
func (b *Backend) Invalidate(context.Context, ids.Object) error { return api.ErrNotFound }

// Release implements api.Devices.
func (b *Backend) Release(ctx context.Context, endpoint string) error {
	e, err := b.ExternalID(ctx, platform.Serial, endpoint)
	if err != nil {
		return err
	}
	return b.registered(ctx, e.Object, func(*api.Registration) error {
		b.registrations = slices.DeleteFunc(b.registrations, func(g api.Registration) bool { return g.ID == e.Object })
		return nil
	})
}

// MoveDevice implements api.Devices. The fake shows the same data to all tenants, so the move is
// visible only through Moved.
func (b *Backend) MoveDevice(ctx context.Context, id ids.Object, tenant string) error {
	if err := b.begin(ctx); err != nil {
		return err
	}
	defer b.mu.Unlock()
	if b.object(id) < 0 {
		return api.ErrNotFound
	}
	b.moved[id] = tenant
	return nil
}

// Moved returns the tenant to which MoveDevice has moved a device, or "" if the device was not moved.
func (b *Backend) Moved(id ids.Object) string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.moved[id]
}
