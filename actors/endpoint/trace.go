package endpoint

import (
	"cmp"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/trace"
	"dormouse/codec/wire"
)

// Tracer records the messages between devices and the server for troubleshooting. Its methods may be called
// concurrently, and must not block.
type Tracer interface {
	// Fresh reserves a slot for recording a new device, and reports whether one was available.
	Fresh(now time.Time) bool
	// Add records a message and takes ownership of it. era is Shard.Era.
	Add(of ids.Endpoint, era uint32, m *trace.Message, registry *model.Registry)
	// Of returns the newest exchanges of a device, like trace.Book.Of.
	Of(of ids.Endpoint, era uint32, before uint64, most int) (since time.Time, found []trace.Exchange, more bool)
	// Forget deletes the recorded messages of a device. It is called when the device leaves its tenant.
	Forget(of ids.Endpoint)
}

// TraceFor is how long the server records a device's messages for troubleshooting once recording has started.
const TraceFor = 24 * time.Hour

// traceFirst is a special value of Contact.Traced for a device that has not connected yet. Recording starts with the
// device's first message and lasts for a day.
const traceFirst = 1

// Trace is the event that turns the recording of a device's messages on for a day, or turns it off. If First is set,
// recording starts with the device's first message, unless too many new devices are being recorded then.
type Trace struct {
	On, First bool
	Reply     func(until time.Time, err error)
}

func (ev *Trace) refuse(err error) { ev.Reply(time.Time{}, err) }

func (ev *Trace) handle(e *Endpoint, now time.Time, fx *Effects) {
	var err error
	var until time.Time
	switch {
	case !e.known:
		err = ErrNotFound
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

// TracedUntil returns when the recording of the device's messages ends, or the zero time if they are not being
// recorded. waits is true if recording will start with the device's first message.
func (c *Contact) TracedUntil(now time.Time) (until time.Time, waits bool) {
	if c.Traced == traceFirst {
		return until, true
	}
	if c.Traced > now.UnixMilli() {
		until = time.UnixMilli(c.Traced)
	}
	return until, false
}

// traceFromFirst arranges for the messages of a newly accepted device to be recorded, starting with its first message.
// It does nothing if the device has been in contact before.
func traceFromFirst(e *Endpoint) {
	if e.at.LastContact.IsZero() && e.shard.Env.Tracer != nil {
		e.at.Traced = traceFirst
	}
}

// updateTracing is called for a message from the device. It starts a recording that was waiting for the first
// message, or ends one that has expired.
func (e *Endpoint) updateTracing(now time.Time) {
	switch r := e.shard.Env.Tracer; {
	case e.at.Traced == traceFirst && r != nil && r.Fresh(now):
		e.at.Traced = now.Add(TraceFor).UnixMilli()
	case e.at.Traced <= now.UnixMilli():
		e.at.Traced = 0
	}
}

// traceReceived adds a received datagram to the device's message log. It returns false and does nothing if recording is
// off.
func (e *Endpoint) traceReceived(d *Datagram, fx *Effects) bool {
	if e.at.Traced == 0 {
		return false
	}
	var about []lwm2m.Path
	if d.Message.Code.IsResponse() {
		about = e.pathsOfToken(d.Message.Token)
	}
	e.note(&d.Path, trace.Message{Device: true, Raw: append([]byte(nil), d.received.Raw...), About: about}, fx)
	return true
}

// traceSent adds an outgoing message to the device's message log if recording is on. The response to a recorded request
// is logged even if recording has just ended.
func (e *Endpoint) traceSent(path *wire.ReturnPath, raw []byte, fx *Effects) {
	if e.at.Traced == 0 && (len(fx.Traced) == 0 || coap.Code(raw[1]).IsRequest()) {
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

// traceSessionEvent records an event of the device's DTLS session if recording is on.
func (e *Endpoint) traceSessionEvent(what string, fx *Effects) {
	if e.at.Traced != 0 {
		e.note(&e.at.Path, trace.Message{Event: what}, fx)
	}
}

// Recorded reports whether the device's messages are being recorded, or will be from its first message on.
func (e *Endpoint) Recorded(now time.Time) bool {
	until, waits := e.at.TracedUntil(now)
	return waits || !until.IsZero()
}

// RecordBootstrap adds a message to or from the bootstrap server to the device's message log. The caller must have
// checked that recording is on. The log takes ownership of m.Raw.
func (e *Endpoint) RecordBootstrap(now time.Time, path *wire.ReturnPath, m trace.Message, fx *Effects) {
	m.Bootstrap = true
	e.note(path, m, fx)
	e.tellTracer(now, fx)
}

func (e *Endpoint) note(path *wire.ReturnPath, m trace.Message, fx *Effects) {
	m.Peer = path.Peer
	m.Local = path.Local
	m.Secure = path.Secure()
	m.TCP = path.IsStream()
	if e.known && !m.Bootstrap {
		m.Root = e.reg().Objects.Root
	}
	fx.Traced = append(fx.Traced, m)
}

// pathsOfToken returns the paths of the request or observation that a token belongs to, or nil if they are unknown.
func (e *Endpoint) pathsOfToken(token []byte) []lwm2m.Path {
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

// tellTracer arranges for the messages in fx.Traced to be added to the device's message log after the commit. If the
// commit fails, only the received messages are logged, because the outgoing ones are never sent.
func (e *Endpoint) tellTracer(now time.Time, fx *Effects) {
	said := fx.Traced
	env := e.shard.Env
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
			said[i].At = now
			if err == nil || said[i].Device {
				env.Tracer.Add(id, era, &said[i], registry)
			}
		}
	})
}

// forgetMessages deletes the message log of a device that leaves its tenant, so that the next tenant cannot read it.
func (e *Endpoint) forgetMessages(fx *Effects) {
	log, id := e.shard.Env.Tracer, e.id
	if log != nil {
		// Delete the log at once, and again after the commit to remove the messages that were still being committed.
		log.Forget(id)
		fx.Replies = append(fx.Replies, func(error) { log.Forget(id) })
	}
}
