package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/changelog"
	"dormouse/actors/conn"
	"dormouse/actors/observe"
	"dormouse/actors/observe/observework"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/ids"
	"dormouse/internal/domain/traffic"
)

// fetch is a notification of which only the first block is here, or, where first is
// nil, one whose rest is not to be had: the whole is read then.
type fetch struct {
	observation int
	first       *coap.Message
	digest      observe.BlockDigest // of the first block, also where first is nil
}

// response handles what is no request: answers to ours, notifications, and
// strays. Plain CoAP trusts only the registered address; of a sealed datagram
// the path is the session's already.
func (e *Endpoint) response(now time.Time, d *Datagram, fx *Effects) {
	switch {
	case !e.known || !d.Path.SamePeer(e.at.Path):
		fx.AddNotice(StrayMessage, e.name(), "the message did not come from the device's registered address")
	case !relayResponse(e, now, d, fx):
		e.takeResponse(now, d, fx)
	}
}

func (e *Endpoint) takeResponse(now time.Time, d *Datagram, fx *Effects) {
	m, c := &d.Message, e.connOwner()
	e.firmware().SawResponse(now, m, fx)
	resumed := e.resume(now, m)
	if c.client != nil { // it claims only what belongs to its request
		out, mine := c.conn().MatchResponse(now, c.client, m)
		if mine {
			if !conn.IsRelaysResponse(d.Path, m) {
				e.responded(now)
			}
			if resumed {
				e.executing(now, e.task.operation(), fx)
			}
			c.exchanged(now, out, d.Path, d.delivery(), fx)
			return
		}
	}
	if resumed {
		e.abandon(now, e.task.operation())
	}
	ours := c.proves(d)
	if ours || e.conn().AnswersPing(m, d.received) {
		e.contacted(now) // whatever becomes of the message
	} else if e.conn().AcknowledgesLastMessage(m) {
		e.wakeBy(now, d) // a late ACK or Reset
	}
	if !m.Code.IsResponse() || e.late(now, d, fx) || takeLateJobResponse(e, now, d, fx) {
		return
	}
	if i := e.reg().Observations.ByToken(m.Token); i >= 0 && e.at.Registered && m.Type != coap.Acknowledgement {
		e.notification(now, d, i, fx)
		return
	}
	e.stray(d, ours, fx)
	_, observed := m.Observe()
	if ours && observed && m.Type != coap.Acknowledgement && e.observer().PredatesRestart() {
		// After the restore of a backup, the notification's observation may have replaced one that the server knows.
		noteHint(e, now, observe.OutageHint, e.shard.resumed, fx)
	}
}

// proves reports that the message is the device's, by its session or by a token of ours:
// nobody else knows one.
func (e *Endpoint) proves(d *Datagram) bool {
	token, err := ids.ParseToken(d.Message.Token)
	return d.received.Authenticated || err == nil && token.Handle() == e.id.Handle()
}

// stray ends what nobody waits for. A notification is reset, for that ends an observation
// which we do not have (RFC 7641 section 3.6). An answer to a request that is over is
// acknowledged as it was, or would have been: the device repeats it because our ACK was
// lost.
func (e *Endpoint) stray(d *Datagram, ours bool, fx *Effects) {
	m := &d.Message
	_, observed := m.Observe()
	switch {
	case m.Type == coap.Acknowledgement:
		return
	case ours && !observed && m.BadOption == 0:
		e.acknowledge(d, fx)
	default:
		e.transmit(d.Path, exchange.Rst(m), fx)
	}
	fx.AddNotice(StrayMessage, e.name(), "the message's token does not match any observation")
}

