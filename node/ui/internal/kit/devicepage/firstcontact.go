package ui

import (
	"dormouse/codec/platform"
	"dormouse/node/backend"
)

// firstContact holds the server address and key identity that a device needs to connect, and its
// refused attempts.
type firstContact struct {
	Server     string // the address that the device must call first
	What       string // "LwM2M server" or "Bootstrap server"
	Identity   string // the PSK identity, or ""
	Proof      string // what a device with a key pair shows, or ""
	Refusals   []refusalRow
	NearMisses []phrase // unknown devices with almost the same name or identity

	refusals []backend.Refusal // the entries behind Refusals
}

// registrationSecurity is the part of a device's registration that decides how it connects.
type registrationSecurity struct {
	EndpointID     string `json:"endpointId"`
	ServerSecurity struct {
		SecurityMode string
		PskID        string `json:"lwm2mPskId"`
	}
	BootstrapSecurity struct {
		SecurityMode string `json:"bootstrapSecurityMode"`
		PskID        string `json:"bootstrapPskId"`
	}
	LwM2MServerURI string `json:"lwm2mServerUri"`
	Servers        []struct{ URI string }
}

// loadFirstContact finds out how a device must connect. It also searches the refused attempts for
// those of the device, and for those with almost its name or identity.
func (v *visit) loadFirstContact(d *device) (*firstContact, error) {
	var registration registrationSecurity
	if err := v.get(platform.RegistrationAddress(d.ID), nil, &registration); err != nil && !isNotFound(err) {
		return nil, err
	}
	if registration.EndpointID == "" { // the device has no registration, but may have a key
		registration.ServerSecurity.SecurityMode = d.Registration.SecurityMode
	}
	f := newFirstContact(&registration, v.site.Devices(hostOf(v.Host)))
	var refused backend.Refusals
	if err := v.get(platform.RefusalsPath, nil, &refused); err != nil && !isNotFound(err) {
		return nil, err
	}
	for _, r := range refused.List {
		addNearMiss := func(what, sent, right string) {
			text := "A device with the unknown " + what + " “" + sent + "” tried to connect from " + r.Address + ", "
			f.NearMisses = append(f.NearMisses, phrase{text, v.clock.Moment(r.Time), asTime, ". This device is configured with “" + right + "”."})
		}
		switch {
		case r.Device == d.ID || r.Endpoint == d.Endpoint || r.Identity != "" && r.Identity == f.Identity:
			f.Refusals, f.refusals = append(f.Refusals, v.newRefusalRow(&r)), append(f.refusals, r)
		case r.Device != "" || r.Time.Before(d.Availability.LastMessage.Time): // another known device, or an old attempt
		case nearMiss(r.Identity, f.Identity):
			addNearMiss("key identity", r.Identity, f.Identity)
		case nearMiss(r.Endpoint, d.Endpoint):
			addNearMiss("endpoint name", r.Endpoint, d.Endpoint)
		}
	}
	return f, nil
}

// newFirstContact picks the address and identity that a device uses first: those of the bootstrap
// server if it bootstraps, and those of the LwM2M server otherwise.
func newFirstContact(registration *registrationSecurity, addresses Addresses) *firstContact {
	bootstrap := registration.LwM2MServerURI != "" || len(registration.Servers) > 0 || registration.ServerSecurity.SecurityMode == "EST"
	mode, identity := registration.ServerSecurity.SecurityMode, registration.ServerSecurity.PskID
	f := &firstContact{What: "LwM2M server", Server: addresses.CoAP}
	if bootstrap {
		f.What, f.Server = "Bootstrap server", addresses.Bootstrap
		if security := registration.BootstrapSecurity; security.SecurityMode != "" {
			mode, identity = security.SecurityMode, security.PskID
		} else if mode == "PSK_GENERATED" {
			mode = "NO_SEC"
		}
	}
	if mode != "PSK" && keyPairProofs[mode] == "" {
		return f
	}
	f.Identity, f.Proof, f.Server = identity, keyPairProofs[mode], addresses.CoAPS
	if bootstrap {
		f.Server = addresses.BootstrapS
	}
	return f
}
