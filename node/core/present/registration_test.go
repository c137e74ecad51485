package present

import (
	"encoding/json"
	"math/rand/v2"
	"net/netip"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/observe"
	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/query"
	"dormouse/internal/testkit/seedtest"
)

func TestGeneratedFragmentsEqualThoseOfEncodingJSON(t *testing.T) {
	random := seedtest.Rand(t)
	for range 2000 {
		d := randomDevice(random)
		status, connection := d.Status()
		got := d.ManagedObject().Fragments
		for name, want := range map[string]json.RawMessage{
			"lwm2mEndpoint":            raw(d.Record.Name),
			"c8y_Availability":         raw(Availability{status, Stamp(d.Contact.LastContact)}),
			"c8y_RequiredAvailability": raw(RequiredAvailability{d.Record.RequiredMinutes()}),
			"c8y_Connection":           raw(map[string]string{"status": connection}),
			RegistrationFragment:       marshalRegistration(d),
		} {
			if string(got.Get(name)) != string(want) {
				t.Fatalf("%s is\n%s, want\n%s", name, got.Get(name), want)
			}
		}
	}
}

func randomDevice(random *rand.Rand) *Device {
	flip := func() bool { return random.IntN(2) == 0 }
	texts := []string{"", "", "", "U", "a b~", `"`, `\`, "<", ">", "&", "\n", "\x7f", "größe", "\u2028", "\xff"}
	text := func() string { return texts[random.IntN(len(texts))] }
	moment := func() time.Time {
		if flip() {
			return time.Time{}
		}
		return time.UnixMilli(random.Int64N(1 << 42))
	}
	version := func() lwm2m.Version { return []lwm2m.Version{{}, {Major: 1}, {Major: 1, Minor: 2}}[random.IntN(3)] }

	reg := &endpoint.Registration{Name: text(), Registered: flip(), Queue: flip(), Version: version(), Since: moment(),
		Lifetime: random.Int64N(3) * 600, Binding: text(), SMS: text(), Profile: text()}
	reg.Objects.Root = text()
	d := &Device{ID: ids.Endpoint(random.Uint64()), Record: reg}
	d.Contact = endpoint.Contact{LastContact: moment(), LastUpdate: moment(), Lifetime: reg.Lifetime, Registered: reg.Registered,
		Suspended: flip(), Secured: flip(), Displaced: flip(), Gateway: ids.Endpoint(random.IntN(2))}
	d.Silent, d.Listens, d.Session, d.Expires = flip(), flip(), flip(), moment()
	if flip() {
		d.Contact.Path.Peer = netip.MustParseAddrPort("[2001:db8::1]:5683")
	}
	for i := range uint16(random.IntN(3)) {
		path := lwm2m.NewPath(3303, i)
		reg.Objects.Formats = append(reg.Objects.Formats, lwm2m.Format(110+i))
		reg.Objects.Objects = append(reg.Objects.Objects, link.Object{Path: path, Version: version()})
		reg.Extra = append(reg.Extra, query.Pair{Name: text(), Value: text()})
		paths := []lwm2m.Path{path, lwm2m.NewPath(3)}[:1+random.IntN(2)]
		reg.Observations = append(reg.Observations, observe.Observation{Paths: paths, Composite: flip(), Since: moment(), Pending: flip()})
		if flip() {
			d.Quiet = append(d.Quiet, flip())
		}
	}
	return d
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

// marshalRegistration is the reference for Device.Registration. It uses encoding/json.
func marshalRegistration(d *Device) json.RawMessage {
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