// notification takes one message of an observation (RFC 7641 section 3.4; OMA
// Core 6.4.2): old ones change nothing that is current, an error ends the
// observation, an undecodable one is an alarm and no end.
func (e *Endpoint) notification(now time.Time, d *Datagram, i int, fx *Effects) {
	m := &d.Message
	_, observed := m.Observe()
	switch order := e.observer().OrderOf(now, i, m); {
	case !m.Code.IsSuccess() || !observed:
		e.lastNotification(now, d, i, fx)
		return
	case m.BadOption != 0:
		e.transmit(d.Path, exchange.Rst(m), fx)
		return
	case order == observework.Repeated, order == observework.Overtaken && d.Path.IsStream():
		// The node of a TCP connection forwards a message only when the previous one is acknowledged, so an older
		// notification is a delayed copy.
		e.shard.meter.count(traffic.Retransmissions)
		e.acknowledge(d, fx)
		fx.AddNotice(NotificationOld, e.name(), "")
		return
	case order == observework.Overtaken:
		e.overtaken(now, d, i, fx)
		return
	case !e.takesNotification(i, m):
		e.connOwner().conn().PostponeNotification(d.Path, m, fx)
		return
	}
	e.acknowledge(d, fx)
	needsPlan, hint, lostBefore := e.observer().NoteNewest(now, i, m)
	if hint != observe.NoHint {
		noteHint(e, now, hint, lostBefore, fx)
	}
	if needsPlan {
		defer e.replan(now, fx)
	}
	if b, ok, err := m.Block(coap.OptBlock2); err == nil && ok && b.More {
		e.rests().begin(i, m)
		e.gateway().NotificationMissed(now, e.reg().Observations[i].Paths)
		return
	}
	e.notified(now, i, m, true, d.delivery(), fx)
}

// lastNotification handles the message with which the device ends observation i. It may still carry values.
func (e *Endpoint) lastNotification(now time.Time, d *Datagram, i int, fx *Effects) {
	m, o := &d.Message, e.reg().Observations[i]
	hasValues := m.Code.IsSuccess() && len(m.Payload) > 0 && m.BadOption == 0 && !o.Pending // if Pending, m is a repetition
	if hasValues && !e.takesNotification(i, m) {
		e.connOwner().conn().PostponeNotification(d.Path, m, fx)
		return
	}
	e.acknowledge(d, fx)
	if block, _, _ := m.Block(coap.OptBlock2); hasValues && block.More {
		e.reportLostPayload(now, o.Paths, fx)
	} else if hasValues {
		e.notified(now, i, m, true, d.delivery(), fx)
	}
	fx.AddNotice(ObservationEnded, e.name(), m.Code.String())
	e.refusedValue(o.Paths, m.Code, fx)
	if i = e.reg().Observations.ByToken(m.Token); i >= 0 { // the values may have changed the plan
		e.observer().EndedByDevice(now, i, m, fx)
	}
}

func (e *Endpoint) acknowledge(d *Datagram, fx *Effects) {
	if d.Message.Type == coap.Confirmable {
		e.transmit(d.Path, exchange.Ack(&d.Message), fx)
	}
}

// notified keeps the values of a whole notification, or of the answer that begins an observation.
func (e *Endpoint) notified(now time.Time, i int, m *coap.Message, unprompted bool, via agenda.Delivery, fx *Effects) {
	o := &e.reg().Observations[i]
	from := originOf(o)
	from.unprompted, from.via = unprompted, via
	if !unprompted {
		from.source = changelog.ObserveResponse
	}
	if e.storeNotification(now, o, m, from, fx) {
		fx.AddNotice(Notified, e.name(), "")
	} else {
		e.gateway().NotificationMissed(now, from.paths)
	}
}

// overtaken takes a notification that is older than the last one. Its values enter the history.
// Of one that comes in blocks the rest is not to be had any more.
func (e *Endpoint) overtaken(now time.Time, d *Datagram, i int, fx *Effects) {
	m, o := &d.Message, &e.reg().Observations[i]
	if block, _, _ := m.Block(coap.OptBlock2); !block.More {
		if !e.takesNotification(i, m) {
			return
		}
		from := originOf(o)
		from.overtaken, from.via = true, d.delivery()
		e.observer().NoteOvertaken(i, m)
		e.storeNotification(now, o, m, from, fx)
	} else {
		e.observer().NoteOvertaken(i, m)
		e.reportLostPayload(now, o.Paths, fx)
	}
	e.acknowledge(d, fx)
	fx.AddNotice(NotificationOld, e.name(), "")
}

// takesNotification reports whether there is room for its values. One without room is not
// acknowledged: the device repeats it, or its next value comes.
func (e *Endpoint) takesNotification(i int, m *coap.Message) bool {
	if e.decodersAreBehind() && slices.ContainsFunc(e.reg().Observations[i].Paths, e.needsFullQueue) {
		return false
	}
	if e.at.Gateway != 0 && !e.uplink().AcceptsNotification(len(m.Payload)) {
		return false
	}
	return !e.shard.Env.Full() && (len(m.Payload) <= smallBody || e.takesBacklog())
}
