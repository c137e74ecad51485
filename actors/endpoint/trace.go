package endpoint

import (
	"cmp"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/trace"
	"dormouse/codec/wire"
)

// Tracer keeps what devices and the server say to each other, for people who look for a
// fault. Its methods may be called concurrently, and must not block. With a method
// Forget(ids.Endpoint) it is told when a device leaves its tenant.
type Tracer interface {
	// Fresh takes a place for a device that is recorded because it is new, if there is one.
	Fresh(now time.Time) bool
	// Add takes a message; era is that of Shard. It is the recorder's from then on.
	Add(of ids.Endpoint, era uint32, m *trace.Message, registry *model.Registry)
	// Of are the newest exchanges of a device, as trace.Book.Of has them.
	Of(of ids.Endpoint, era uint32, before uint64, most int) (since time.Time, found []trace.Exchange, more bool)
}

// TraceFor is how long messages are recorded: of a new device, and where somebody wants it.
const TraceFor = 24 * time.Hour

// traceFirst stands for the time until which a device is recorded that has not come yet: a
// day from its first message on.
const traceFirst = 1

// Trace has the messages of the device recorded for a day from now on, or with First, if
// there is room, from its first message on; or not any more.
type Trace struct {
	On, First bool
	Reply     func(until time.Time, err error)
}

func (ev *Trace) refuse(err error) { ev.Reply(time.Time{}, err) }

func (ev *Trace) handle(e *Endpoint, now time.Time, fx *Effects) {
	err := format.Require(e.shard.Env.level(), format.Second, "record messages")
	var until time.Time
	switch {
	case !e.known:
		err = ErrNotFound
	case err != nil:
	case !ev.On:
		e.at.Traced = 0
	case ev.First && e.at.LastContact.IsZero():
		e.at.Traced = traceFirst
	case !ev.First:
		until = now.Add(TraceFor).Truncate(time.Millisecond)
		e.at.Traced = until.UnixMilli()
	}
	e.saveContact = e.saveContact || err == nil
	fx.Replies = append(fx.Replies, func(failed error) { ev.Reply(until, cmp.Or(err, failed)) })
}

// TracedUntil is until when the messages of the device are recorded, zero for not at all.
// waits says that this begins with its first one.
func (c *Contact) TracedUntil(now time.Time) (until time.Time, waits bool) {
	if c.Traced == traceFirst {
		return until, true
	}
	if c.Traced > now.UnixMilli() {
		until = time.UnixMilli(c.Traced)
	}
	return until, false
}

// tracing finds out with a message of the device whether it still is recorded.
func (e *Endpoint) tracing(now time.Time) {
	switch r := e.shard.Env.Tracer; {
	case e.at.Traced == traceFirst && r != nil && r.Fresh(now):
		e.at.Traced = now.Add(TraceFor).UnixMilli()
	case e.at.Traced <= now.UnixMilli():
		e.at.Traced = 0
	}
}

// hears takes note of a message of the device, if it is recorded.
func (e *Endpoint) hears(d *Datagram, fx *Effects) bool {
	if e.at.Traced == 0 {
		return false
	}
	var about []lwm2m.Path
	if d.Message.Code.IsResponse() {
		about = e.about(d.Message.Token)
	}
	e.note(&d.Path, trace.Message{Device: true, Raw: append([]byte(nil), d.received.Raw...), About: about}, fx)
	return true
}

// says takes note of a message to the device, if it is recorded.
func (e *Endpoint) says(path *wire.ReturnPath, raw []byte, fx *Effects) {
	if e.at.Traced == 0 {
		return
	}
	m := trace.Message{Raw: append([]byte(nil), raw...)}
	if e.task != nil && coap.Code(raw[1]).IsRequest() {
		if op := e.task.operation(); op != nil {
			m.Operation = op.ID
		}
	}
	e.note(path, m, fx)
}

// happens takes note of what became of the device's DTLS session.
func (e *Endpoint) happens(what string, fx *Effects) {
	if e.at.Traced != 0 {
		e.note(&e.at.Path, trace.Message{Event: what}, fx)
	}
}

// Recorded reports that the messages of the device are recorded.
func (e *Endpoint) Recorded(now time.Time) bool {
	until, waits := e.at.TracedUntil(now)
	return waits || !until.IsZero()
}

// RecordBootstrap adds a message to or from the bootstrap server to the log of a device that
// is Recorded. m.Raw belongs to the log from then on.
func (e *Endpoint) RecordBootstrap(now time.Time, path *wire.ReturnPath, m trace.Message, fx *Effects) {
	m.Bootstrap = true
	e.note(path, m, fx)
	e.tellTracer(now, fx)
}

func (e *Endpoint) note(path *wire.ReturnPath, m trace.Message, fx *Effects) {
	m.Peer, m.Local, m.Secure = path.Peer, path.Local, path.Secure()
	if e.known && !m.Bootstrap {
		m.Root = e.reg().Objects.Root
	}
	fx.Traced = append(fx.Traced, m)
}

// about are the paths of the request or observation that a token is for; nil: nobody knows.
func (e *Endpoint) about(token []byte) []lwm2m.Path {
	if e.task != nil && e.client.Owns(token) {
		if r := &e.task.out().request; r.Method != coap.FETCH {
			return trace.Path(r.Path)
		}
		return nil
	}
	if e.known {
		if i := e.reg().Observations.ByToken(token); i >= 0 {
			return e.reg().Observations[i].Paths
		}
	}
	return nil
}

// tellTracer hands over what was said with this event, when it is committed: before that
// nothing has left. What the device said it said in any case.
func (e *Endpoint) tellTracer(now time.Time, fx *Effects) {
	said, env := fx.Traced, e.shard.Env
	fx.Traced = nil
	if env.Tracer == nil {
		return
	}
	tenant := ""
	if e.known {
		tenant = e.reg().Tenant
	}
	id, era, registry := e.id, e.shard.Era, env.ModelOf(tenant)
	fx.Replies = append(fx.Replies, func(err error) {
		for i := range said {
			if said[i].At = now; err == nil || said[i].Device {
				env.Tracer.Add(id, era, &said[i], registry)
			}
		}
	})
}

// forgetMessages ends the log of a device that leaves its tenant. It does so at once, so that
// the next tenant never reads it, and again behind the messages whose commit is under way.
func (e *Endpoint) forgetMessages(fx *Effects) {
	log, forgets := e.shard.Env.Tracer.(interface{ Forget(ids.Endpoint) })
	if id := e.id; forgets {
		log.Forget(id)
		fx.Replies = append(fx.Replies, func(error) { log.Forget(id) })
	}
}
