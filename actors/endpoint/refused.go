package endpoint

import (
	"strings"

	"dormouse/actors/agenda"
	"dormouse/codec/coap"
	"dormouse/codec/wire"
)

// Refused describes a device that the server has rejected, so that operators can investigate.
type Refused = agenda.Refused

// These are the reasons for rejecting a device, worded as in the response that the device receives.
const (
	WhyUnknown       = "unknown endpoint"
	WhyNoCredentials = "no credentials"
	WhyForeign       = "the endpoint belongs to another identity"
	WhyForeignPlace  = "the registration belongs to another identity"
	WhyNoName        = "a Register needs ep"
	WhyQuota         = "the tenant may have no more devices"
	WhyNoSpace       = "no space for a new registration"

	// WhyNoRegistration is routine, because it only makes the device register again.
	WhyNoRegistration = "no such registration"
)

// Turned returns a troubleshooting record for the rejected message m. The record holds the sender's address and the
// reason, and also the device's name and tenant if they are known.
func (e *Endpoint) Turned(path wire.ReturnPath, m *coap.Message, why string) *Refused {
	r := &Refused{Path: path, Name: e.name(), Why: why, Asked: Named(m), IsAboutSender: IsAboutSender(m)}
	if e.known && !e.reg().Released {
		r.Name, r.Tenant, r.Known = e.reg().Name, e.reg().Tenant, true
	} else if c, found, err := e.credentials(); err == nil && found {
		r.Name = c.Endpoint
		r.Tenant = c.Tenant
		r.Known = true
	}
	if r.Name == "" {
		r.Name = r.Asked
	}
	return r
}

// Named returns the endpoint name in the ep parameter of a request, or "" if there is none.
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

// IsAboutSender reports whether m is meant as a Register, an Update, a De-register or a request for a bootstrap. The
// request need not be valid.
func IsAboutSender(m *coap.Message) bool {
	first, _, _ := m.Segments()
	switch string(first) {
	case "rd", "bs":
		return m.Code == coap.POST || m.Code == coap.DELETE
	case "bspack":
		return m.Code == coap.GET
	}
	return false
}

// describeRefusal adds the identity of a rejected datagram's sender, and the reason for the rejection, to the last
// entry of fx.Notices. The caller must have just added that entry.
func (e *Endpoint) describeRefusal(d *Datagram, why string, fx *Effects) {
	r := e.Turned(d.Path, &d.Message, why)
	if d.received.Authenticated {
		peer := e.conn().Peer()
		r.Identity = peer.Identity
		r.Proof = string(peer.Proof)
	}
	fx.Notices[len(fx.Notices)-1].Refused = r
}
