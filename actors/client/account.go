package client

import (
	"bytes"
	"fmt"
	"strings"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/bootstrap"
	"dormouse/actors/conn"
	"dormouse/actors/endpoint"
	"dormouse/actors/intake"
	"dormouse/codec/coap"
	"dormouse/codec/trace"
	"dormouse/codec/wire"
)

// account is the client's part at the bootstrap server: the session that gives it its
// servers, and the DTLS session around that.
type account struct {
	*Client
	r       record
	session *bootstrap.Session // nil: nothing was asked, as far as is known
	secure  conn.Session       // zero: not read yet, or none
	at      wire.ReturnPath    // see path
	wake    time.Time
	now     time.Time // of the event that the session is handling
	own     bootstrap.Effects
	save    bool
	refused refusals

	mayGoElsewhere bool // as in the configuration that the session has read last

	delivered time.Time // keyring.PlainUsage.Delivered, as it was when the session read that configuration
}

// resumeAfter is how long a bootstrap that a node left behind waits for the next one: a
// durable timer wakes it that often. Devices wait for 247 s.
const resumeAfter = 5 * time.Second

func loadAccount(c *Client) *account {
	a := &account{Client: c}
	raw, found, err := c.shard.Env.State.Get(c.shard.ID, wire.ClassBootstrap, wire.EndpointKey(c.id), nil)
	if err == nil && found {
		a.r, err = parseRecord(raw)
	}
	if err == nil && len(a.r.Session) > 0 {
		a.session, err = bootstrap.Load(c.sessionEnv(), c.id, a.r.Session)
	}
	if err != nil {
		agenda.Abort(fmt.Errorf("endpoint %016x: cannot read the stored bootstrap record: %w", uint64(c.id), err))
	}
	return a
}

func (a *account) owns(token []byte) bool { return a.session != nil && a.session.Owns(token) }
func (a *account) busy() bool             { return a.session != nil && a.session.Busy() }

// datagram opens what is sealed, and hands on the messages in it.
func (a *account) datagram(now time.Time, d *endpoint.Datagram, fx *endpoint.Effects) {
	if d.Sealed {
		a.records(now, d, fx)
	} else {
		a.message(now, &bootstrap.Datagram{Path: d.Path, Message: d.Message}, fx)
	}
	a.keep(now, fx)
}

// tick looks at every deadline, and takes up a session that was loaded.
func (a *account) tick(now time.Time, fx *endpoint.Effects) {
	if a.r.Timer != 0 && a.r.Timer <= now.UnixMilli() {
		a.r.Timer, a.save = 0, true
	}
	a.noteRegistration(now, fx)
	if a.session != nil {
		a.hand(now, bootstrap.Tick{}, fx)
	}
	if a.r.State != nil && !a.busy() && !now.Before(a.r.Heard.Add(bootstrap.Lifetime)) {
		a.closeSecure(fx)
	}
	a.keep(now, fx)
}

// noteRegistration tells a running session when the device has last registered.
func (a *account) noteRegistration(now time.Time, fx *endpoint.Effects) {
	if !a.busy() {
		return
	}
	if at := a.endpoint.RegisteredAt(); !at.IsZero() {
		a.hand(now, bootstrap.Registered{At: at}, fx)
		a.keep(now, fx)
	}
}

// message begins a session with a request, and gives it all that comes.
func (a *account) message(now time.Time, d *bootstrap.Datagram, fx *endpoint.Effects) {
	if a.endpoint.Recorded(now) {
		if raw, err := d.Message.Append(nil); err == nil {
			a.endpoint.RecordBootstrap(now, &d.Path, trace.Message{Device: true, Raw: raw}, fx)
		}
	}
	if d.Message.Code.IsRequest() && a.endpoint.Suspended() {
		a.forbid(now, d, fx)
		return
	}
	if a.serveEST(d, fx) {
		return
	}
	if a.session == nil {
		target, _ := intake.SortBootstrap(&d.Message)
		if target != intake.Bootstrap && target != intake.Pack {
			a.stray(now, d, fx)
			return
		}
		a.session = bootstrap.New(a.sessionEnv(), a.id, a.nameOf(&d.Message))
	}
	a.hand(now, d, fx)
}

// forbid refuses a device that is suspended. Nothing is kept of it.
func (a *account) forbid(now time.Time, d *bootstrap.Datagram, fx *endpoint.Effects) {
	fx.Notices = append(fx.Notices, endpoint.Notice{Kind: endpoint.SuspendedRefused, Endpoint: a.id, Detail: d.Path.Peer.String(), Refused: a.turned(d, "")})
	var reply coap.Message
	intake.Answer(&d.Message, coap.Forbidden, &reply)
	a.send(now, bootstrap.Send{Path: d.Path, Payload: encoded(&reply), Sealed: d.Sealed}, fx)
}

// turned describes who was refused with a request.
func (a *account) turned(d *bootstrap.Datagram, why string) *endpoint.Refused {
	r := a.endpoint.Turned(d.Path, &d.Message, why)
	r.Identity = d.Identity
	if d.Sealed {
		r.Proof = string(a.secure.Peer().Proof)
	}
	return r
}

