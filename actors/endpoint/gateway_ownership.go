package endpoint

import (
	"encoding/binary"
	"fmt"
	"time"

	"dormouse/actors/internal/agenda"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/dropped"
	"dormouse/internal/domain/gateway"
)

// End devices move and are deleted with their gateway. Each has a history that other services see to. So
// the node moves or deletes them one by one, and the gateway refuses until that is done.

// errEndDevices is the answer to a Move or a Remove that would leave an end device behind.
var errEndDevices = fmt.Errorf("%w: The gateway gained another end device while the request was running. Try again", ErrBusy)

// mayMove checks that all end devices are with the tenant already.
func (e gatewayWork) mayMove(tenant string) error {
	if !e.isGateway() {
		return nil
	}
	for _, x := range e.directory().Entries() {
		if e.member(x).common().Tenant != tenant {
			return errEndDevices
		}
	}
	return nil
}

// mayRemove checks that no end device is left.
func (e gatewayWork) mayRemove() error {
	if e.isGateway() && len(e.directory().Entries()) > 0 {
		return errEndDevices
	}
	return nil
}

// moved makes the end devices child devices again: a move deletes all relations.
func (e gatewayWork) moved(now time.Time, fx *Effects) {
	e.visitAll(now, fx, func(x gateway.Entry, _ *member) { e.relate(x.ID, e.relationStamp(now), fx) })
}

// released gives the end devices up with the gateway's name. The tenant keeps them as it keeps the gateway.
func (e gatewayWork) released(now time.Time, fx *Effects) {
	e.visitAll(now, fx, func(x gateway.Entry, m *member) {
		e.leave(now, x, "the endpoint name of the gateway was released", fx)
		m.rules().KeepOnly(now, nil, fx)
		m.reg().Released, m.saveRegistration = true, true
	})
}

// wipeEndDevices deletes those of a released gateway whose name another tenant takes, and the gateway's records.
func (e gatewayWork) wipeEndDevices(now time.Time, fx *Effects) error {
	e.visitAll(now, fx, func(_ gateway.Entry, m *member) {
		fx.Fail(m.archiveLifecycle(fx))
		fx.Fail(m.wipe(now, dropped.NameTaken, &wire.Batch{}, fx))
	})
	if e.isGateway() {
		e.store().Drop(&fx.Batch)
	}
	return fx.Failed
}

// relationStamp is the value of a relation that is made now (docs/formats/relations.md).
func (e gatewayWork) relationStamp(now time.Time) []byte {
	return binary.BigEndian.AppendUint64(nil, uint64(now.UnixMilli())<<16|uint64(uint16(e.shard.Env.Random())))
}

// relate writes both ends of the relation to an end device. Without a stamp it deletes them.
func (e gatewayWork) relate(child ids.Endpoint, stamp []byte, fx *Effects) {
	for _, key := range [...][]byte{
		child.Append(append(wire.EndpointKey(e.id), byte(platform.ChildDevices))),
		e.id.Append(append(wire.EndpointKey(child), byte(platform.DeviceParents))),
	} {
		if stamp == nil {
			fx.Batch.Delete(wire.ClassRelation, key)
		} else {
			fx.Batch.Put(wire.ClassRelation, key, stamp)
		}
	}
}

// RestoreGateway outdates the directory of a gateway that comes out of a backup: it may have reported changes
// since. It does nothing for another device. The caller writes the contact.
func RestoreGateway(s State, shard ids.Shard, id ids.Endpoint, c *Contact, b *wire.Batch) error {
	if c.AsGateway == NoGateway {
		return nil
	}
	records := gateway.Records{Store: s, Shard: shard, Gateway: id}
	state, err := records.State()
	state.Doubt()
	state.Unread, state.Outdated, state.Restarted, c.AsGateway = true, true, true, GatewayRole(agenda.Awaited)+1
	records.PutState(&state, b)
	return err
}
