// Package services defines the types for the list of a node's services (features). Each entry describes the routes and
// the work of a service, and the hooks with which it takes part when a device or a tenant is moved or removed. The list
// itself is in node/app, and package records declares what these life cycles do with each kind of record.
package services

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/records"
	"dormouse/node/core/owner"
)

// Service describes one feature of a node: its routes, background work and hooks. Any
// of the function fields may be nil.
//
// The type parameter R is always admin.RouteSet. Naming that type directly would cause an import cycle,
// because node/admin imports the features, and the features import this package.
type Service[R any] struct {
	// Name is also the name under which rows of package records ask for ChangeOwner and RemoveTenant.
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

	// ChangeOwner is called when a managed object is moved to another tenant, removed or cleaned up.
	ChangeOwner Hook
	// RemoveTenant deletes the service's data of a tenant from all shards, once the tenant has no
	// managed objects left. It must be idempotent. tenant is in its stored form (see access.Stored).
	RemoveTenant func(ctx context.Context, tenant string) error

	// ForgetObject removes a managed object from the service's caches, after it has been moved, removed or cleaned up. Only
	// the leader of its shard calls it.
	ForgetObject func(ids.Object)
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

// lifeCycles has the life cycle of each ChangeKind.
var lifeCycles = map[ChangeKind]records.LifeCycle{Move: records.Move, Remove: records.Delete, CleanUp: records.Release}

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

// Stall takes the background work away from the named services.
func (l List[R]) Stall(names []string) error {
	for _, name := range names {
		i := slices.IndexFunc(l, func(s Service[R]) bool { return s.Name == name && s.Run != nil })
		if i < 0 {
			return fmt.Errorf("there is no service %q with background work", name)
		}
		l[i].Run = nil
	}
	return nil
}

// Hooks returns the hooks that the services provide.
func (l List[R]) Hooks() (all []records.Hook) {
	for i := range l {
		if l[i].ChangeOwner != nil {
			all = append(all, records.Hook{Name: l[i].Name, In: slices.Sorted(maps.Values(lifeCycles))})
		}
		if l[i].RemoveTenant != nil {
			all = append(all, records.Hook{Name: l[i].Name, In: []records.LifeCycle{records.RemoveTenant}})
		}
	}
	return all
}

// DrivenBy returns a copy of the list in which a hook runs only in the life cycles for which the table names it.
func (l List[R]) DrivenBy(table records.Table) List[R] {
	driven := slices.Clone(l)
	for i, s := range l {
		if !table.Runs(records.RemoveTenant, s.Name) {
			driven[i].RemoveTenant = nil
		}
		if s.ChangeOwner == nil {
			continue
		}
		driven[i].ChangeOwner = func(ctx context.Context, at owner.Here, c Change, commit func(Write) error) error {
			if !table.Runs(lifeCycles[c.Kind], s.Name) {
				return commit(nil)
			}
			return s.ChangeOwner(ctx, at, c, commit)
		}
	}
	return driven
}

// ChangeOwner lets every service update its data when a managed object is moved, removed or cleaned up. It
// runs the ChangeOwner hooks of all services, and calls commit once with their combined writes. It can itself
// be used as a [Hook].
func (l List[R]) ChangeOwner(ctx context.Context, at owner.Here, c Change, commit func(Write) error) error {
	err := l.runHooks(ctx, at, c, commit)
	for i := range l {
		if forget := l[i].ForgetObject; forget != nil {
			forget(c.Object) // the change may have been committed in spite of an error
		}
	}
	return err
}

func (l List[R]) runHooks(ctx context.Context, at owner.Here, c Change, commit func(Write) error) error {
	i := slices.IndexFunc(l, func(s Service[R]) bool { return s.ChangeOwner != nil })
	if i < 0 {
		return commit(nil)
	}
	return l[i].ChangeOwner(ctx, at, c, func(first Write) error {
		return l[i+1:].runHooks(ctx, at, c, func(rest Write) error { return commit(both(first, rest)) })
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
