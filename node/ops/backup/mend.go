package backup

import (
	"bytes"
	"encoding/binary"

	"dormouse/actors/endpoint"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/persistence/archive"
	"dormouse/persistence/store"
)

// mendShard makes a shard that was recovered from a damaged store consistent again. It reconciles each device's
// records, removes references to lost operations, and rebuilds the indexes.
func (s *salvage) mendShard(shard archive.Shard, losses []store.Loss) error {
	tenants := map[ids.Endpoint]string{}
	noteTenant := func(_ *restore, _ ids.Shard, key, _ []byte) error {
		tenant, rest, _ := bytes.Cut(key, []byte{0})
		if len(rest) == 9 && wire.Class(rest[0]) == wire.ClassObject {
			tenants[ids.Endpoint(binary.BigEndian.Uint64(rest[1:]))] = string(tenant)
		}
		return nil
	}
	mendDevice := func(r *restore, shard ids.Shard, key, _ []byte) error {
		id := ids.Endpoint(binary.BigEndian.Uint64(key))
		return endpoint.MendRecords(r.store, shard, id, tenants[id], r.level(), r.batch(shard))
	}
	for _, a := range []adjustment{
		{wire.ClassOwned, noteTenant},
		{wire.ClassContact, mendDevice}, {wire.ClassRegistration, mendDevice}, {wire.ClassCredentials, mendDevice}, {wire.ClassProvision, mendDevice},
		dropLostOperations(wire.ClassActive), dropLostOperations(wire.ClassByDevice),
	} {
		err := s.adjust(s.ctx, shard, a)
		if err != nil {
			return err
		}
	}
	return s.rederive(shard, losses)
}

// dropLostOperations returns a repair step that removes references to lost operations from the given index. The step
// also removes finished operations from the index of active ones.
func dropLostOperations(list wire.Class) adjustment {
	return adjustment{list, func(r *restore, shard ids.Shard, key, _ []byte) error {
		op, err := r.readOperation(shard, key[8:])
		switch {
		case err != nil:
			return err
		case op == nil:
			device := ids.Endpoint(binary.BigEndian.Uint64(key))
			tenant, _, err := r.ownerOf(device.Object())
			operations.Delete(r.batch(shard), tenant, device, ids.Operation(binary.BigEndian.Uint64(key[8:])))
			return err
		case list == wire.ClassActive && op.Status.Ended():
			// Damage can bring a deleted entry back, and its command must not run again.
			operations.Save(r.batch(shard), op)
		}
		return nil
	}}
}
