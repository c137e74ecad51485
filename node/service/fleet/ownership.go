package fleet

import (
	"cmp"
	"context"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/services"
	"dormouse/node/service/groups"
)

// OnOwnerChange sets the hook through which other services take part when a managed object is moved to
// another tenant, removed or cleaned up. It must be called before the first request.
func (f *Fleet) OnOwnerChange(h services.Hook) { f.ownerHook = h }

// dropHistory is the default hook for OnOwnerChange. It deletes the measurements, events and alarms of
// a removed object.
func dropHistory(_ context.Context, _ owner.Here, c services.Change, commit func(services.Write) error) error {
	if c.Kind != services.Remove {
		return commit(nil)
	}
	return commit(func(_ time.Time, r *history.Recorder, b *wire.Batch) error { return r.DropAll(b) })
}

// withObjectLocked runs change under the lock of an object. If ctx ends, it returns early, but
// the lock stays held until change has returned.
func (f *Fleet) withObjectLocked(ctx context.Context, id ids.Object, change func() error) error {
	done := make(chan error, 1)
	go func() {
		_, unlock, err := f.objects.Lock(ctx, objectLock(id))
		if err != nil {
			done <- err
			return
		}
		defer unlock()
		done <- change()
	}()
	return timing.Await(ctx, done)
}

// changeOwner commits the move of a managed object to another tenant, its removal or its clean-up, together
// with the related writes of all other services. It collects those writes and passes them to the callback
// commit. The callback's context is never cancelled, so that all locks stay held until the batch has
// committed or failed. changeOwner must be called inside [Fleet.withObjectLocked].
func (f *Fleet) changeOwner(ctx context.Context, at owner.Here, c services.Change, commit func(context.Context, services.Write) error) error {
	return f.ownerHook(ctx, at, c, func(w services.Write) error { return commit(context.WithoutCancel(ctx), w) })
}

// restrictToTenant wraps an event so that the endpoint rejects it if the device has moved to another
// tenant since the caller checked its ownership.
func (f *Fleet) restrictToTenant(ev endpoint.Event) endpoint.Event {
	return f.reader().Restrict(ev)
}

type moveArgs struct {
	ID     ids.Object `json:"id"`
	Tenant string     `json:"tenant"`
}

func (a moveArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.OfObject(a.ID) }

var moveDevice = owner.NewVoid("moveDevice", owner.Again, (*Fleet).moveDevice)

// MoveDevice implements api.Devices.
func (f *Fleet) MoveDevice(ctx context.Context, id ids.Object, tenant string) error {
	return moveDevice.Do(ctx, f, moveArgs{id, tenant})
}

// moveDevice implements MoveDevice at the shard's leader. A gateway's end devices are moved before the
// gateway, so that an interrupted call can be repeated.
func (f *Fleet) moveDevice(ctx context.Context, at owner.Here, a *moveArgs) error {
	if !f.tenants.Exists(a.Tenant) {
		return api.Refuse(api.ErrUnprocessable, "There is no tenant %q.", a.Tenant)
	}
	all, err := f.withEndDevices(a.ID)
	if err != nil {
		return err
	}
	for i := range all {
		err = f.moveOne(ctx, at, all[i], access.Stored(a.Tenant))
		if err != nil {
			return err
		}
	}
	return nil
}

// moveOne moves one device to the given tenant. It then deletes the records that other shards hold for the
// device's relations and external IDs in the old tenant.
func (f *Fleet) moveOne(ctx context.Context, at owner.Here, id ids.Object, to string) error {
	return runToEnd(ctx, func(ctx context.Context) error {
		var old references
		err := f.withObjectLocked(ctx, id, func() (err error) {
			old, err = f.moveLocked(ctx, at, id, to)
			return err
		})
		if err == nil {
			f.removeReferences(ctx, old)
		}
		return err
	})
}

// moveLocked commits the move of a device to the given tenant. It returns the relations and external IDs that
// the device had in its old tenant, for the caller to clean up. The caller must hold the object's lock.
func (f *Fleet) moveLocked(ctx context.Context, at owner.Here, id ids.Object, to string) (old references, err error) {
	from, found, err := f.TenantOf(id.Endpoint())
	if err != nil || !found || from == to {
		return old, missing(err, found, id)
	}
	former := f.In(from)
	if old, err = former.readReferences(id); err != nil {
		return old, err
	}
	c := services.Change{Kind: services.Move, Object: id, From: from, To: to}
	return old, f.changeOwner(ctx, at, c, func(ctx context.Context, w services.Write) error {
		return former.tell(ctx, at, id, func(reply func(error)) endpoint.Event { return &endpoint.Move{Tenant: to, Also: w, Reply: reply} })
	})
}

// references holds the relations and external IDs of a managed object. Each of them also has a record
// in another shard, which must be removed when the object leaves its tenant.
type references struct {
	tenant string
	Links  []groups.Link  `json:"links,omitempty"`
	Stamps []groups.Stamp `json:"stamps,omitempty"` // one for each link
	Names  []Name         `json:"names,omitempty"`
}

// maxReferences is the maximum number of an object's parent-child relations that are deleted immediately when
// the object leaves its tenant. A daily background cleanup deletes the rest.
const maxReferences = 10_000

// readReferences returns an object's external IDs, and up to maxReferences of its relations.
func (f *Fleet) readReferences(id ids.Object) (refs references, err error) {
	v := f.request()
	key := wire.ObjectKey(id)
	refs.tenant = f.whose.tenant
	err = v.state.Scan(f.env.Shards.OfObject(id), wire.ClassRelation, key, wire.PrefixEnd(key), true, func(key, value []byte) bool {
		if link, ok := groups.ParseKey(key); ok {
			refs.Links = append(refs.Links, link)
			refs.Stamps = append(refs.Stamps, groups.ParseStamp(value))
		}
		return len(refs.Links) < maxReferences
	})
	if err == nil {
		refs.Names, err = v.namesOf(id)
	}
	return refs, err
}

