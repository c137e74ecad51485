// Package services defines the types for the list of a node's services (features). Each entry describes
// the work that a service runs, its stored records and its caches. It also specifies what happens to
// these when a device is moved, removed or cleaned up, and when a tenant is removed. The list itself is
// in node/app.
package services

import (
	"context"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

// Service describes one feature of a node: its routes, background work, stored records, caches and hooks. Any
// of the function fields may be nil.
//
// The type parameter R is always admin.RouteSet. Naming that type directly would cause an import cycle,
// because node/admin imports the features, and the features import this package.
type Service[R any] struct {
	Name string
	// Methods is the value whose methods other nodes may call (see owner.Door.Open), or nil if the
	// service has no such methods.
	Methods any
	// Routes holds the service's routes in the HTTP API. It is the zero value if the service has no
	// routes.
	Routes R
	// Run performs the service's background work until ctx is done. Work that belongs to the leader of
	// a shard uses an owner.Runner.
	Run func(ctx context.Context)

	Records map[wire.Class]Fates // the service's record classes; each class belongs to exactly one service
	Caches  map[string]Fates     // the service's in-memory caches, by name

	// ChangeOwner is called when a managed object is moved to another tenant, removed or cleaned up.
	ChangeOwner Hook
	// RemoveTenant deletes the service's data of a tenant from all shards, once the tenant has no
	// managed objects left. It must be idempotent. tenant is in its stored form (see access.Stored).
	RemoveTenant func(ctx context.Context, tenant string) error
	// ForgetTenant removes a tenant's entries from the service's caches. Every node calls it within a
	// second of the tenant's removal.
	ForgetTenant func(tenant string)
}

// ChangeKind specifies whether a managed object is moved to another tenant, deleted, or cleaned up. In a
// cleanup, the tenant releases a device's endpoint name but keeps the device's history.
type ChangeKind uint8

// These constants are the valid values of ChangeKind.
const (
	Move    ChangeKind = iota + 1 // the device moves to another tenant
	Remove                        // the device or other managed object is deleted
	CleanUp                       // the tenant releases the device's endpoint name, but keeps its history
)

// Change describes the move, removal or cleanup by which a managed object leaves its tenant. Tenants
// are given in their stored form (see access.Stored).
type Change struct {
	Kind     ChangeKind
	Object   ids.Object
	From, To string // the old and new tenant; To is used only for a Move
}

// Write is a function that adds a service's writes to the batch b that moves or removes a managed object, so
// that all writes are committed atomically.
//
// The recorder r stores measurements, events and alarms for the object in its new tenant, or in its last
// tenant if it is being removed.
type Write func(now time.Time, r *history.Recorder, b *wire.Batch) error

// Hook is a function that a service provides to update its own data when a managed object is moved to another
// tenant, removed or cleaned up. It runs on the leader of the object's shard.
//
// A Hook must first prepare the change, and then call commit exactly once, passing its Write function or nil
// if it has nothing to write. Afterwards it finishes any work that does not fit into one batch. Everything
// that must survive a crash has to be written in the committed batch.
type Hook func(ctx context.Context, at owner.Here, c Change, commit func(Write) error) error

// List holds all services of a node.
type List[R any] []Service[R]

// Methods collects the Methods field of every service that sets it. Pass the result to owner.Door.Open, so
// that other nodes can call these services.
func (l List[R]) Methods() (all []any) {
	for i := range l {
		if l[i].Methods != nil {
			all = append(all, l[i].Methods)
		}
	}
	return all
}

// Routes returns the API routes of all services, for use in admin.Options.
func (l List[R]) Routes() (all []R) {
	for i := range l {
		all = append(all, l[i].Routes)
	}
	return all
}

// ChangeOwner lets every service update its data when a managed object is moved, removed or cleaned up. It
// runs the ChangeOwner hooks of all services, and calls commit once with their combined writes. It can itself
// be used as a [Hook].
func (l List[R]) ChangeOwner(ctx context.Context, at owner.Here, c Change, commit func(Write) error) error {
	i := slices.IndexFunc(l, func(s Service[R]) bool { return s.ChangeOwner != nil })
	if i < 0 {
		return commit(nil)
	}
	return l[i].ChangeOwner(ctx, at, c, func(first Write) error {
		return l[i+1:].ChangeOwner(ctx, at, c, func(rest Write) error { return commit(both(first, rest)) })
	})
}

func both(first, second Write) Write {
	if first == nil {
		return second
	}
	if second == nil {
		return first
	}
	return func(now time.Time, r *history.Recorder, b *wire.Batch) error {
		if err := first(now, r, b); err != nil {
			return err
		}
		return second(now, r, b)
	}
}

// RemoveTenant calls the RemoveTenant function of each service in list order, and stops at the first
// error.
func (l List[R]) RemoveTenant(ctx context.Context, tenant string) error {
	for i := range l {
		if remove := l[i].RemoveTenant; remove != nil {
			if err := remove(ctx, tenant); err != nil {
				return fmt.Errorf("cannot delete the %s of tenant %s: %w", l[i].Name, tenant, err)
			}
		}
	}
	return nil
}

// ForgetTenant calls the ForgetTenant function of every service, to remove a tenant from their caches.
func (l List[R]) ForgetTenant(tenant string) {
	for i := range l {
		if forget := l[i].ForgetTenant; forget != nil {
			forget(tenant)
		}
	}
}
