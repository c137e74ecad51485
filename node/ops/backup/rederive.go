package backup

import (
	"bytes"
	"encoding/binary"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api/access"
	"dormouse/node/core/present"
	"dormouse/node/service/fleet"
	"dormouse/persistence/archive"
	"dormouse/persistence/store"
)

// rederive rebuilds the indexes and metadata that a damaged shard may have lost, using its surviving records. Without
// them, intact records would be invisible or misinterpreted.
func (s *salvage) rederive(shard archive.Shard, all []store.Loss) error {
	losses := lossesIn(all, shard.ID)
	keeper := &history.Keeper{State: s.store, Shard: shard.ID}
	var steps []adjustment
	if mayLack(losses, wire.ClassOwned, wire.ClassByDevice, wire.ClassActive) {
		steps = append(steps, indexOwner(wire.ClassRegistration, wire.ClassObject), indexOwner(wire.ClassObject, wire.ClassObject),
			indexOwner(wire.ClassCredentials, wire.ClassCredentials), adjustment{wire.ClassOperation, (*restore).indexOperation})
	}
	if mayLack(losses, wire.ClassShape) {
		steps = append(steps, mendShapes(keeper, wire.ClassMeasurement), mendShapes(keeper, wire.ClassChunk),
			adjustment{wire.ClassContact, (*restore).forgetShapesOfDevice}, adjustment{wire.ClassShape, (*restore).forgetShapesOfObject})
	}
	if mayLack(losses, wire.ClassTimer, wire.ClassContact) {
		steps = append(steps, adjustment{wire.ClassContact, (*restore).indexTimer})
	}
	if mayLack(all, wire.ClassName) { // the claim of an external ID can be in any shard
		steps = append(steps, adjustment{wire.ClassExternal, (*restore).claimExternalID})
	}
	if mayLack(lossesIn(all, ids.System), wire.ClassTenant) {
		steps = append(steps, adjustment{wire.ClassUser, (*restore).recreateTenant}, adjustment{wire.ClassOwned, (*restore).recreateTenant})
	}
	for _, step := range steps {
		err := s.adjust(s.ctx, shard, step)
		if err != nil {
			return err
		}
	}
	for _, index := range []wire.Class{wire.ClassTimeline, wire.ClassOperationIndex} {
		if mayLack(losses, index) { // lists do without these indexes until the node has built them again
			s.batch(shard.ID).DeleteRange(index, nil, nil)
		}
	}
	if mayLack(losses, wire.ClassMeta) {
		err := keeper.MendTenants(s.ownerOf, s.batch(shard.ID))
		if err != nil {
			return err
		}
	}
	return s.flush()
}

// lossesIn returns the losses that may affect a shard.
func lossesIn(all []store.Loss, shard ids.Shard) []store.Loss {
	return slices.DeleteFunc(slices.Clone(all), func(l store.Loss) bool {
		return len(l.Ranges) > 0 && !slices.ContainsFunc(l.Ranges, func(r store.KeyRange) bool { return r.Shard == shard })
	})
}

// ownerOf returns the name of the tenant that owns a device or another inventory entry, as stored in its records.
func (r *restore) ownerOf(id ids.Object) (tenant string, found bool, err error) {
	for _, class := range []wire.Class{wire.ClassRegistration, wire.ClassObject, wire.ClassCredentials} {
		value, found, err := r.store.Get(r.store.Shards().OfObject(id), class, wire.ObjectKey(id), nil)
		if err != nil {
			return "", false, err
		}
		if found {
			tenant, err = tenantIn(class, id, value)
			return tenant, true, err
		}
	}
	return "", false, nil
}

func tenantIn(class wire.Class, id ids.Object, value []byte) (string, error) {
	switch class {
	case wire.ClassObject:
		_, tenant, err := present.Object(id, value)
		return tenant, err
	case wire.ClassCredentials:
		c, err := endpoint.ParseCredentials(value)
		return c.Tenant, err
	}
	r, err := endpoint.ParseRegistration(value)
	if err != nil {
		return "", err
	}
	return r.Tenant, nil
}

