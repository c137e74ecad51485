package apitest

import (
	"context"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
)

// serial is the endpoint name of an object that says it has one: here devices are
// what tests post.
func serial(m *platform.ManagedObject) (e platform.ExternalID, ok bool) {
	name, err := m.Fragments.Text("lwm2mEndpoint")
	return platform.ExternalID{Type: platform.Serial, ID: name, Object: m.ID}, err == nil && name != ""
}

// ExternalID implements api.Identity.
func (b *Backend) ExternalID(ctx context.Context, kind, id string) (platform.ExternalID, error) {
	if err := b.begin(ctx); err != nil {
		return platform.ExternalID{}, err
	}
	defer b.mu.Unlock()
	e, _, err := b.named(kind, id)
	return e, err
}

// named finds an external ID, and its place among those that were given: -1 for a device's
// own. b.mu is held.
func (b *Backend) named(kind, id string) (platform.ExternalID, int, error) {
	for i := range b.objects {
		if e, ok := serial(&b.objects[i]); ok && e.Type == kind && e.ID == id {
			return e, -1, nil
		}
	}
	for i, e := range b.names {
		if e.Type == kind && e.ID == id {
			return e, i, nil
		}
	}
	return platform.ExternalID{}, -1, api.ErrNotFound
}

// AddExternalID implements api.Identity.
func (b *Backend) AddExternalID(ctx context.Context, e platform.ExternalID) error {
	if err := b.begin(ctx); err != nil {
		return err
	}
	defer b.mu.Unlock()
	if b.object(e.Object) < 0 {
		return api.ErrNotFound
	}
	if has, _, err := b.named(e.Type, e.ID); err == nil {
		return api.RefuseField(api.ErrConflict, "externalId", "duplicate: it is that of %s.", has.Object)
	}
	b.names = append(b.names, e)
	return nil
}

// RemoveExternalID implements api.Identity.
func (b *Backend) RemoveExternalID(ctx context.Context, kind, id string) error {
	if err := b.begin(ctx); err != nil {
		return err
	}
	defer b.mu.Unlock()
	_, i, err := b.named(kind, id)
	if err == nil && i < 0 {
		err = api.ErrConflict
	}
	if err == nil {
		b.names = slices.Delete(b.names, i, i+1)
	}
	return err
}

// ExternalIDs implements api.Identity.
func (b *Backend) ExternalIDs(ctx context.Context, object ids.Object) (list []platform.ExternalID, err error) {
	if err := b.begin(ctx); err != nil {
		return nil, err
	}
	defer b.mu.Unlock()
	i := b.object(object)
	if i < 0 {
		return nil, api.ErrNotFound
	}
	if e, ok := serial(&b.objects[i]); ok {
		list = append(list, e)
	}
	for _, e := range b.names {
		if e.Object == object {
			list = append(list, e)
		}
	}
	return list, nil
}
