package fleet

import (
	"context"
	"net/url"
	"slices"

	"dormouse/codec/platform"
	"dormouse/internal/domain/filter"
	"dormouse/node/api"
)

// Tenants is what a fleet asks of tenants: this node's copy of what there is of them, which
// may be a moment old. The functions are called concurrently and must not block; without
// one there is no bound.
type Tenants struct {
	// Exists reports a tenant, by the name that people use: devices are moved to no other.
	Exists func(tenant string) bool
	// Single reports that there is no tenant but management: what a shard has is
	// management's then, and is counted without being read.
	Single func() bool
	// Queue reports that a tenant, by the name that records have for it, may have an
	// operation more that has not ended. has says that it was given one.
	Queue func(tenant string, has bool) bool
}

// setTenants stores t, with defaults for the functions that it lacks.
func (f *Fleet) setTenants(t Tenants) {
	if t.Exists == nil {
		t.Exists = func(string) bool { return true }
	}
	if t.Single == nil {
		t.Single = func() bool { return false }
	}
	if t.Queue == nil {
		t.Queue = func(string, bool) bool { return true }
	}
	f.tenants, f.single = t, t.Single
}

// HasObjects reports whether the tenant has any managed object other than its connector device.
func (f *Fleet) HasObjects(ctx context.Context) (bool, error) {
	all, err := filter.Language{}.Selection(url.Values{})
	if err != nil {
		return false, err
	}
	objects, err := f.Objects(ctx, all, api.Page{Size: 2})
	if err != nil {
		return false, err
	}
	connector := f.env.Key.Connector(f.whose.tenant)
	return slices.ContainsFunc(objects.Items, func(m platform.ManagedObject) bool { return m.ID != connector }), nil
}
