package fleet

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/checkin"
	handshakes "dormouse/internal/domain/traffic"
	"dormouse/node/api"
	"dormouse/node/core/present"
	"dormouse/node/service/searchindex"
	"dormouse/node/service/traffic"
)

// describeConnection returns how a device connects, or nil if the device has never connected or is behind a gateway.
func (v view) describeConnection(r *records) (*platform.Connection, error) {
	contact := &r.Contact
	c := &platform.Connection{Transport: present.Transport(contact), Disconnected: present.Disconnection(contact)}
	if c.Transport == "" {
		return nil, nil
	}
	c.RoundTripMillis = contact.RoundTrip.Time().Milliseconds()
	month := v.env.TrafficMonth(time.Now())
	c.Traffic = &platform.RecentTraffic{
		ThisMonth: traffic.Describe(contact.Traffic.In(month), month),
		LastMonth: traffic.Describe(contact.Traffic.In(month-1), month-1),
	}
	if !contact.Secured {
		return c, nil
	}
	record, _, err := v.get(v.env.Shards.Of(r.ID), wire.ClassHandshakes, wire.EndpointKey(r.ID))
	if err != nil {
		return nil, err
	}
	history, _ := handshakes.ParseHandshakeHistory(record) // a missing or malformed record gives an empty history
	if !history.HasHandshakes() {
		return c, nil
	}
	counts := history.Count(handshakes.Activity{Beats: contact.Beats, LastContact: contact.LastContact})
	c.Handshakes = &platform.Handshakes{
		Full: counts.Full, Resumed: counts.Resumed, WakeUps: counts.WakeUps, MostlyFull: counts.IsMostlyFull(),
	}
	if c.Transport == platform.TransportDTLS {
		c.ConnectionID = new(history.HasConnectionID())
	}
	return c, nil
}

// disconnectionTexts explain why an operation waits for a device that has no connection or address.
var disconnectionTexts = map[platform.Disconnection]string{
	platform.ConnectionClosed: "The device's TCP connection has closed.",
	platform.AddressTaken:     "Another device has taken the device's address.",
	platform.AddressDropped:   "The device's address was discarded when a backup was restored.",
}

// maxNamedForHandshakes limits how many of the devices with frequent full handshakes the overview names.
const maxNamedForHandshakes = 20

// addFullHandshakes adds a device to the overview if it makes a full handshake on most of its wake-ups. Lost and
// suspended devices are left out, because they no longer wake up or cannot connect.
func (s *overviewPart) addFullHandshakes(e *searchindex.Entry) {
	percent := e.FullHandshakePercent()
	if percent == 0 || e.State() == checkin.Lost || e.State() == checkin.Suspended {
		return
	}
	list := &s.FullHandshakes
	list.Count++
	device := api.FullHandshakeDevice{Name: e.Name(), Percent: percent}
	if len(list.Devices) == maxNamedForHandshakes && compareByHandshakes(device, list.Devices[len(list.Devices)-1]) > 0 {
		return
	}
	device.ID = e.ID().String()
	device.Name = strings.Clone(device.Name) // the name must not keep the table in memory
	mergeFullHandshakes(list, api.FullHandshakes{Devices: []api.FullHandshakeDevice{device}})
}

// mergeFullHandshakes adds other to list, and keeps the names of the devices with the highest percentages.
func mergeFullHandshakes(list *api.FullHandshakes, other api.FullHandshakes) {
	list.Count += other.Count
	list.Devices = append(list.Devices, other.Devices...)
	slices.SortFunc(list.Devices, compareByHandshakes)
	list.Devices = list.Devices[:min(len(list.Devices), maxNamedForHandshakes)]
}

func compareByHandshakes(a, b api.FullHandshakeDevice) int {
	return cmp.Or(cmp.Compare(b.Percent, a.Percent), cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID))
}
