package gatewaywork

import (
	"fmt"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/gateway"
	"dormouse/codec/ids"
)

// applyDirectory takes all instances of /25. End devices leave and join the gateway, and the waiting values are stored
// for their owners. asked is when the server requested the instances, or zero if they came in a notification. via
// describes the last message that has brought instances.
func (w Work) applyDirectory(
	now time.Time, instances []gateway.Instance, asked time.Time, via agenda.Delivery, fx *agenda.Effects,
) {
	directory := w.directory()
	s := w.state()
	change := gateway.Change{Before: directory.Owners(), Asked: asked}
	usable, rejected := gateway.Sort(instances, func(x gateway.Instance) bool {
		return change.Before[x.Prefix].ID == w.host.EndDeviceID(x.DeviceID)
	})
	places := w.removeUnlisted(now, usable, fx)
	rejected = append(rejected, w.addListed(now, usable, places, fx)...)
	directory.SetRefused(rejected, &fx.Batch)

	change.After = directory.Owners()
	for prefix, entry := range change.Before {
		if change.After[prefix].ID != entry.ID {
			w.host.DropUpload()
		}
	}
	w.assignWaiting(now, &change, via, fx)

	s.Unread = len(w.memory().waiting) > 0
	s.Outdated = false
	s.Restarted = false
	s.Refusals = 0
	s.NotBefore = time.Time{}
	s.Ends = nil
	w.saveState()
	w.clearAlarm(now, alarmUnreadable, fx)
	w.reportRejected(now, rejected, fx)
}

// removeUnlisted lets the end devices leave that the gateway no longer lists. It returns the places of all end devices
// in the directory, including those that have left.
func (w Work) removeUnlisted(now time.Time, listed []gateway.Instance, fx *agenda.Effects) map[ids.Endpoint]uint16 {
	places := map[ids.Endpoint]uint16{}
	stays := map[ids.Endpoint]bool{}
	for _, x := range listed {
		stays[w.host.EndDeviceID(x.DeviceID)] = true
	}
	for _, entry := range w.directory().Entries() {
		places[entry.ID] = entry.Place
		if entry.Prefix != "" && !stays[entry.ID] {
			m := w.member(entry)
			w.Visit(now, m, fx, func() { w.leave(now, m, "the gateway no longer lists the end device", fx) })
		}
	}
	return places
}

// addListed enters the listed end devices in the directory, and returns the new ones for which there is no room.
func (w Work) addListed(
	now time.Time, listed []gateway.Instance, places map[ids.Endpoint]uint16, fx *agenda.Effects,
) (rejected []gateway.Refusal) {
	for _, x := range listed {
		id := w.host.EndDeviceID(x.DeviceID)
		place, known := places[id]
		if !known {
			var obstacle string
			place, obstacle = w.findPlace(id)
			if obstacle != "" {
				rejected = append(rejected, gateway.Refusal{Instance: x, Why: obstacle})
				continue
			}
		}
		entry := gateway.Entry{ID: id, Place: place, Instance: x.Number, Prefix: x.Prefix}
		w.directory().Set(entry, &fx.Batch)
		m := w.member(entry)
		w.Visit(now, m, fx, func() { w.join(now, m, &x, place, fx) })
	}
	return rejected
}

// findPlace returns the place for a new end device, or explains why it gets none.
func (w Work) findPlace(id ids.Endpoint) (place uint16, obstacle string) {
	place, ok := w.directory().FreePlace()
	if !ok {
		const text = "the gateway has reached the limit of %d end devices, including those that it no longer lists"
		return 0, fmt.Sprintf(text, gateway.MaxEndDevices)
	}
	obstacle, err := w.host.CheckNewDevice(id)
	w.mustRead(err)
	return place, obstacle
}

// join makes an end device's registration agree with its instance of /25. The end device registers again if its prefix
// has changed, or if the gateway has registered since the last Read of /25. join must be called during a visit.
func (w Work) join(now time.Time, m *Member, x *gateway.Instance, place uint16, fx *agenda.Effects) {
	if !m.device.Status().Known {
		m.device.Create(now, x.DeviceID, fx)
		w.putRelation(now, m.id, fx)
	}
	before := m.device.Membership()
	joins := !before.Registered || before.Prefix != x.Prefix
	if !joins && !w.state().Restarted {
		m.device.Update(now, x.Objects, fx)
		return
	}
	if joins && before.Registered {
		m.device.Deregister(now, "the gateway assigned the end device a different prefix", fx)
	}
	m.device.Register(now, x, place, joins, fx)
}

// leave takes an end device's prefix away and ends its registration. The end device keeps its place. leave must be
// called during a visit.
func (w Work) leave(now time.Time, m *Member, why string, fx *agenda.Effects) {
	w.directory().Set(gateway.Entry{ID: m.id, Place: m.place}, &fx.Batch)
	m.device.Deregister(now, why, fx)
}