// stray rejects an answer to what nobody asked.
func (a *account) stray(now time.Time, d *bootstrap.Datagram, fx *endpoint.Effects) {
	fx.Notices = append(fx.Notices, endpoint.Notice{Kind: endpoint.StrayMessage, Endpoint: a.id, Detail: d.Path.Peer.String()})
	var reply coap.Message
	target, fault := intake.SortBootstrap(&d.Message)
	if target == intake.Response {
		fault = intake.StrangeToken
	}
	if target != intake.Empty && intake.Refuse(&d.Message, fault, &reply) {
		a.send(now, bootstrap.Send{Path: d.Path, Payload: encoded(&reply), Sealed: d.Sealed}, fx)
	}
}

func encoded(m *coap.Message) []byte {
	b, err := m.Append(nil)
	if err != nil {
		panic("client: " + err.Error()) // our own message: its token is one that was parsed
	}
	return b
}

// hand lets the session handle an event, and does what it wants.
func (a *account) hand(now time.Time, ev bootstrap.Event, fx *endpoint.Effects) {
	a.own.Reset()
	a.now = now
	a.session.MaxMessage = a.live().Peer().MaxMessage
	a.session.Handle(now, ev, &a.own)
	a.followKeys(now, fx)
	a.at = a.session.Path()
	a.wake = a.own.Wake
	if a.own.Record != nil {
		a.r.Session, a.save = a.own.Record, true
	}
	for _, s := range a.own.Sends {
		a.send(now, s, fx)
	}
	for _, n := range a.own.Notices {
		at := len(fx.Notices)
		a.notice(now, n, fx)
		if d, ok := ev.(*bootstrap.Datagram); ok && n.Kind == bootstrap.Failure && a.own.Result == nil {
			_, why, _ := strings.Cut(n.Detail, " ") // behind the code
			fx.Notices[at].Refused = a.turned(d, why)
			if why == bootstrap.WhyClosed {
				a.endpoint.NoteClosedBootstrap(fx)
			}
		}
	}
}

func (a *account) send(now time.Time, s bootstrap.Send, fx *endpoint.Effects) {
	plain := s.Payload
	if s.Sealed {
		live := a.live()
		if !live.Exists() {
			return // the device makes another one, and begins anew
		}
		var recordLength int
		plain, recordLength = live.Send(s.Path, plain, fx)
		if recordLength == 0 {
			return
		}
	} else {
		fx.Sends = append(fx.Sends, endpoint.Send{Path: s.Path, Payload: s.Payload})
	}
	if a.endpoint.Recorded(now) {
		a.endpoint.RecordBootstrap(now, &s.Path, trace.Message{Raw: bytes.Clone(plain)}, fx)
	}
}

// keep writes what has changed: signpost, timer, record.
func (a *account) keep(now time.Time, fx *endpoint.Effects) {
	state, hasChanged := a.secure.AppendChangedState(nil)
	if hasChanged {
		a.r.State, a.save = state, true
	}
	a.signpost(fx)
	a.arm(now, fx)
	if a.save {
		fx.Batch.Put(wire.ClassBootstrap, wire.EndpointKey(a.id), a.r.append(nil))
	}
	a.save = false
}

// path is the newest way to the device, as far as is known.
func (a *account) path() *wire.ReturnPath {
	if a.at.IsZero() && a.session != nil {
		a.at = a.session.Path()
	}
	return &a.at
}

// signpost lets what names no endpoint find it: records of the DTLS session, and the
// empty messages of a device that is asked over plain CoAP.
func (a *account) signpost(fx *endpoint.Effects) {
	var want wire.Sign
	switch {
	case a.r.State != nil:
		want = a.r.Sign // set by establish
	case a.busy() && !a.path().Secure():
		want = wire.AddressSign(a.path().Peer)
	}
	if want != a.r.Sign {
		a.point(want, fx)
	}
}

func (a *account) point(to wire.Sign, fx *endpoint.Effects) {
	if old := a.r.Sign; old != (wire.Sign{}) && old != to && !a.endpoint.Knows(old) {
		fx.Signposts = append(fx.Signposts, endpoint.Signpost{Sign: old, Clear: true})
	}
	if to != (wire.Sign{}) {
		fx.Signposts = append(fx.Signposts, endpoint.Signpost{Sign: to})
	}
	a.r.Sign, a.save = to, true
}

// arm makes sure that a durable timer fires while there is something to look after.
func (a *account) arm(now time.Time, fx *endpoint.Effects) {
	var at time.Time
	switch {
	case a.busy():
		at = now.Add(resumeAfter)
	case a.r.State != nil:
		at = a.r.Heard.Add(bootstrap.Lifetime)
	}
	if at.IsZero() || a.r.Timer != 0 && a.r.Timer <= at.UnixMilli() {
		return // an early one is no harm
	}
	a.r.Timer, a.save = max(at.UnixMilli(), now.UnixMilli()+1000), true
	fx.Batch.Put(wire.ClassTimer, wire.TimerKey(time.UnixMilli(a.r.Timer), a.id), nil)
}

// forget is for a device that is removed. What is stored goes with its endpoint, later:
// it must not be read again.
func (a *account) forget(fx *endpoint.Effects) {
	a.point(wire.Sign{}, fx)
	a.bootstrap = &account{Client: a.Client}
}
