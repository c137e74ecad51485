package ui

import (
	"dormouse/codec/platform"
	"dormouse/node/backend"
)

// firstCall is what a device that was never seen must be told, and how it tried.
type firstCall struct {
	Server   string // the address that it calls first
	What     string // of the server: LwM2M server, bootstrap server
	Identity string // of its key, "" for none
	Knocks   []knock
	Near     []phrase // strangers with almost its name or identity

	refusals []backend.Refusal // those of Knocks
}

// said is a registration as an operator made it, as far as it matters here.
type said struct {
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

func (v *visit) firstCall(d *device) (*firstCall, error) {
	var told said
	if err := v.get(platform.RegistrationAddress(d.ID), nil, &told); err != nil && !missing(err) {
		return nil, err
	}
	if told.EndpointID == "" { // nobody registered it, but it may have a key
		told.ServerSecurity.SecurityMode = d.Registration.SecurityMode
	}
	f := firstCallOf(&told, v.site.Devices(hostOf(v.Host)))
	var refused backend.Refusals
	if err := v.get(platform.RefusalsPath, nil, &refused); err != nil && !missing(err) {
		return nil, err
	}
	for _, r := range refused.List {
		near := func(what, said, right string) {
			text := "The unknown " + what + " “" + said + "” came from " + r.Address + ", "
			f.Near = append(f.Near, phrase{text, v.clock.Moment(r.Time), asTime, ". This device's is “" + right + "”."})
		}
		switch {
		case r.Device == d.ID || r.Endpoint == d.Endpoint || r.Identity != "" && r.Identity == f.Identity:
			f.Knocks, f.refusals = append(f.Knocks, v.knock(&r)), append(f.refusals, r)
		case r.Device != "" || r.Time.Before(d.Availability.LastMessage.Time):
		case nearMiss(r.Identity, f.Identity):
			near("key identity", r.Identity, f.Identity)
		case nearMiss(r.Endpoint, d.Endpoint):
			near("endpoint name", r.Endpoint, d.Endpoint)
		}
	}
	return f, nil
}

// firstCallOf says where a device calls first: at the bootstrap server, where it has one.
func firstCallOf(told *said, at Addresses) *firstCall {
	bootstrap := told.LwM2MServerURI != "" || len(told.Servers) > 0
	mode, identity := told.ServerSecurity.SecurityMode, told.ServerSecurity.PskID
	f := &firstCall{What: "LwM2M server", Server: at.CoAP}
	if bootstrap {
		f.What, f.Server = "Bootstrap server", at.Bootstrap
		if of := told.BootstrapSecurity; of.SecurityMode != "" {
			mode, identity = of.SecurityMode, of.PskID
		} else if mode == "PSK_GENERATED" {
			mode = "NO_SEC"
		}
	}
	if mode != "PSK" {
		return f
	}
	f.Identity, f.Server = identity, at.CoAPS
	if bootstrap {
		f.Server = at.BootstrapS
	}
	return f
}
