package deviceview

import (
	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"encoding/json"
)

// FirstContact holds the server address and key identity that a device needs to connect, and its
// rejected attempts.
type FirstContact struct {
	Server     string // the address to which the device must connect first
	What       string // "LwM2M server" or "Bootstrap server"
	Identity   string // the PSK identity, or ""
	Proof      string // the credential that a device with a key pair must present, or ""
	Refusals   []fleetview.RejectionRow
	NearMisses []web.Phrase // unknown devices with almost the same name or identity

	Attempts []api.Refusal // the API entries from which Refusals was built
}

// LoadFirstContact determines how a device must connect. It also searches the rejected attempts for those of
// this device, and for those whose endpoint name or key identity is almost the same as this device's.
func LoadFirstContact(v *web.Visit, d *Device) (*FirstContact, error) {
	var raw json.RawMessage
	if err := v.Get(platform.RegistrationAddress(d.ID), nil, &raw); err != nil && !web.IsNotFound(err) {
		return nil, err
	}
	registration := provision.Device{}.Draft(raw) // a draft, because the API omits the keys
	if registration.Endpoint == "" {              // the device has no device configuration, but may have a key
		registration.Mode = provision.SecurityMode(d.Registration.SecurityMode)
	}
	f := newFirstContact(&registration, v.Site.Devices(web.HostOf(v.Host)))
	var refused api.Refusals
	if err := v.Get(platform.RefusalsPath, nil, &refused); err != nil && !web.IsNotFound(err) {
		return nil, err
	}
	for _, r := range refused.List {
		addNearMiss := func(what, sent, right string) {
			text := "A device with the unknown " + what + " “" + sent + "” tried to connect from " + r.Address + ", "
			f.NearMisses = append(f.NearMisses, web.Phrase{
				Before: text, At: v.Clock.Moment(r.Time), As: web.AsTime,
				After: ". This device is configured with “" + right + "”.",
			})
		}
		switch {
		case isLifted(&r, d):
		case r.Device == d.ID || r.Endpoint == d.Endpoint || r.Identity != "" && r.Identity == f.Identity:
			f.Refusals = append(f.Refusals, fleetview.NewRejectionRow(v, &r))
			f.Attempts = append(f.Attempts, r)
		case r.Device != "" || r.Time.Before(d.Availability.LastMessage):
			// The attempt came from another known device, or is older than this device's last message.
		case fleetview.IsNearMiss(r.Identity, f.Identity):
			addNearMiss("key identity", r.Identity, f.Identity)
		case fleetview.IsNearMiss(r.Endpoint, d.Endpoint):
			addNearMiss("endpoint name", r.Endpoint, d.Endpoint)
		}
	}
	return f, nil
}

// newFirstContact picks the address and identity that a device uses first: those of the bootstrap
// server if it bootstraps, and those of the LwM2M server otherwise.
func newFirstContact(registration *provision.Device, addresses web.Addresses) *FirstContact {
	bootstrap := registration.ServerURI != "" || len(registration.Servers) > 0 || registration.Mode == provision.EST
	mode := string(registration.Mode)
	identity := registration.PSKID
	f := &FirstContact{What: "LwM2M server", Server: addresses.CoAP}
	if bootstrap {
		f.What = "Bootstrap server"
		f.Server = addresses.Bootstrap
		if registration.BootstrapMode != "" {
			mode = string(registration.BootstrapMode)
			identity = registration.BootstrapPSKID
		} else if mode == "PSK_GENERATED" {
			mode = "NO_SEC"
		}
	}
	if mode != "PSK" && KeyPairProofs[mode] == "" {
		return f
	}
	f.Identity = identity
	f.Proof = KeyPairProofs[mode]
	f.Server = addresses.CoAPS
	if bootstrap {
		f.Server = addresses.BootstrapS
	}
	return f
}

// KeyPairProofs describes, for each security mode that uses a key pair, the credential with which a device
// authenticates in the DTLS handshake.
var KeyPairProofs = map[string]string{
	"X509": "a certificate whose CN is the endpoint name, issued by a CA that this tenant trusts",
	"EST":  "the factory certificate, which the device uses to obtain a new certificate by EST",
	"RPK":  "the private key that matches the device's raw public key",
}
