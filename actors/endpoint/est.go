package endpoint

import (
	"time"

	"dormouse/actors/internal/conn"
	"dormouse/actors/internal/effects"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/provision"
)

// ESTRequest is a request for which intake.IsEST holds, in a DTLS session that was made with a key pair.
type ESTRequest struct {
	Endpoint   ids.Endpoint
	Name       string
	Tenant     string                 // by the name that records have for it
	Mode       provision.SecurityMode // of the device at the LwM2M server
	Bootstrap  bool                   // it is the session with the bootstrap server
	Proof      []byte                 // of the session, which holds at this moment
	MaxMessage int                    // the longest answer that the session carries, in bytes; 0: any
	Message    *coap.Message
}

// ESTAnswer is the encoded answer to an ESTRequest. As an event it is sealed and sent, if the device
// still has a session with that server. It holds nothing secret, so that may be a newer session.
type ESTAnswer struct {
	Bootstrap bool // actors/client handles it then
	Message   []byte
}

func (ev *ESTAnswer) handle(e *Endpoint, _ time.Time, fx *Effects) {
	if !ev.Bootstrap {
		e.conn().SendAuthenticated(ev.Message, fx)
	}
}

func (*ESTAnswer) refuse(error) {}

// serveEST hands a request to Env.EST once the turn is committed. Of r, the caller sets Mode and Bootstrap.
func (e *Endpoint) serveEST(r ESTRequest, from conn.Peer, m *coap.Message, fx *Effects) {
	serve := e.shard.Env.EST
	if serve == nil || !e.known {
		return
	}
	r.Endpoint, r.Name, r.Tenant = e.id, e.reg().Name, e.reg().Tenant
	r.Proof, r.MaxMessage, r.Message = from.Proof, from.MaxMessage, m.Clone()
	effects.CallAfterCommit(serve, r, fx)
}
