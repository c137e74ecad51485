package fleet

import (
	"context"
	"encoding/binary"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/attributes"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/inventory"
)

// Object shows one managed object.
func (f *Fleet) Object(ctx context.Context, id ids.Object) (platform.ManagedObject, error) {
	v := f.requestIn(ctx)
	m, found, err := v.object(id, time.Now())
	if err == nil && !found {
		err = noObject(id)
	}
	if err == nil {
		m.References, err = v.graph().References(id)
	}
	return m, err
}

func noObject(id ids.Object) error { return inventory.NoObject(id) }

// object is the device of that ID, or else the object that a client created.
func (v view) object(id ids.Object, now time.Time) (m platform.ManagedObject, found bool, err error) {
	r, found, err := v.records(id.Endpoint())
	if err != nil || found {
		if found {
			m = v.managedObject(r, now)
		}
		return m, found, err
	}
	return v.other(id)
}

// other is an object of the view that is no device.
func (v view) other(id ids.Object) (m platform.ManagedObject, found bool, err error) {
	m, tenant, found, err := v.reader().ObjectWithTenant(id)
	if m.Has("c8y_IsDevice") {
		v.addAlarmCounts(&m, tenant, nil, false)
	}
	return m, found, err
}

// CreateObject makes an object that is no device: devices come by registering.
func (f *Fleet) CreateObject(ctx context.Context, c platform.ObjectChange, once api.IdempotencyKey) (platform.ManagedObject, error) {
	if c.Name != nil && provision.IsBlank(*c.Name) {
		return platform.ManagedObject{}, errBlankName
	}
	object := createObjectArgs{f.home(once), c, once}
	if isGroupAfter(nil, c) {
		if c.Name == nil || *c.Name == "" {
			return platform.ManagedObject{}, errNamelessGroup
		}
		return createGroup(ctx, f, newGroupArgs{f.coordinator(), object})
	}
	return createObject.Call(ctx, f, object)
}

type createObjectArgs struct {
	In     ids.Shard             `json:"shard"` // home
	Change platform.ObjectChange `json:"change"`
	Key    api.IdempotencyKey    `json:"key,omitzero"`
}

func (a createObjectArgs) Shard(*nodeenv.Base) ids.Shard { return a.In }
func (a createObjectArgs) HasKey() bool                  { return !a.Key.IsZero() }

var createObject = owner.New("createObject", owner.Keyed, (*Fleet).createObject)

// home is the shard of a new object: that of the key, so that two requests with
// the same one meet; without a key any, one that is led here if there is one.
func (f *Fleet) home(once api.IdempotencyKey) ids.Shard {
	if !once.IsZero() {
		return f.env.Shards.OfHandle(binary.BigEndian.Uint32(once.Name[:]))
	}
	first := ids.Shard(f.env.Random() % uint32(f.env.Shards))
	for i := range ids.Shard(f.env.Shards) {
		if shard := (first + i) % ids.Shard(f.env.Shards); f.leads(shard) {
			return shard
		}
	}
	return first
}

func (f *Fleet) createObject(ctx context.Context, at owner.Here, a *createObjectArgs) (platform.ManagedObject, error) {
	shard, once := a.In, a.Key
	ctx, unlock, err := f.lockKey(ctx, once)
	if err != nil {
		return platform.ManagedObject{}, err
	}
	defer unlock()
	if !once.IsZero() {
		if id, found, err := f.used(shard, once); err != nil || found {
			if err != nil {
				return platform.ManagedObject{}, err
			}
			return f.Object(ctx, ids.Object(id))
		}
	}
	if f.env.Full() {
		return platform.ManagedObject{}, api.ErrFull
	}
	change, err := f.validateAttributes(a.Change, nil)
	if err != nil {
		return platform.ManagedObject{}, err
	}
	now := time.Now().Truncate(time.Millisecond)
	m, err := platform.ManagedObject{Created: now}.Apply(change.Beside(nil), now)
	if err != nil {
		return m, err
	}
	if m.ID, err = f.freeID(shard); err != nil {
		return m, err
	}
	return m, f.writeObject(ctx, at, &m, onceOf(once, f.env.RecordTime(now), m.ID))
}

// freeID draws an ID of the shard that names nothing yet.
func (f *Fleet) freeID(shard ids.Shard) (ids.Object, error) {
	for {
		id := ids.Object(f.env.Shards.HandleIn(shard, f.env.Random()))<<32 | ids.Object(f.env.Random())
		_, taken, err := f.everybodys().object(id, time.Time{})
		if err != nil || !taken && id != 0 {
			return id, err
		}
	}
}

