package present

import (
	"encoding/json"

	"dormouse/actors/endpoint"
)

// Registration returns the JSON value of the device's RegistrationFragment, which describes its LwM2M
// registration, objects and observations.
func (d *Device) Registration() json.RawMessage {
	return d.writeRegistration(&writer{buf: make([]byte, 0, usualFragmentBytes)})
}

func (d *Device) writeRegistration(w *writer) json.RawMessage {
	return w.object(func() {
		d.writeParameters(w)
		d.writeContact(w)
		d.writeObjects(w)
		d.writeObservations(w)
		d.writeAdditionalAttributes(w)
		// These times do not name the other device, which the reader may not be allowed to see.
		w.optionalTime("inServiceSince", d.Record.Replacement().Previous.Time())
		w.optionalTime("replacedAt", d.Record.Replacement().Next.Time())
	})
}

// isRegisteredItself is false for an end device, for which its gateway registers.
func (d *Device) isRegisteredItself() bool { return d.Record.Registered && d.Contact.Gateway == 0 }

func (d *Device) writeParameters(w *writer) {
	reg := d.Record
	w.member("registered").boolean(reg.Registered)
	w.flag("suspended", d.Contact.Suspended)
	if d.isRegisteredItself() {
		w.member("location").text("/rd/" + reg.Location(d.ID).String())
	}
	if !reg.Version.IsZero() { // the version is zero if the device has never registered
		w.member("lwm2mVersion").text(reg.Version.String())
	}
	w.member("lifetime").integer(reg.Lifetime)
	w.member("bindingMode").text(reg.Binding)
	w.member("queueMode").boolean(reg.Queue)
	w.optionalText("smsNumber", reg.SMS)
	w.optionalText("profileId", reg.Profile)
	w.optionalTime("registrationTime", reg.Since)
}

func (d *Device) writeContact(w *writer) {
	c := &d.Contact
	w.optionalTime("lastUpdate", c.LastUpdate)
	if d.isRegisteredItself() {
		w.optionalTime("nextContactExpected", endpoint.Expiry(c, 0))
		w.optionalTime("expires", d.Expires)
	}
	if c.Path.Peer.IsValid() {
		w.member("address").text(c.Path.Peer.String())
	}
	if c.Gateway == 0 {
		w.optionalText("securityMode", string(c.SecurityMode()))
	}
	w.flag("dtlsSession", d.Session) // the device needs no handshake
	w.optionalText("disconnected", string(Disconnection(c)))
}

func (d *Device) writeObjects(w *writer) {
	list := &d.Record.Objects
	w.optionalText("rootPath", list.Root)
	if len(list.Formats) > 0 {
		w.member("contentFormats").array(len(list.Formats), func(i int) { w.integer(int64(list.Formats[i])) })
	}
	w.member("objects").array(len(list.Objects), func(i int) {
		o := &list.Objects[i]
		w.literal(`"`)
		w.buf = o.Path.AppendTo(w.buf)
		if !o.Version.IsZero() {
			w.literal(";ver=" + o.Version.String())
		}
		w.literal(`"`)
	})
}

func (d *Device) writeObservations(w *writer) {
	all := d.Record.Observations
	if len(all) == 0 {
		return
	}
	w.member("observations").array(len(all), func(i int) {
		o := &all[i]
		isQuiet := i < len(d.Quiet) && d.Quiet[i]
		w.object(func() {
			w.member("paths").array(len(o.Paths), func(k int) { w.text(o.Paths[k].String()) })
			w.flag("composite", o.Composite)
			w.optionalTime("since", o.Since)
			w.flag("pending", o.Pending || isQuiet) // the device has not confirmed the observation, or may have lost it
			w.flag("quiet", isQuiet)
		})
	})
}

func (d *Device) writeAdditionalAttributes(w *writer) {
	if len(d.Record.Extra) == 0 {
		return
	}
	attributes := map[string]string{}
	for _, p := range d.Record.Extra {
		attributes[p.Name] = p.Value
	}
	w.member("additionalAttributes").literal(string(raw(attributes)))
}
