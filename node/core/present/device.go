package present

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/util/timing"
)

const (
	// DeviceType is the default type of an LwM2M device's managed object. An API client can set a
	// different type.
	DeviceType = "c8y_lwm2m"
	// RegistrationFragment is the name of the managed object's fragment (JSON field) that describes the
	// device's LwM2M registration.
	RegistrationFragment = "c8y_LwM2MRegistration"
	// AlarmCountsFragment is the name of the fragment (JSON field) that holds the counts of a managed
	// object's uncleared alarms.
	AlarmCountsFragment = platform.AlarmCounts
)

// Device is a snapshot of the state of an LwM2M device, from which its managed object is built.
type Device struct {
	ID      ids.Endpoint
	Record  *endpoint.Registration
	Contact endpoint.Contact
	changelog.Presence
	// Quiet holds a flag for each of Record.Observations that is true if the device may have lost that
	// observation. It is nil if this is unknown.
	Quiet []bool
}

// Updated returns the last time that the device contacted the server or an API client changed its
// fragments. If neither has happened, it returns the device's creation time.
func (d *Device) Updated() time.Time {
	last := d.Record.Created
	for _, t := range []time.Time{d.Record.Settings.Changed, d.Contact.LastContact} {
		last = timing.Max(last, t)
	}
	return last
}

// ManagedObject returns the device's managed object for the inventory API. The caller must add the
// references to other objects and the alarm counts.
func (d *Device) ManagedObject() platform.ManagedObject {
	m := platform.ManagedObject{ID: d.ID.Object(), Type: DeviceType, Name: d.Record.Name, Created: d.Record.Created, Updated: d.Updated()}
	kept := storedFragments(d.Record.Settings.Fragments).WithoutDeviceKeys()
	for _, t := range []struct {
		name string
		to   *string
	}{{"type", &m.Type}, {"name", &m.Name}, {"owner", &m.Owner}} {
		if text, err := kept.Text(t.name); err == nil && text != "" {
			*t.to = text
		}
	}
	m.Fragments = d.ownFragments().Merge(kept.Without("type", "name", "owner"))
	return m
}

// Availability is the JSON value of a device's c8y_Availability fragment.
type Availability struct {
	Status      string `json:"status"`
	LastMessage string `json:"lastMessage"`
}

// RequiredAvailability is the JSON value of a device's c8y_RequiredAvailability fragment.
type RequiredAvailability struct {
	ResponseInterval int64 `json:"responseInterval"`
}

// These are the JSON values of the fragment c8y_SupportedOperations.
var (
	usualOperations        = string(raw(platform.SupportedOperations()))
	operationsWithSoftware = string(raw(append(platform.SupportedOperations(), platform.SoftwareOperations()...)))
	endDeviceOperations    = string(raw(slices.DeleteFunc(platform.SupportedOperations(), func(name string) bool { return name == platform.FirmwareFragment })))
)

// usualFragmentBytes is enough for the fragments that the server generates for most devices.
const usualFragmentBytes = 768

// ownFragments returns the fragments of the device's managed object that the server generates, as
// opposed to those that API clients store.
func (d *Device) ownFragments() platform.Fragments {
	status, connection := d.Status()
	supported := usualOperations
	if d.Contact.Gateway != 0 {
		supported = endDeviceOperations
	} else if d.Record.TakesSoftware() {
		supported = operationsWithSoftware
	}
	w := writer{buf: make([]byte, 0, usualFragmentBytes)}
	own := platform.Fragments{
		{Name: "c8y_IsDevice", Raw: w.value(func() { w.literal("{}") })},
		{Name: "lwm2mEndpoint", Raw: w.value(func() { w.text(d.Record.Name) })},
		{Name: "c8y_SupportedOperations", Raw: w.value(func() { w.literal(supported) })},
		{Name: "c8y_Availability", Raw: w.object(func() {
			w.member("status").text(status)
			w.member("lastMessage").time(d.Contact.LastContact)
		})},
		{Name: "c8y_RequiredAvailability", Raw: w.object(func() { w.member("responseInterval").integer(d.Record.RequiredMinutes()) })},
		{Name: "c8y_Connection", Raw: w.object(func() { w.member("status").text(connection) })},
		{Name: RegistrationFragment, Raw: d.writeRegistration(&w)},
	}
	if x := d.Record.EndDevice(); d.Contact.Gateway != 0 {
		if !d.Record.Registered {
			x.Prefix = ""
		}
		own = own.With(endpoint.EndDeviceFragment, raw(EndDevice{d.Contact.Gateway.Object().String(), x.DeviceID, x.Prefix}))
	}
	return own
}

// EndDevice is the JSON value of the fragment endpoint.EndDeviceFragment, which describes a device
// behind an LwM2M gateway.
type EndDevice struct {
	Gateway  string `json:"gateway"` // the ID of the gateway's managed object
	DeviceID string `json:"deviceId"`
	Prefix   string `json:"prefix,omitempty"` // empty if the device has left the gateway
}

// Status returns the status values of the device's c8y_Availability and c8y_Connection fragments. Both are
// derived from the state that the server has recorded for the device. If that state is lost, the device is
// not shown as online.
func (d *Device) Status() (availability, connection string) {
	availability = "UNAVAILABLE"
	connection = "DISCONNECTED"
	switch {
	case d.Record.RequiredMinutes() < 0:
		availability = "MAINTENANCE"
	case d.Record.Registered && !d.Silent:
		availability = "AVAILABLE"
	}
	if d.Record.Registered && d.Listens {
		connection = "CONNECTED"
	}
	return availability, connection
}

// SetAlarmCounts sets the fragment AlarmCountsFragment of a managed object, or omits it if all counts
// are 0. counts holds the numbers of critical, major, minor and warning alarms, in that order.
func SetAlarmCounts(m *platform.ManagedObject, counts [4]int) {
	if m.Has(AlarmCountsFragment) { // hide a fragment of this name that a client has stored
		m.Fragments = m.Fragments.Without(AlarmCountsFragment)
	}
	if counts != [4]int{} {
		m.Fragments = m.Fragments.With(AlarmCountsFragment, fmt.Appendf(nil, `{"critical":%d,"major":%d,"minor":%d,"warning":%d}`, counts[0], counts[1], counts[2], counts[3]))
	}
}

// Stamp formats a time as Cumulocity IoT does, in UTC with milliseconds. It returns "" for the zero
// time.
func Stamp(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return string(platform.AppendTime(make([]byte, 0, 32), t))
}

// raw returns the JSON encoding of v. It is only for values whose encoding cannot fail, and panics
// otherwise.
func raw(v any) json.RawMessage {
	b, err := json.Marshal(v)
	if err != nil {
		panic("present: " + err.Error())
	}
	return b
}
