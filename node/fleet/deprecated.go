package fleet

import (
	"context"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/backend"
	"dormouse/node/binaries"
	"dormouse/node/names"
	"dormouse/node/owner"
	"dormouse/node/relations"
)

// This file keeps exported names from the first release so that programs that use them still compile.

// Gate is an alias of owner.Gate.
//
// Deprecated: use owner.Gate.
type Gate = owner.Gate

// Part is one numbered chunk of a file upload.
//
// Deprecated: use NewBinary.
type Part struct {
	Object ids.Object
	Upload binaries.Upload
	Number uint32
	Bytes  []byte
}

// Steps is the set of single-shard changes from which changes that span several shards are composed.
// Fleet implements it.
//
// Deprecated: use the methods of Fleet that make the whole change.
type Steps interface {
	StagePart(ctx context.Context, p Part) error
	DropUpload(ctx context.Context, o ids.Object, u binaries.Upload) error
	TakeUpload(ctx context.Context, o ids.Object, fresh bool, h binaries.Head, c platform.ObjectChange) (platform.ManagedObject, error)
	Relate(ctx context.Context, l relations.Link, s relations.Stamp) (relations.Stamp, error)
	Unrelate(ctx context.Context, l relations.Link, s relations.Stamp) (relations.Stamp, error)
	ClaimName(ctx context.Context, n names.Name) error
	GiveName(ctx context.Context, n names.Name) error
	TakeName(ctx context.Context, n names.Name) error
	FreeName(ctx context.Context, n names.Name) error
	RemoveObject(ctx context.Context, o ids.Object) error
	MakeObject(ctx context.Context, o ids.Object, c platform.ObjectChange) (platform.ManagedObject, error)
}

// StagePart stores one chunk of an unfinished file upload.
//
// Deprecated: use NewBinary.
func (f *Fleet) StagePart(ctx context.Context, p Part) error {
	return stagePart.Do(ctx, f, partArgs(p))
}

// DropUpload deletes the stored chunks of an unfinished file upload.
//
// Deprecated: use NewBinary.
func (f *Fleet) DropUpload(ctx context.Context, o ids.Object, u binaries.Upload) error {
	return dropUpload.Do(ctx, f, partArgs{Object: o, Upload: u})
}

// TakeUpload makes a finished upload the content of the file o, and returns the file's managed object.
//
// Deprecated: use NewBinary or ReplaceBinary.
func (f *Fleet) TakeUpload(ctx context.Context, o ids.Object, fresh bool, h binaries.Head, c platform.ObjectChange) (platform.ManagedObject, error) {
	return takeUpload.Call(ctx, f, uploadArgs{Object: o, Fresh: fresh, Head: h, Change: c})
}

// Relate writes one end of a relation between two managed objects.
//
// Deprecated: use AddChild.
func (f *Fleet) Relate(ctx context.Context, l relations.Link, s relations.Stamp) (relations.Stamp, error) {
	r, err := relate.Call(ctx, f, linkArgs{l, s})
	return r.Stamp, err
}

// Unrelate deletes one end of a relation between two managed objects.
//
// Deprecated: use RemoveChild.
func (f *Fleet) Unrelate(ctx context.Context, l relations.Link, s relations.Stamp) (relations.Stamp, error) {
	r, err := unrelate.Call(ctx, f, linkArgs{l, s})
	return r.Stamp, err
}

// ClaimName reserves an external ID for a managed object.
//
// Deprecated: use AddExternalID.
func (f *Fleet) ClaimName(ctx context.Context, n names.Name) error {
	return claimName.Do(ctx, f, nameArgs{n})
}

// GiveName records a reserved external ID with its managed object.
//
// Deprecated: use AddExternalID.
func (f *Fleet) GiveName(ctx context.Context, n names.Name) error {
	return giveName.Do(ctx, f, namedArgs{n})
}

// TakeName removes an external ID from its managed object.
//
// Deprecated: use RemoveExternalID.
func (f *Fleet) TakeName(ctx context.Context, n names.Name) error {
	return takeName.Do(ctx, f, namedArgs{n})
}

// FreeName deletes the claim that reserves an external ID for a managed object.
//
// Deprecated: use RemoveExternalID.
func (f *Fleet) FreeName(ctx context.Context, n names.Name) error {
	return freeName.Do(ctx, f, nameArgs{n})
}

// RemoveObject deletes a single managed object, without its children.
//
// Deprecated: use DeleteObject.
func (f *Fleet) RemoveObject(ctx context.Context, o ids.Object) error {
	return removeObject.Do(ctx, f, objectArgs{ID: o})
}

// MakeObject creates a managed object with the ID o, or returns the existing object with that ID.
//
// Deprecated: use CreateObject or EnsureGroup.
func (f *Fleet) MakeObject(ctx context.Context, o ids.Object, c platform.ObjectChange) (platform.ManagedObject, error) {
	return makeObject.Call(ctx, f, objectArgs{ID: o, Change: c})
}

// Home returns the shard in which to create a managed object for a request with the given idempotency
// key.
//
// Deprecated: use CreateObject, which chooses the shard.
func (f *Fleet) Home(once backend.IdempotencyKey) ids.Shard {
	return f.home(once)
}

// CreateObjectIn creates a managed object in the given shard.
//
// Deprecated: use CreateObject.
func (f *Fleet) CreateObjectIn(ctx context.Context, shard ids.Shard, c platform.ObjectChange, once backend.IdempotencyKey) (platform.ManagedObject, error) {
	return createObject.Call(ctx, f, createObjectArgs{shard, c, once})
}

// DeleteOperationsOf deletes the shard's operations that match the filter. If the filter names a
// device, shard is ignored.
//
// Deprecated: use DeleteOperations.
func (f *Fleet) DeleteOperationsOf(ctx context.Context, shard ids.Shard, filter backend.OperationFilter) error {
	if filter.HasDevice {
		return f.DeleteOperations(ctx, filter)
	}
	return deleteOperations.Do(ctx, f, deleteOperationsArgs{shard, filter})
}

// ChangeRegistrationAs changes a device's configuration like ChangeRegistration, but with a Call that
// the caller supplies.
//
// Deprecated: use ChangeRegistration.
func (f *Fleet) ChangeRegistrationAs(ctx context.Context, id ids.Object, change []byte, call Call) (backend.Registration, error) {
	if err := changeRegistration.Do(ctx, f, changeRegistrationArgs{ID: id, Change: change, Call: call}); err != nil {
		return backend.Registration{}, err
	}
	return f.Registration(ctx, id)
}
