package endpoint

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/conn"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/internal/domain/provision"
)

// ESTRequest is a device's certificate enrollment request (EST, Enrollment over Secure Transport). It comes from a DTLS
// session in which the device authenticated with a key pair.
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

// ESTAnswer is the event that sends the encoded response to a certificate enrollment request. It is dropped if the
// device no longer has a DTLS session. The response contains no secrets, so it may use a newer session than the request
// did.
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

// serveEST forwards a certificate enrollment request to the handler Env.EST after the current event has been committed.
// The caller sets r.Mode and r.Bootstrap, and serveEST fills in the other fields.
func (e *Endpoint) serveEST(r ESTRequest, from conn.Peer, m *coap.Message, fx *Effects) {
	serve := e.shard.Env.EST
	if serve == nil || !e.known {
		return
	}
	r.Endpoint, r.Name, r.Tenant = e.id, e.reg().Name, e.reg().Tenant
	r.Proof = from.Proof
	r.MaxMessage = from.MaxMessage
	r.Message = m.Clone()
	agenda.CallAfterCommit(serve, r, fx)
}
