package gatewaywork

import (
	"encoding/binary"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/gateway"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
)

// This file passes on to the end devices what happens to their gateway as a whole.

// Heard is called for a message of the gateway, before its time becomes the last contact. If the gateway has been silent
// for too long, each end device gets its whole interval again before it counts as missing.
func (w Work) Heard(now time.Time) {
	if !w.isGateway() {
		return
	}
	f := w.host.Facts()
	if f.Missing || f.UsualSilence > 0 && now.Sub(f.LastContact) > f.UsualSilence {
		w.state().Back = now
		w.saveState()
	}
}

// ReachabilityChanged marks the end devices as asleep if the gateway is suspended, disconnected or not registered, and
// otherwise as awake.
func (w Work) ReachabilityChanged(now time.Time, fx *agenda.Effects) {
	w.VisitAll(now, fx, func(m *Member) {
		facts := w.host.Facts()
		unreachable := facts.Suspended || facts.Disconnected || !w.host.Registration().Registered
		if status := m.device.Status(); status.Registered && status.Asleep != unreachable {
			m.device.SetAsleep(unreachable)
		}
	})
}

// HasEndDevices reports whether the gateway has any end device, including those that have left it.
func (w Work) HasEndDevices() bool { return w.isGateway() && len(w.directory().Entries()) > 0 }

// HasEndDevicesOutside reports whether any end device belongs to a tenant other than the given one.
func (w Work) HasEndDevicesOutside(tenant string) bool {
	if !w.isGateway() {
		return false
	}
	for _, entry := range w.directory().Entries() {
		if w.member(entry).device.Tenant() != tenant {
			return true
		}
	}
	return false
}

// Moved makes the end devices child devices of the gateway again, because a move to another tenant deletes all relations.
func (w Work) Moved(now time.Time, fx *agenda.Effects) {
	w.VisitAll(now, fx, func(m *Member) { w.putRelation(now, m.id, fx) })
}

// Released releases the end devices together with the gateway's name. The tenant keeps them, as it keeps the gateway.
func (w Work) Released(now time.Time, fx *agenda.Effects) {
	w.VisitAll(now, fx, func(m *Member) {
		w.leave(now, m, "the endpoint name of the gateway was released", fx)
		m.device.Release(now, fx)
	})
}

// Delete deletes the records that the device has as a gateway, and any remaining end devices. End devices remain only if
// another tenant takes the name of a released gateway. The result is fx.Failed.
func (w Work) Delete(now time.Time, fx *agenda.Effects) error {
	w.VisitAll(now, fx, func(m *Member) { m.device.Delete(now, fx) })
	if w.isGateway() {
		w.host.Records().Drop(&fx.Batch)
	}
	return fx.Failed
}

// Restore outdates the directory of a gateway that is restored from a backup, because the gateway may have reported
// changes since. It returns the value of Role.Due that the caller must store in the contact record.
func Restore(records gateway.Records, b *wire.Batch) (agenda.Due, error) {
	s, err := records.State()
	s.Doubt()
	s.Unread = true
	s.Outdated = true
	s.Restarted = true
	records.PutState(&s, b)
	return agenda.Awaited, err
}

// putRelation makes an end device a child device of the gateway. docs/formats/relations.md describes the records.
func (w Work) putRelation(now time.Time, child ids.Endpoint, fx *agenda.Effects) {
	stamp := binary.BigEndian.AppendUint64(nil, uint64(now.UnixMilli())<<16|uint64(uint16(w.host.Random())))
	for _, key := range w.relationKeys(child) {
		fx.Batch.Put(wire.ClassRelation, key, stamp)
	}
}

func (w Work) deleteRelation(child ids.Endpoint, fx *agenda.Effects) {
	for _, key := range w.relationKeys(child) {
		fx.Batch.Delete(wire.ClassRelation, key)
	}
}

// relationKeys returns the keys of both ends of the relation between the gateway and an end device.
func (w Work) relationKeys(child ids.Endpoint) [2][]byte {
	parent := w.host.Records().Gateway
	return [2][]byte{
		child.Append(append(wire.EndpointKey(parent), byte(platform.ChildDevices))),
		parent.Append(append(wire.EndpointKey(child), byte(platform.DeviceParents))),
	}
}

// CorrectClock moves the gateway's last return to now if a clock that was ahead has dated it, at from or later.
func (w Work) CorrectClock(now, from time.Time) {
	if w.isGateway() && w.state().Back.UnixMilli() >= from.UnixMilli() {
		w.state().Back = now
		w.saveState()
	}
}
