package client

import (
	"time"

	"dormouse/actors/bootstrap"
	"dormouse/actors/endpoint"
	"dormouse/actors/intake"
)

// serveEST passes an EST (certificate enrolment) request to the endpoint if it arrived in a DTLS
// session that was authenticated with a key pair. It reports whether the datagram was such a request. A
// device may enrol before, during or after its bootstrap.
func (a *account) serveEST(d *bootstrap.Datagram, fx *endpoint.Effects) bool {
	if !d.Sealed || len(a.secure.Peer().Proof) == 0 || !intake.IsEST(&d.Message) {
		return false
	}
	if p, found, err := a.provision(); err == nil && found {
		a.endpoint.ServeEST(endpoint.ESTRequest{Mode: p.Device.Mode, Bootstrap: true}, a.secure.Established(), &d.Message, fx)
	}
	return true
}

func (a *account) sendEST(now time.Time, answer *endpoint.ESTAnswer, fx *endpoint.Effects) {
	if a.live().Exists() && !a.path().IsZero() {
		a.send(now, bootstrap.Send{Path: a.at, Payload: answer.Message, Sealed: true}, fx)
		a.keep(now, fx)
	}
}