// onceOf is the record of a key with the ID that it made, nil for no key.
func onceOf(key api.IdempotencyKey, now time.Time, id ids.Object) func(*endpoint.Effects) {
	o := once(key, now)
	if o == nil {
		return nil
	}
	return func(fx *endpoint.Effects) { fx.Batch.Put(wire.ClassOnce, o.Key, o.Value(uint64(id))) }
}

// writeObject stores an object and waits for the commit. also may add to the batch, and may be nil.
func (f *Fleet) writeObject(ctx context.Context, at owner.Here, m *platform.ManagedObject, also func(*endpoint.Effects)) error {
	value, shown := appendObject(nil, m, f.whose.tenant), *m // the shard must not read m, which the caller may change
	stored, err := f.sealObject(shown, value)
	if err != nil {
		return err
	}
	return at.Write(ctx, func(now time.Time, shard *endpoint.Shard, fx *endpoint.Effects) error {
		fx.Batch.Put(wire.ClassObject, wire.ObjectKey(shown.ID), stored)
		f.logObject(&fx.Batch, shard.SubjectOf(f.whose.tenant, shown.ID, shown.Name, now), shown, value)
		if tenant := f.whose.tenant; tenant != "" {
			fx.Batch.Put(wire.ClassOwned, shown.ID.Append(wire.OwnedPrefix(tenant, wire.ClassObject)), nil)
		}
		if also != nil {
			also(fx)
		}
		return nil
	})
}

// objectArgs are a change of an object, or none.
type objectArgs struct {
	ID     ids.Object            `json:"id"`
	Change platform.ObjectChange `json:"change,omitzero"`
	By     string                `json:"by,omitempty"` // who wants it, as tenant/name, where that is kept
	// FromArchive makes removeObject retract the object's readings from archives.
	FromArchive bool `json:"fromArchive,omitempty"`
}

func (a objectArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.OfObject(a.ID) }

// Merged twice is merged.
var updateObject = owner.New("updateObject", owner.Again, (*Fleet).updateObject)

// UpdateObject merges a change.
func (f *Fleet) UpdateObject(ctx context.Context, id ids.Object, c platform.ObjectChange) (platform.ManagedObject, error) {
	err := f.checkNewName(ctx, id, c)
	if err != nil {
		return platform.ManagedObject{}, err
	}
	switch ofGroup, err := f.changesGroup(id, c); {
	case err != nil:
		return platform.ManagedObject{}, err
	case ofGroup:
		return changeGroup(ctx, f, groupArgs{f.coordinator(), id, c})
	}
	return updateObject.Call(ctx, f, objectArgs{ID: id, Change: c})
}

func (f *Fleet) updateObject(ctx context.Context, at owner.Here, a *objectArgs) (platform.ManagedObject, error) {
	id, c := a.ID, a.Change
	ctx, unlock, err := f.objects.Lock(ctx, objectLock(id))
	if err != nil {
		return platform.ManagedObject{}, err
	}
	defer unlock()
	m, found, err := f.other(id)
	if err != nil {
		return m, err
	}
	if !found {
		device, err := f.Object(ctx, id)
		if err == nil {
			err = checkNameAndType(&device, c)
		}
		if err == nil {
			c, err = f.validateAttributes(c, device.Fragments.Get(attributes.Fragment))
		}
		if err != nil {
			return m, err
		}
		if err := f.setFragments(ctx, at, id.Endpoint(), c.Beside(nil)); err != nil {
			return m, err
		}
		return f.Object(ctx, id)
	}
	if c, err = f.validateAttributes(c, m.Fragments.Get(attributes.Fragment)); err != nil {
		return m, err
	}
	if m, err = m.Apply(c.Beside(&m), time.Now().Truncate(time.Millisecond)); err != nil {
		return m, err
	}
	if err := f.writeObject(ctx, at, &m, nil); err != nil {
		return m, err
	}
	m.References, err = f.graph().References(id)
	return m, err
}

func (f *Fleet) setFragments(ctx context.Context, at owner.Here, e ids.Endpoint, c platform.ObjectChange) error {
	fragments := c.Fragments
	for _, t := range []struct {
		name string
		text *string
	}{{"type", c.Type}, {"name", c.Name}, {"owner", c.Owner}} {
		if t.text != nil {
			fragments = append(fragments, platform.Fragment{Name: t.name, Raw: raw(*t.text)})
		}
	}
	return at.Tell(ctx, e, func(reply func(error)) endpoint.Event {
		return &endpoint.SetFragments{Fragments: fragments, Reply: reply}
	})
}
