package client

import (
	"fmt"
	"time"

	"dormouse/actors/bootstrap"
	"dormouse/actors/conn"
	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/actors/session"
	"dormouse/codec/coap"
	"dormouse/codec/trace"
	"dormouse/codec/wire"
)

// A bootstrap has a DTLS session of its own: with another key than the LwM2M server's,
// and for some seconds. It hangs on the device's address, without a Connection ID, so
// that nobody who copies a datagram can lead what is sent to another address.

// owner binds the sealed secret to its record.
func (a *account) owner() conn.Owner { return conn.Owner{Class: wire.ClassBootstrap, Endpoint: a.id} }

func (a *account) keys() conn.Keys {
	return conn.Keys{Sealer: a.shard.Env.Seal, Audit: a.shard.Env.Audit}
}

// establish puts a session in the place of the one before it: see endpoint.Establish.
func (a *account) establish(now time.Time, ev *endpoint.Establish, fx *endpoint.Effects) {
	err := a.mayBegin(ev)
	if err == nil {
		a.secure, a.r.Secret, a.r.State = conn.BeginSession(ev.Session, a.keys(), a.owner())
		a.r.Heard, a.r.Serial, a.save = now, ev.Serial, true
		a.at = ev.Path
		a.endpoint.ChangeKeyRing(func(r *keyring.Ring) { r.UseBootstrapKey(ev.Serial) }, fx)
		a.point(wire.SecureSign(ev.Path.Peer), fx)
		fx.Notices = append(fx.Notices, endpoint.Notice{Kind: endpoint.SessionBegun, Endpoint: a.id, Detail: a.secure.CipherSuite()})
		if a.endpoint.Recorded(now) {
			event := "handshake with the bootstrap server, " + a.secure.Credential()
			a.endpoint.RecordBootstrap(now, &ev.Path, trace.Message{Event: event}, fx)
		}
		a.keep(now, fx)
	}
	fx.Replies = append(fx.Replies, func(failed error) {
		if failed != nil {
			err = failed
		}
		ev.Reply(err)
	})
}

// mayBegin looks at the registration again: it may have changed during the handshake.
func (a *account) mayBegin(ev *endpoint.Establish) error {
	p, found, err := a.provision()
	switch {
	case err != nil:
		return err
	case !found || !a.acceptsKey(&p, ev.Serial) || p.Device.BootstrapIdentity() != ev.Session.Identity ||
		p.Device.BootstrapSecurity().UsesKeyPair() != (len(ev.Session.Proof) > 0):
		return fmt.Errorf("%w: the device configuration was changed during the handshake", endpoint.ErrCredentials)
	case a.shard.Env.Full() && a.r.State == nil:
		return endpoint.ErrFull
	}
	return nil
}

// live is the DTLS session, zero for none. One that cannot be read is none: the device
// makes another.
func (a *account) live() conn.Session {
	if !a.secure.Exists() && a.r.State != nil {
		a.secure, _ = conn.RestoreSession(a.r.Secret, a.r.State, a.keys(), a.owner(), nil)
	}
	return a.secure
}

// records opens a datagram of the session.
func (a *account) records(now time.Time, d *endpoint.Datagram, fx *endpoint.Effects) {
	s := a.live()
	if !s.Exists() || wire.SecureSign(d.Path.Peer) != a.r.Sign {
		a.refuseRecord(conn.ErrNoSession.Error(), fx)
		return
	}
	contents, err := s.Decrypt(d.Buffer)
	if err != nil {
		a.refuseRecord(err.Error(), fx)
	}
	for i := range contents {
		if a.r.State == nil {
			return // one of them has ended it
		}
		a.r.Heard, a.at = now, d.Path
		if a.proofHolds(now, fx) {
			a.content(now, d, &contents[i], fx)
		}
	}
	if s.HasEnded() && a.r.State != nil {
		a.closeSecure(fx)
	}
}

func (a *account) refuseRecord(why string, fx *endpoint.Effects) {
	fx.Notices = append(fx.Notices, endpoint.Notice{Kind: endpoint.RecordRefused, Endpoint: a.id, Detail: why})
}

func (a *account) content(now time.Time, d *endpoint.Datagram, c *session.Content, fx *endpoint.Effects) {
	message, isMessage := conn.Unwrap(c, d.Path, fx)
	if !isMessage || coap.Parse(message, &d.Message) != nil {
		return
	}
	if d.Message.Code.IsRequest() && !a.current() {
		a.closeSecure(fx) // the device makes a session with the key of today
		return
	}
	a.message(now, &bootstrap.Datagram{Path: d.Path, Message: d.Message, Sealed: true, Identity: a.secure.Peer().Identity}, fx)
}

// current reports that the session was made with the registration that there is.
func (a *account) current() bool {
	p, found, err := a.provision()
	return err != nil || found && a.acceptsKey(&p, a.r.Serial)
}

// closeSecure ends the DTLS session, and tells the device where it does not know.
func (a *account) closeSecure(fx *endpoint.Effects) {
	if s := a.live(); s.Exists() && !a.path().IsZero() {
		s.Close(a.at, fx)
	}
	a.secure, a.r.State, a.r.Secret, a.r.Heard, a.r.Serial = conn.Session{}, nil, nil, time.Time{}, 0
	a.point(wire.Sign{}, fx)
	fx.Notices = append(fx.Notices, endpoint.Notice{Kind: endpoint.SessionEnded, Endpoint: a.id, Detail: "bootstrap"})
}

// reseal seals the secret again. One that does not open is of no use to anybody.
func (a *account) reseal(now time.Time, fx *endpoint.Effects) {
	switch {
	case a.r.State == nil || a.shard.Env.Seal.Current(a.r.Secret):
		return
	case !a.live().Exists():
		a.closeSecure(fx)
	default:
		a.r.Secret, a.save = a.secure.SealSecret(a.keys(), a.owner()), true
	}
	a.keep(now, fx)
}

// Sealed is endpoint.Sealed, and also knows the records of the bootstrap.
func Sealed(class wire.Class, value []byte) (parts [][]byte, err error) {
	if class != wire.ClassBootstrap {
		return endpoint.Sealed(class, value)
	}
	r, err := parseRecord(value)
	if r.Secret != nil {
		parts = [][]byte{r.Secret}
	}
	return parts, err
}
