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

// mendShard removes the contradictions that lost records have left, and that would keep a device from being served.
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
		return endpoint.MendRecords(r.store, shard, id, tenants[id], r.backup.Level, r.batch(shard))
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

// dropLostOperations deletes the entries of a list of operations whose operation is lost. The list of active
// operations also loses those that have ended, so that an entry which has come back cannot repeat a command.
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
			operations.Save(r.batch(shard), op)
		}
		return nil
	}}
}
