package connector

import (
	"context"
	"encoding/binary"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/endpoint"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

// Retire deletes the connector device of a tenant that is to go, with its operations and
// their files. Should the tenant stay after all, it gets another one.
func (s *Service) Retire(ctx context.Context, tenant string) error {
	return retireConnector.Do(ctx, s, beginArgs{Tenant: tenant})
}

var retireConnector = owner.NewVoid("retireConnector", owner.Again, (*Service).retire)

func (s *Service) retire(_ context.Context, at owner.Here, a *beginArgs) error {
	tenant := a.Tenant
	device, shard := s.device(tenant)
	s.begins.Lock()
	defer s.begins.Unlock()
	var gone []ids.Operation
	err := s.turn(at, func(now time.Time, sh *endpoint.Shard, fx *endpoint.Effects) error {
		key := wire.ObjectKey(device)
		err := s.o.Env.State.Scan(shard, wire.ClassByDevice, key, wire.PrefixEnd(key), false, func(key, _ []byte) bool {
			if len(key) == 16 {
				gone = append(gone, ids.Operation(binary.BigEndian.Uint64(key[8:])))
			}
			return true
		})
		for _, id := range gone {
			s.delete(tenant, id, fx)
		}
		fx.Batch.Delete(wire.ClassObject, key)
		if log := s.subject(now, sh, tenant); log != nil && log.Name() != "" { // else it is gone already
			log.LogDeletion(&fx.Batch, changelog.Devices, changelog.Deletion{ID: device.String(), Name: log.Name()})
		}
		for _, class := range []wire.Class{wire.ClassRelation, wire.ClassExternal} { // the next one has the same ID
			fx.Batch.DeleteRange(class, key, wire.PrefixEnd(key))
		}
		if tenant != "" {
			fx.Batch.Delete(wire.ClassOwned, device.Append(wire.OwnedPrefix(tenant, wire.ClassObject)))
		}
		return err
	})
	for _, id := range gone {
		s.stop(id)
	}
	return err
}

// delete removes an operation with all that belongs to it.
func (s *Service) delete(tenant string, id ids.Operation, fx *endpoint.Effects) {
	forget(id, fx)
	device, _ := s.device(tenant)
	operations.Delete(&fx.Batch, tenant, device.Endpoint(), id)
}
