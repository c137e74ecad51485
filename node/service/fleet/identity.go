package fleet

import (
	"context"
	"errors"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/service/groups"
)

// A device has its endpoint name as an external ID, for which nothing is stored; it is found
// before a name of the same text that somebody gave another object. All others are in externalid.go.

// ExternalID implements api.Identity. Two names may have one hash, of which the
// records say whose it is.
func (f *Fleet) ExternalID(_ context.Context, kind, id string) (platform.ExternalID, error) {
	v := f.request()
	if kind == platform.Serial {
		if device, err := v.deviceNamed(id); device != 0 || err != nil {
			return platform.ExternalID{Type: kind, ID: id, Object: device}, err
		}
	}
	n := Name{Tenant: f.whose.tenant, ExternalID: platform.ExternalID{Type: kind, ID: id}}
	claim, err := v.claimed(n.Identity(f.env.Key))
	if err == nil && claim.Same(&n) {
		var has bool
		if has, err = v.named(&claim); has {
			return claim.ExternalID, nil
		}
	}
	if err == nil {
		err = noName(kind, id)
	}
	return platform.ExternalID{}, err
}

func noName(kind, id string) error {
	return api.Refuse(api.ErrNotFound, "There is no managed object with the external ID %q of type %q.", id, kind)
}

// claimed is the claim at a hash, zero for none.
func (v view) claimed(i ids.Identity) (Name, error) {
	value, found, err := v.get(v.env.Shards.OfIdentity(i), wire.ClassName, NameClaimKey(i))
	if err != nil || !found {
		return Name{}, err
	}
	return ParseName(value)
}

// named reports that the object of a claim has the name.
func (v view) named(claim *Name) (bool, error) {
	value, found, err := v.get(v.env.Shards.OfObject(claim.Object), wire.ClassExternal, NameKey(claim.Object, claim.Identity(v.env.Key)))
	if err != nil || !found {
		return false, err
	}
	n, err := ParseName(value)
	return n == *claim, err
}

// ExternalIDs implements api.Identity.
func (f *Fleet) ExternalIDs(_ context.Context, object ids.Object) (list []platform.ExternalID, err error) {
	v := f.request()
	r, device, err := v.records(object.Endpoint())
	if err != nil {
		return nil, err
	}
	if device {
		list = append(list, platform.ExternalID{Type: platform.Serial, ID: r.Record.Name, Object: object})
	} else if _, found, err := v.other(object); err != nil || !found {
		return nil, missing(err, found, object)
	}
	given, err := v.namesOf(object)
	for i := range given {
		list = append(list, given[i].ExternalID)
	}
	return list, err
}

// namesOf are those that somebody gave an object.
func (v view) namesOf(object ids.Object) (list []Name, err error) {
	prefix := wire.ObjectKey(object)
	err = wire.Walk(v.state, v.env.Shards.OfObject(object), wire.ClassExternal, prefix, wire.PrefixEnd(prefix), false, func(_, value []byte) (bool, error) {
		n, err := ParseName(value)
		list = append(list, n)
		return len(list) < MaxNames, err
	})
	return list, err
}

// AddExternalID implements api.Identity: the claim first, then the object's end.
func (f *Fleet) AddExternalID(ctx context.Context, e platform.ExternalID) error {
	if has, err := f.ExternalID(ctx, e.Type, e.ID); !errors.Is(err, api.ErrNotFound) {
		if err == nil {
			err = taken(has)
		}
		return err
	}
	n := Name{Tenant: f.whose.tenant, ExternalID: e, Stamp: groups.NewStamp(time.Now(), f.env.Random())}
	return runToEnd(ctx, func(ctx context.Context) error {
		if err := claimName.Do(ctx, f, nameArgs{n}); err != nil {
			return err
		}
		err := giveName.Do(ctx, f, namedArgs{n})
		// If the outcome is unknown, the object's record may still be committed, and then needs its claim.
		isUnknown := errors.Is(err, api.ErrUnknown) || errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled)
		if err != nil && !isUnknown {
			f.free(ctx, n)
		}
		return err
	})
}

// EnsureExternalID is AddExternalID, but also completes a call that was interrupted after its first step.
func (f *Fleet) EnsureExternalID(ctx context.Context, e platform.ExternalID) error {
	has, err := f.ExternalID(ctx, e.Type, e.ID)
	if err == nil && has == e || err != nil && !errors.Is(err, api.ErrNotFound) {
		return err
	}
	n := Name{Tenant: f.whose.tenant, ExternalID: e}
	claim, err := f.request().claimed(n.Identity(f.env.Key))
	if err != nil {
		return err
	}
	if claim.Same(&n) && claim.Object == e.Object {
		f.free(ctx, claim)
	}
	return f.AddExternalID(ctx, e)
}

func taken(e platform.ExternalID) error {
	return api.RefuseField(api.ErrConflict, "externalId", "duplicate: %q of type %s already belongs to the managed object %s.", e.ID, e.Type, e.Object)
}

// free removes the claim to a name that its object does not have; the sweep does else.
func (f *Fleet) free(ctx context.Context, n Name) {
	if err := freeName.Do(ctx, f, nameArgs{n}); err != nil {
		f.logger.Debug("cannot release the reservation of an external ID; the periodic cleanup will release it", "object", n.Object, "error", err)
	}
}

// RemoveExternalID implements api.Identity.
func (f *Fleet) RemoveExternalID(ctx context.Context, kind, id string) error {
	e, err := f.ExternalID(ctx, kind, id)
	if err != nil {
		return err
	}
	n := Name{Tenant: f.whose.tenant, ExternalID: e}
	claim, err := f.request().claimed(n.Identity(f.env.Key))
	if err != nil {
		return err
	}
	if !claim.Same(&n) || claim.Object != e.Object {
		return api.Refuse(api.ErrConflict, "The external ID %q of type %s cannot be deleted separately from its device, the managed object %s.", id, kind, e.Object)
	}
	return runToEnd(ctx, func(ctx context.Context) error {
		if err := takeName.Do(ctx, f, namedArgs{claim}); err != nil {
			return err
		}
		f.free(ctx, claim)
		return nil
	})
}
