package fleet

import (
	"context"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// nameArgs are a name that is claimed, at the shard of its hash.
type nameArgs struct{ Name }

func (a nameArgs) Shard(env *nodeenv.Base) ids.Shard {
	return env.Shards.OfIdentity(a.Identity(env.Key))
}

// namedArgs are a name at the shard of its object.
type namedArgs struct{ Name }

func (a namedArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.OfObject(a.Object) }

// The steps of an external ID.
var (
	claimName = owner.NewVoid("claimName", owner.Again, (*Fleet).claimName)
	freeName  = owner.NewVoid("freeName", owner.Again, (*Fleet).freeName)
	giveName  = owner.NewVoid("giveName", owner.Again, (*Fleet).giveName)
	takeName  = owner.NewVoid("takeName", owner.Gone, (*Fleet).takeName)
)

// nameLock keeps those apart who decide on a claim here.
func nameLock(i ids.Identity) (name [16]byte) {
	name[8] = byte(wire.ClassName)
	copy(name[:], NameClaimKey(i))
	return name
}

// claimName keeps a name for an object: ErrConflict where it is another's. It reads what
// the object of a claim has, wherever that is.
func (f *Fleet) claimName(ctx context.Context, at owner.Here, a *nameArgs) error {
	n := a.Name
	i := n.Identity(f.env.Key)
	ctx, unlock, err := f.objects.Lock(ctx, nameLock(i))
	if err != nil {
		return err
	}
	defer unlock()
	before, err := f.claimed(i)
	if err != nil || before == n {
		return err
	}
	if before != (Name{}) {
		switch has, err := f.everybodys().named(&before); {
		case err != nil:
			return err
		case !before.Same(&n): // of the same hash
			return api.RefuseField(api.ErrConflict, "externalId", "%q of type %s cannot be used, because another external ID has the same hash. Choose a different ID.", n.ID, n.Type)
		case has:
			return taken(before.ExternalID)
		case time.Since(before.Stamp.Made()) < TakeNameFor:
			return api.RefuseField(api.ErrBusy, "externalId", "%q of type %s is currently being assigned to a managed object. Try again.", n.ID, n.Type)
		}
	}
	return f.write(ctx, at, func(fx *endpoint.Effects) {
		fx.Batch.Put(wire.ClassName, NameClaimKey(i), n.Append(nil))
	})
}

// freeName ends the claim of an object that does not have the name.
func (f *Fleet) freeName(ctx context.Context, at owner.Here, a *nameArgs) error {
	n := a.Name
	i := n.Identity(f.env.Key)
	ctx, unlock, err := f.objects.Lock(ctx, nameLock(i))
	if err != nil {
		return err
	}
	defer unlock()
	before, err := f.claimed(i)
	if err != nil || before != n {
		return err
	}
	if has, err := f.everybodys().named(&n); err != nil || has {
		return err
	}
	return f.write(ctx, at, func(fx *endpoint.Effects) { fx.Batch.Delete(wire.ClassName, NameClaimKey(i)) })
}

// giveName gives an object a name that was claimed for it.
func (f *Fleet) giveName(ctx context.Context, at owner.Here, a *namedArgs) error {
	n := a.Name
	ctx, unlock, err := f.objects.Lock(ctx, objectLock(n.Object))
	if err != nil {
		return err
	}
	defer unlock()
	if _, found, err := f.object(n.Object, time.Now()); err != nil || !found {
		return missing(err, found, n.Object)
	}
	if has, err := f.named(&n); err != nil || has {
		return err
	}
	has, err := f.namesOf(n.Object)
	switch {
	case err != nil:
		return err
	case len(has) >= MaxNames:
		return api.Refuse(api.ErrLimit, "A managed object cannot have more than %d external IDs.", MaxNames)
	case time.Since(n.Stamp.Made()) > GiveNameWithin:
		return api.Refuse(api.ErrBusy, "The request took too long. Try again.")
	}
	return f.write(ctx, at, func(fx *endpoint.Effects) {
		fx.Batch.Put(wire.ClassExternal, NameKey(n.Object, n.Identity(f.env.Key)), n.Append(nil))
	})
}

// takeName takes it away: ErrNotFound where the object does not have it.
func (f *Fleet) takeName(ctx context.Context, at owner.Here, a *namedArgs) error {
	n := a.Name
	ctx, unlock, err := f.objects.Lock(ctx, objectLock(n.Object))
	if err != nil {
		return err
	}
	defer unlock()
	has, err := f.named(&n)
	if err == nil && !has {
		err = noName(n.Type, n.ID)
	}
	if err != nil {
		return err
	}
	return f.write(ctx, at, func(fx *endpoint.Effects) {
		fx.Batch.Delete(wire.ClassExternal, NameKey(n.Object, n.Identity(f.env.Key)))
	})
}

// sweepNames frees the names of a shard whose objects do not have them.
func (f *Fleet) sweepNames(ctx context.Context, at owner.Here) error {
	all := f.everybody()
	return owner.Sweep(ctx, f.env.State, at.Shard(), wire.ClassName, func(claims []owner.ScannedRecord) error {
		for _, r := range claims {
			if n, err := ParseName(r.Value); err == nil && f.maintenanceTime().Sub(n.Stamp.Made()) >= TakeNameFor {
				if err := all.freeName(ctx, at, &nameArgs{n}); err != nil {
					return err
				}
			}
		}
		return nil
	})
}
