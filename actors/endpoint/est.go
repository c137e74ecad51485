package endpoint

import (
	"time"

	"dormouse/actors/internal/conn"
	"dormouse/actors/internal/effects"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/provision"
)

// ESTRequest is an Enrollment over Secure Transport request (see intake.IsEST) that arrived in a DTLS session which
// was authenticated with a key pair.
type ESTRequest struct {
	Endpoint   ids.Endpoint
	Name       string
	Tenant     string                 // the tenant's name as it appears in stored records
	Mode       provision.SecurityMode // the device's security mode at the LwM2M server
	Bootstrap  bool                   // the request arrived in the session with the bootstrap server
	Proof      []byte                 // the session's proof of identity, which is currently valid
	MaxMessage int                    // the maximum size of a response in the session, in bytes; 0 for no limit
	Message    *coap.Message
}

// ESTAnswer is the encoded response to an ESTRequest. When it is handled as an event, the response is encrypted and
// sent, provided that the device still has a session with that server. This may be a newer session than that of the
// request, because the response contains no secrets.
type ESTAnswer struct {
	Bootstrap bool // if true, actors/client handles the event
	Message   []byte
}

func (ev *ESTAnswer) handle(e *Endpoint, _ time.Time, fx *Effects) {
	if !ev.Bootstrap {
		e.conn().SendAuthenticated(ev.Message, fx)
	}
}

func (*ESTAnswer) refuse(error) {}

// serveEST passes a request to Env.EST after the current turn has been committed. The caller sets r.Mode and
// r.Bootstrap, and serveEST fills in the other fields.
func (e *Endpoint) serveEST(r ESTRequest, from conn.Peer, m *coap.Message, fx *Effects) {
	serve := e.shard.Env.EST
	if serve == nil || !e.known {
		return
	}
	r.Endpoint, r.Name, r.Tenant = e.id, e.reg().Name, e.reg().Tenant
	r.Proof = from.Proof
	r.MaxMessage = from.MaxMessage
	r.Message = m.Clone()
	effects.CallAfterCommit(serve, r, fx)
}