// indexOwner returns a repair step that adds each record of the given class to its tenant's index. The index entries
// get the record type listedAs.
func indexOwner(class, listedAs wire.Class) adjustment {
	return adjustment{class, func(r *restore, shard ids.Shard, key, _ []byte) error {
		id := ids.Object(binary.BigEndian.Uint64(key))
		tenant, _, err := r.ownerOf(id)
		// Records of the management tenant get no entry.
		if tenant != "" {
			r.batch(shard).Put(wire.ClassOwned, id.Append(wire.OwnedPrefix(tenant, listedAs)), nil)
		}
		return err
	}}
}

// indexOperation recreates the index entries of an operation that was recovered from a damaged store. This may put an
// unfinished operation back into its device's queue.
func (r *restore) indexOperation(shard ids.Shard, _, value []byte) error {
	op, err := operations.Parse(value)
	if err != nil {
		return err
	}
	tenant, found, err := r.ownerOf(op.Endpoint.Object())
	if !found || op.Endpoint.Object() == r.store.Key().Connector(tenant) {
		operations.CreateUnqueued(r.batch(shard), tenant, op)
	} else {
		// adjustOperation later fails a queued operation unless it is safe to repeat.
		operations.Create(r.batch(shard), tenant, op)
	}
	return err
}

// indexTimer recreates the timer that a device's contact record refers to. The device sets no later timer until that one
// has fired, so its registration and its operations would otherwise never expire.
func (r *restore) indexTimer(shard ids.Shard, key, value []byte) error {
	var c endpoint.Contact
	err := c.Parse(value)
	if err == nil && c.Timer != 0 {
		r.batch(shard).Put(wire.ClassTimer, wire.TimerKey(time.UnixMilli(c.Timer), ids.Endpoint(binary.BigEndian.Uint64(key))), nil)
	}
	return err
}

// claimExternalID recreates the record that leads from an external ID to its object, unless a newer one exists.
func (r *restore) claimExternalID(_ ids.Shard, _, value []byte) error {
	name, err := fleet.ParseName(value)
	if err != nil {
		return err
	}
	identity := name.Identity(r.store.Key())
	shard := r.store.Shards().OfIdentity(identity)
	stored, _, err := r.store.Get(shard, wire.ClassName, fleet.NameClaimKey(identity), nil)
	claim, _ := fleet.ParseName(stored) // a missing claim counts as the oldest
	if err == nil && claim.Stamp < name.Stamp {
		r.batch(shard).Put(wire.ClassName, fleet.NameClaimKey(identity), value)
	}
	return err
}

func mendShapes(keeper *history.Keeper, class wire.Class) adjustment {
	mender := history.ShapeMender{Keeper: keeper}
	return adjustment{class, func(r *restore, shard ids.Shard, key, value []byte) error {
		return mender.Mend(wire.Write{Class: class, Key: key, Value: value}, r.batch(shard))
	}}
}

func (r *restore) forgetShapesOfDevice(shard ids.Shard, key, value []byte) error {
	var c endpoint.Contact
	err := c.Parse(value)
	if err != nil || len(c.Data) == 0 {
		return err
	}
	c.Data, err = history.ForgetShapes(c.Data)
	r.batch(shard).Put(wire.ClassContact, key, c.Append(nil))
	return err
}

func (r *restore) forgetShapesOfObject(shard ids.Shard, key, value []byte) error {
	if isMark := bytes.HasSuffix(key, []byte{0, 0, 0, 0}); !isMark {
		return nil
	}
	mark, err := history.ForgetShapes(value)
	r.batch(shard).Put(wire.ClassShape, key, mark)
	return err
}

// recreateTenant recreates a tenant whose record was lost but whose users or devices have survived. It takes the
// tenant's name from key, up to the first zero byte, and does nothing if that tenant exists.
func (r *restore) recreateTenant(_ ids.Shard, key, _ []byte) error {
	name, _, _ := bytes.Cut(key, []byte{0})
	t := access.Tenant{ID: string(name), Status: access.Active, Created: r.Now, Revision: 1}
	_, found, err := r.store.Get(ids.System, wire.ClassTenant, access.TenantKey(t.ID), nil)
	if !found {
		r.batch(ids.System).Put(wire.ClassTenant, access.TenantKey(t.ID), t.Append(nil))
	}
	return err
}