// readFormerReferences returns the relations and external IDs that a device left behind in its previous
// tenant, after that tenant gave up the endpoint name. They must be deleted when this tenant adds a device
// with the same name. The result is empty if no other tenant has given up the name. isKnown reports whether any tenant has the device.
func (f *Fleet) readFormerReferences(id ids.Endpoint) (former references, isKnown bool, err error) {
	here := f.everybodys()
	here.state = f.env.State // this node leads the shard
	r, found, err := here.records(id)
	if err != nil || !found || !r.Record.Released || r.Record.Tenant == f.whose.tenant {
		return references{}, found, err
	}
	former, err = f.In(r.Record.Tenant).readReferences(id.Object())
	return former, true, err
}

// OwnedSince returns the time at which the tenant's device with the given ID was created. The time is zero if
// the tenant has only stored credentials for the device. The result found is false if the tenant has neither
// the device nor credentials.
func (f *Fleet) OwnedSince(id ids.Object) (since time.Time, found bool, err error) {
	r, found, err := f.records(id.Endpoint())
	if err == nil && found {
		return r.Record.Created, true, nil
	}
	_, found, credentialsErr := f.reader().Credentials(id.Endpoint())
	return time.Time{}, found, cmp.Or(err, credentialsErr)
}

// removeReferences deletes the records that other shards hold about an object that has left its tenant: the
// opposite side of each parent-child relation, and the reservation of each external ID. It ignores failures,
// because a daily background cleanup deletes what remains.
func (f *Fleet) removeReferences(ctx context.Context, refs references) {
	former := f.In(refs.tenant)
	ends := make([]linkArgs, len(refs.Links))
	for i, link := range refs.Links {
		ends[i] = linkArgs{link.Reverse(), refs.Stamps[i]}
	}
	_ = owner.ChangeAll(ctx, f.door, ends, func(end linkArgs) ids.Shard { return end.Shard(&f.env.Base) }, func(end linkArgs) error {
		former.tidy(ctx, end.Link, end.Stamp)
		return nil
	})
	for _, name := range refs.Names {
		former.free(ctx, name)
	}
}

type releaseArgs struct {
	Endpoint string `json:"endpoint"`
}

func (a releaseArgs) Shard(env *nodeenv.Base) ids.Shard {
	return env.Shards.Of(env.Key.Endpoint(a.Endpoint))
}

var releaseEndpoint = owner.NewVoid("releaseEndpoint", owner.Gone, (*Fleet).release)

// Release gives up the tenant's ownership of an endpoint name, so that another tenant can use the name. It
// implements api.Devices.
func (f *Fleet) Release(ctx context.Context, name string, consent ...string) error {
	_, loss, err := f.ReviewRelease(ctx, name)
	if err == nil {
		err = api.Consent(consent).Require(api.Expiring(loss)...)
	}
	if err != nil {
		return err
	}
	return releaseEndpoint.Do(ctx, f, releaseArgs{name})
}

// release gives up the tenant's ownership of an endpoint name. It is the part of [Fleet.Release] that runs at
// the leader of the endpoint's shard.
func (f *Fleet) release(ctx context.Context, at owner.Here, a *releaseArgs) error {
	name, id := a.Endpoint, f.env.Key.Endpoint(a.Endpoint)
	return f.withObjectLocked(ctx, id.Object(), func() error { return f.releaseLocked(ctx, at, name, id) })
}

// releaseLocked gives up the tenant's ownership of an endpoint name, and lets the other services delete their
// data about the device. It fails unless the tenant has a device or credentials with that name.
func (f *Fleet) releaseLocked(ctx context.Context, at owner.Here, name string, id ids.Endpoint) error {
	r, found, err := f.records(id)
	if err == nil && (!found || r.Record.Name != name) {
		_, err = f.Credentials().Get(ctx, name) // the tenant may have only credentials of that name
	}
	if err == nil {
		err = f.checkMoveComplete(id.Object())
	}
	if err != nil {
		return err
	}
	c := services.Change{Kind: services.CleanUp, Object: id.Object(), From: f.whose.tenant}
	return f.changeOwner(ctx, at, c, func(ctx context.Context, _ services.Write) error {
		return owner.Translate(f.credentials.In(f.whose.tenant).ReleaseOwn(ctx, at, name))
	})
}

// ReleaseAll gives up a tenant's ownership of every endpoint name for which the tenant has credentials, so
// that other tenants can use the names. Call it after all of the tenant's devices are gone.
func (f *Fleet) ReleaseAll(ctx context.Context, tenant string) error {
	in := f.In(tenant)
	for p := (api.Page{Size: deleteChunk}); ; {
		list, err := in.Credentials().List(ctx, p)
		if err != nil {
			return err
		}
		names := make([]releaseArgs, len(list.Items))
		for i := range list.Items {
			names[i].Endpoint = list.Items[i].Endpoint
		}
		err = owner.ChangeAll(ctx, f.door, names, func(a releaseArgs) ids.Shard { return a.Shard(&f.env.Base) }, func(a releaseArgs) error {
			return unlessGone(releaseEndpoint.Do(ctx, in, a))
		})
		if err != nil {
			return err
		}
		p.Cursor = list.Cursor
		if p.Cursor == "" {
			return nil
		}
	}
}
