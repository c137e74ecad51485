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
	AlarmCountsFragment = "c8y_ActiveAlarmsStatus"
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
	own := platform.Fragments{
		{Name: "c8y_IsDevice", Raw: json.RawMessage("{}")},
		{Name: "lwm2mEndpoint", Raw: raw(d.Record.Name)},
		{Name: "c8y_SupportedOperations", Raw: json.RawMessage(supported)},
		{Name: "c8y_Availability", Raw: raw(Availability{status, Stamp(d.Contact.LastContact)})},
		{Name: "c8y_RequiredAvailability", Raw: raw(RequiredAvailability{d.Record.RequiredMinutes()})},
		{Name: "c8y_Connection", Raw: json.RawMessage(`{"status":"` + connection + `"}`)},
		{Name: RegistrationFragment, Raw: d.Registration()},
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

// registrationView is the JSON value of RegistrationFragment, which describes a device's LwM2M
// registration.
type registrationView struct {
	Registered   bool              `json:"registered"`
	Suspended    bool              `json:"suspended,omitempty"`
	Location     string            `json:"location,omitempty"`
	Version      string            `json:"lwm2mVersion,omitempty"`
	Lifetime     int64             `json:"lifetime"`
	Binding      string            `json:"bindingMode"`
	QueueMode    bool              `json:"queueMode"`
	SMS          string            `json:"smsNumber,omitempty"`
	Profile      string            `json:"profileId,omitempty"`
	Registration string            `json:"registrationTime,omitempty"`
	Update       string            `json:"lastUpdate,omitempty"`
	NextContact  string            `json:"nextContactExpected,omitempty"`
	Expires      string            `json:"expires,omitempty"`
	Address      string            `json:"address,omitempty"`
	Security     string            `json:"securityMode,omitempty"` // empty for an end device behind a gateway
	Session      bool              `json:"dtlsSession,omitempty"`  // a DTLS session exists, so the device needs no handshake
	Disconnected string            `json:"disconnected,omitempty"` // a platform.Disconnection
	Root         string            `json:"rootPath,omitempty"`
	Formats      []uint16          `json:"contentFormats,omitempty"`
	Objects      []string          `json:"objects"`
	Observations []observationView `json:"observations,omitempty"`
	Additional   map[string]string `json:"additionalAttributes,omitempty"`

	// These times do not name the other device, which the reader may not be allowed to see.
	InServiceSince string `json:"inServiceSince,omitempty"`
	ReplacedAt     string `json:"replacedAt,omitempty"`
}

type observationView struct {
	Paths     []string `json:"paths"`
	Composite bool     `json:"composite,omitempty"`
	Since     string   `json:"since,omitempty"`
	Pending   bool     `json:"pending,omitempty"` // the device has not confirmed the observation, or may have lost it
	Quiet     bool     `json:"quiet,omitempty"`
}

// Registration returns the JSON value of the device's RegistrationFragment, which describes its LwM2M
// registration, objects and observations.
func (d *Device) Registration() json.RawMessage {
	reg := d.Record
	c := &d.Contact
	v := registrationView{
		Registered: reg.Registered, Lifetime: reg.Lifetime,
		Binding: reg.Binding, QueueMode: reg.Queue, SMS: reg.SMS, Profile: reg.Profile,
		Registration: Stamp(reg.Since), Update: Stamp(c.LastUpdate),
		Suspended: c.Suspended, Root: reg.Objects.Root, Objects: []string{},
		Security: string(c.SecurityMode()), Session: d.Session, Disconnected: string(Disconnection(c)),
		InServiceSince: Stamp(reg.Replacement().Previous.Time()), ReplacedAt: Stamp(reg.Replacement().Next.Time()),
	}
	if !reg.Version.IsZero() { // the version is zero if the device has never registered
		v.Version = reg.Version.String()
	}
	if c.Path.Peer.IsValid() {
		v.Address = c.Path.Peer.String()
	}
	if c.Gateway != 0 {
		v.Security = ""
	} else if reg.Registered {
		v.Location = "/rd/" + reg.Location(d.ID).String()
		v.NextContact = Stamp(endpoint.Expiry(c, 0))
		v.Expires = Stamp(d.Expires)
	}
	for _, format := range reg.Objects.Formats {
		v.Formats = append(v.Formats, uint16(format))
	}
	for _, o := range reg.Objects.Objects {
		text := o.Path.String()
		if !o.Version.IsZero() {
			text += ";ver=" + o.Version.String()
		}
		v.Objects = append(v.Objects, text)
	}
	for i, o := range reg.Observations {
		view := observationView{Composite: o.Composite, Since: Stamp(o.Since), Pending: o.Pending}
		if i < len(d.Quiet) && d.Quiet[i] {
			view.Pending = true
			view.Quiet = true
		}
		for _, p := range o.Paths {
			view.Paths = append(view.Paths, p.String())
		}
		v.Observations = append(v.Observations, view)
	}
	for _, p := range reg.Extra {
		if v.Additional == nil {
			v.Additional = map[string]string{}
		}
		v.Additional[p.Name] = p.Value
	}
	return raw(&v)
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
