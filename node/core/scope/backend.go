package scope

import (
	"context"
	"errors"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/filter"
	"dormouse/internal/domain/provision"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

// Inventory is a tenant's backend that has been narrowed to a scope. Its methods Objects, Related, Find
// and Census return only what is in the scope. Its other methods are not restricted.
type Inventory interface {
	api.Backend
	// InScope reports whether the managed object is one of the scope's groups, or directly in one of them.
	// It is false for an object that does not exist.
	InScope(ctx context.Context, id ids.Object) (bool, error)
	// EachInScope returns the result of InScope for each of the objects.
	EachInScope(ctx context.Context, objects []ids.Object) ([]bool, error)
	// PruneReferences removes the references to foreign objects from the given objects.
	PruneReferences(ctx context.Context, objects []platform.ManagedObject) error
}

// Backend is a api.Backend that shows and changes only what is in a scope.
type Backend struct {
	scope *Scope
	inner Inventory
}

var _ api.Backend = Backend{}

// NewBackend restricts a tenant's backend to the scope s, which must not be nil.
func NewBackend(s *Scope, b api.Backend) (Backend, error) {
	narrowed, err := Narrow(s, b)
	if err != nil {
		return Backend{}, err
	}
	inner, supported := narrowed.(Inventory)
	if !supported || s == nil {
		return Backend{}, ErrDenied
	}
	return Backend{s, inner}, nil
}

// contains reports whether the object exists and is in the scope. The zero Backend contains nothing.
func (b Backend) contains(ctx context.Context, id ids.Object) (bool, error) {
	if b.inner == nil {
		return false, ErrDenied
	}
	return b.inner.InScope(ctx, id)
}

// require returns api.ErrNotFound unless the object is in the scope. Foreign and nonexistent objects
// both end here, so their responses cannot differ.
func (b Backend) require(ctx context.Context, id ids.Object) error {
	return b.requireOwner(ctx, id, nil, errNoObject(id))
}

func errNoObject(id ids.Object) error {
	return api.Refuse(api.ErrNotFound, "There is no managed object with ID %s.", id)
}

// requireOwner checks a record, such as an alarm, that has been read with the error readErr and belongs to
// the object owner. It returns the error missing if the record does not exist or the object is foreign.
func (b Backend) requireOwner(ctx context.Context, owner ids.Object, readErr, missing error) error {
	if errors.Is(readErr, api.ErrNotFound) {
		return missing
	} else if readErr != nil {
		return readErr
	}
	inScope, err := b.contains(ctx, owner)
	if err == nil && !inScope {
		return missing
	}
	return err
}

// pruned returns a page of objects without their references to foreign objects.
func (b Backend) pruned(ctx context.Context, list api.List[platform.ManagedObject], err error) (api.List[platform.ManagedObject], error) {
	if err == nil {
		err = b.inner.PruneReferences(ctx, list.Items)
	}
	if err != nil {
		return api.List[platform.ManagedObject]{}, err
	}
	return list, nil
}

// Objects lists the selected objects that are in the scope.
func (b Backend) Objects(ctx context.Context, s filter.Selection, p api.Page) (none api.List[platform.ManagedObject], err error) {
	if b.inner == nil {
		return none, ErrDenied
	}
	if s.RelatedTo != 0 {
		if err := b.require(ctx, s.RelatedTo); err != nil {
			return none, err
		}
	}
	if s.Parents != filter.NoRelation {
		if inScope, err := b.contains(ctx, s.Child); err != nil || !inScope {
			return none, err // like a nonexistent child, a foreign child has no parents
		}
	}
	list, err := b.inner.Objects(ctx, s, p)
	return b.pruned(ctx, list, err)
}

// Object returns an object of the scope.
func (b Backend) Object(ctx context.Context, id ids.Object) (platform.ManagedObject, error) {
	if err := b.require(ctx, id); err != nil {
		return platform.ManagedObject{}, err
	}
	m, err := b.inner.Object(ctx, id)
	return b.prunedObject(ctx, m, err)
}

func (b Backend) prunedObject(ctx context.Context, m platform.ManagedObject, err error) (platform.ManagedObject, error) {
	list, err := b.pruned(ctx, api.List[platform.ManagedObject]{Items: []platform.ManagedObject{m}}, err)
	if err != nil {
		return platform.ManagedObject{}, err
	}
	return list.Items[0], nil
}

// UpdateObject changes the position or the attributes of a device in the scope.
func (b Backend) UpdateObject(ctx context.Context, id ids.Object, c platform.ObjectChange) (platform.ManagedObject, error) {
	before, err := b.Object(ctx, id)
	if err == nil {
		c, err = allowedChange(&before, c)
	}
	if err != nil {
		return platform.ManagedObject{}, err
	}
	m, err := b.inner.UpdateObject(ctx, id, c)
	return b.prunedObject(ctx, m, err)
}

// Related lists the objects of the scope that have the relation r to an object of the scope.
func (b Backend) Related(ctx context.Context, of ids.Object, r platform.Relation, p api.Page) (api.List[platform.ManagedObject], error) {
	if err := b.require(ctx, of); err != nil {
		return api.List[platform.ManagedObject]{}, err
	}
	list, err := b.inner.Related(ctx, of, r, p)
	return b.pruned(ctx, list, err)
}

// ExternalID finds an external ID of an object in the scope.
func (b Backend) ExternalID(ctx context.Context, kind, id string) (platform.ExternalID, error) {
	if b.inner == nil {
		return platform.ExternalID{}, ErrDenied
	}
	missing := api.Refuse(api.ErrNotFound, "There is no managed object with the external ID %q of type %q.", id, kind)
	found, err := b.inner.ExternalID(ctx, kind, id)
	if errors.Is(err, api.ErrConflict) { // its message lists end devices that may be foreign
		err = missing
	}
	if err := b.requireOwner(ctx, found.Object, err, missing); err != nil {
		return platform.ExternalID{}, err
	}
	return found, nil
}

// ExternalIDs lists the external IDs of an object in the scope.
func (b Backend) ExternalIDs(ctx context.Context, object ids.Object) ([]platform.ExternalID, error) {
	if err := b.require(ctx, object); err != nil {
		return nil, err
	}
	return b.inner.ExternalIDs(ctx, object)
}

// Find searches the devices of the scope.
func (b Backend) Find(ctx context.Context, s search.Search, p api.Page) (api.Found, error) {
	if b.inner == nil {
		return api.Found{}, ErrDenied
	}
	return b.inner.Find(ctx, s, p)
}

// Census counts the devices of the scope.
func (b Backend) Census(ctx context.Context, s search.Search) (api.Census, error) {
	if b.inner == nil {
		return api.Census{}, ErrDenied
	}
	return b.inner.Census(ctx, s)
}

// Values lists the last known values of a device in the scope.
func (b Backend) Values(ctx context.Context, device ids.Object, below lwm2m.Path, p api.Page) (api.List[platform.LastValue], error) {
	if err := b.require(ctx, device); err != nil {
		return api.List[platform.LastValue]{}, err
	}
	return b.inner.Values(ctx, device, below, p)
}

// Rhythm returns the check-in pattern of a device in the scope.
func (b Backend) Rhythm(ctx context.Context, id ids.Object) (platform.Rhythm, error) {
	if err := b.require(ctx, id); err != nil {
		return platform.Rhythm{}, err
	}
	return b.inner.Rhythm(ctx, id)
}

// DeviceObjects returns the LwM2M objects of a device in the scope.
func (b Backend) DeviceObjects(ctx context.Context, id ids.Object) (api.DeviceObjects, error) {
	if err := b.require(ctx, id); err != nil {
		return api.DeviceObjects{}, err
	}
	return b.inner.DeviceObjects(ctx, id)
}

// Rules returns empty rules, because a limited user cannot configure devices.
func (Backend) Rules() provision.Rules { return provision.Rules{} }

// Operations lists the operations of selected devices in the scope. Like a nonexistent device, a foreign device
// has no operations.
func (b Backend) Operations(ctx context.Context, f api.OperationFilter, p api.Page) (none api.List[platform.Operation], err error) {
	if !f.HasDevice && f.Devices == nil || f.HasAgent || f.Bulk != 0 {
		return none, api.Refuse(api.ErrForbidden, "A user who is limited to device groups can list only the operations "+
			"of selected devices. Specify the parameter deviceId, device, group or filter, without agentId and bulkOperationId.")
	}
	if b.inner == nil {
		return none, ErrDenied
	}
	if f.HasDevice {
		inScope, err := b.contains(ctx, f.Device)
		if err != nil || !inScope {
			return none, err
		}
	}
	f.ForLimitedUser = true
	list, err := b.inner.Operations(ctx, f, p)
	for i := range list.Items {
		list.Items[i] = redacted(list.Items[i])
	}
	return list, err
}

// Operation returns an operation of a device in the scope.
func (b Backend) Operation(ctx context.Context, id ids.Operation) (platform.Operation, error) {
	op, err := b.unredactedOperation(ctx, id)
	return redacted(op), err
}

func (b Backend) unredactedOperation(ctx context.Context, id ids.Operation) (platform.Operation, error) {
	if b.inner == nil {
		return platform.Operation{}, ErrDenied
	}
	op, err := b.inner.Operation(ctx, id)
	missing := api.Refuse(api.ErrNotFound, "There is no operation with ID %s.", id)
	if err := b.requireOwner(ctx, op.Device, err, missing); err != nil {
		return platform.Operation{}, err
	}
	return op, nil
}

// CreateOperation queues commands for a device in the scope.
func (b Backend) CreateOperation(ctx context.Context, n platform.NewOperation, once api.IdempotencyKey, consent ...string) (platform.Operation, error) {
	err := checkOperation(&n)
	if err == nil {
		missing := api.Refuse(api.ErrUnprocessable, "deviceId %s is not the ID of a device.", n.Device)
		err = b.requireOwner(ctx, n.Device, nil, missing)
	}
	if err != nil {
		return platform.Operation{}, err
	}
	op, err := b.inner.CreateOperation(ctx, n, keyOfDevice(once, n.Device), consent...)
	return redacted(op), err
}

// UpdateOperation changes the status of an operation of a device in the scope, unless the operation may concern a
// foreign end device.
func (b Backend) UpdateOperation(ctx context.Context, id ids.Operation, c platform.OperationChange) (platform.Operation, error) {
	op, err := b.unredactedOperation(ctx, id)
	if err != nil {
		return platform.Operation{}, err
	}
	if HidesOperation(op.Text) {
		return platform.Operation{}, api.Refuse(api.ErrForbidden,
			"A user who is limited to device groups cannot change an operation whose commands are hidden.")
	}
	return b.inner.UpdateOperation(ctx, id, c)
}
