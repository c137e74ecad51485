package gatewaywork

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/gateway"
)

// Recover creates a deleted end device again, as one that has left the gateway, and lets fill complete its records. The end
// device joins when the server has read /25. Recover does nothing if the end device exists, or if there is no room for it.
func (w Work) Recover(now time.Time, deviceID string, fx *agenda.Effects, fill func(device EndDevice, place uint16)) {
	id := w.host.EndDeviceID(deviceID)
	if w.loadedMembers()[id] != nil {
		return
	}
	if !w.isGateway() {
		w.becomeGateway()
	}
	place, obstacle := w.findPlace(id)
	if obstacle != "" {
		return
	}
	entry := gateway.Entry{ID: id, Place: place}
	w.directory().Set(entry, &fx.Batch)
	s := w.state()
	s.Unread = s.Unread || w.host.Facts().Registered && w.host.ListsGatewayObject()
	w.saveState()
	m := w.member(entry)
	w.Visit(now, m, fx, func() {
		m.device.Create(now, deviceID, fx)
		w.putRelation(now, id, fx)
		fill(m.device, place)
	})
}
