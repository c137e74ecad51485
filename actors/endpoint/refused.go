package endpoint

import (
	"strings"

	"dormouse/actors/internal/effects"
	"dormouse/codec/coap"
	"dormouse/codec/wire"
)

// Refused is a device that was not let in, for those who look after it.
type Refused = effects.Refused

// Why a device is refused, in the words that it is answered.
const (
	WhyUnknown       = "unknown endpoint"
	WhyNoCredentials = "no credentials"
	WhyForeign       = "the endpoint belongs to another identity"
	WhyForeignPlace  = "the registration belongs to another identity"
	WhyNoName        = "a Register needs ep"
	WhyQuota         = "the tenant may have no more devices"
	WhyNoSpace       = "no space for a new registration"
)

// Turned describes who was refused with a message, for whoever does it in the endpoint's
// name.
func (e *Endpoint) Turned(path wire.ReturnPath, m *coap.Message, why string) *Refused {
	r := &Refused{Path: path, Name: e.name(), Why: why, Asked: Named(m)}
	if e.known && !e.reg().Released {
		r.Name, r.Tenant, r.Known = e.reg().Name, e.reg().Tenant, true
	} else if c, found, err := e.credentials(); err == nil && found {
		r.Name, r.Tenant, r.Known = c.Endpoint, c.Tenant, true
	}
	if r.Name == "" {
		r.Name = r.Asked
	}
	return r
}

// Named is the name that a request gives, "" for none.
func Named(m *coap.Message) string {
	for i := range m.Options {
		if o := &m.Options[i]; o.ID == coap.OptUriQuery {
			if name, ok := strings.CutPrefix(string(o.Value), "ep="); ok {
				return name
			}
		}
	}
	return ""
}

// turned adds who was refused to the notice that was just made of it.
func (e *Endpoint) turned(d *Datagram, why string, fx *Effects) {
	r := e.Turned(d.Path, &d.Message, why)
	if d.received.Authenticated {
		peer := e.conn().Peer()
		r.Identity, r.Proof = peer.Identity, string(peer.Proof)
	}
	fx.Notices[len(fx.Notices)-1].Refused = r
}
