package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/internal/autoobserve"
	"dormouse/actors/observe"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/internal/domain/changelog"
)

// fetch is a notification of which only the first block is here, or, where first is
// nil, one whose rest is not to be had: the whole is read then.
type fetch struct {
	observation int
	first       *coap.Message
}

// response handles what is no request: answers to ours, notifications, and
// strays. Plain CoAP trusts only the registered address; of a sealed datagram
// the path is the session's already.
func (e *Endpoint) response(now time.Time, d *Datagram, fx *Effects) {
	switch {
	case !e.known || d.Path.Peer != e.at.Path.Peer:
		fx.AddNotice(StrayMessage, e.name(), "the message did not come from the device's registered address")
	case !e.gateway().relayResponse(now, d, fx):
		e.takeResponse(now, d, fx)
	}
}

func (e *Endpoint) takeResponse(now time.Time, d *Datagram, fx *Effects) {
	m, c := &d.Message, e.carrier()
	e.firmware().noteFirstBlock(now, m, fx)
	resumed := e.resume(now, m)
	if c.client != nil { // it claims only what belongs to its request
		out, mine := c.conn().MatchResponse(now, c.client, m)
		if mine {
			e.contacted(now)
			if resumed {
				e.executing(now, e.task.operation(), fx)
			}
			c.exchanged(now, out, d.Path, fx)
			return
		}
	}
	if resumed {
		e.abandon(e.task.operation())
	}
	ours := c.proves(d)
	if ours || e.conn().AnswersPing(m, d.received) {
		e.contacted(now) // whatever becomes of the message
	} else if e.conn().AcknowledgesLastMessage(m) {
		e.wakeBy(now, d) // a late ACK or Reset
	}
	if !m.Code.IsResponse() || e.late(now, d, fx) || e.firmware().lateForJob(now, d, fx) {
		return
	}
	if i := e.reg().Observations.ByToken(m.Token); i >= 0 && e.at.Registered && m.Type != coap.Acknowledgement {
		e.notification(now, d, i, fx)
		return
	}
	e.stray(d, ours, fx)
	if _, observed := m.Observe(); ours && observed && m.Type != coap.Acknowledgement {
		e.observer().unknownToken(now, fx)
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
	sequence, observed := m.Observe()
	switch {
	case !m.Code.IsSuccess() || !observed:
		e.acknowledge(d, fx)
		fx.AddNotice(ObservationEnded, e.name(), m.Code.String())
		e.refusedValue(e.reg().Observations[i].Paths, m.Code, fx)
		e.endedByDevice(now, i, m, fx)
		return
	case m.BadOption != 0:
		e.transmit(d.Path, exchange.Rst(m), fx)
		return
	case e.repeats(now, i, m):
		e.acknowledge(d, fx)
		fx.AddNotice(NotificationOld, e.name(), "")
		return
	case !e.fresh(i, sequence, now) && sequence != e.markOf(i).Sequence:
		e.overtaken(now, d, i, fx)
		return
	case !e.takesNotification(i, m):
		return
	}
	e.acknowledge(d, fx)
	e.rests().drop(i)
	if o := &e.reg().Observations[i]; o.Pending && e.mayStillHold(now, i) { // it observes after all
		o.Pending, e.saveRegistration = false, true
		e.reg().history().Accepted(now, autoobserve.KeyOf(o), e.held())
		defer e.replan(now, fx)
	}
	previous := e.markOf(i).At
	e.mark(i, observe.Mark{Sequence: sequence, At: now, Seen: e.withSeen(e.seen(now, i), m)})
	e.at.Marks[i].Renewal.Notified(now, previous)
	if b, ok, err := m.Block(coap.OptBlock2); err == nil && ok && b.More {
		f := fetch{observation: i}
		if !e.reg().Restless {
			f.first = m.Clone()
		}
		e.rests().add(f)
		e.gateway().missedNotification(now, e.reg().Observations[i].Paths)
		return
	}
	e.notified(now, i, m, true, fx)
}

// mayStillHold reports whether a Pending observation has kept its token, because it is postponed or being renewed.
func (e *Endpoint) mayStillHold(now time.Time, i int) bool {
	m := e.markOf(i)
	return m.At.After(now) || m.Renewal.IsRenewing()
}

// endedByDevice takes the notification that ends an observation. One that a person made is over,
// unless the cause is temporary. So it is where an end device may have left.
func (e *Endpoint) endedByDevice(now time.Time, i int, m *coap.Message, fx *Effects) {
	auto, forGood := e.reg().Observations[i].Auto, againAfter(now, m).Equal(nextRegister)
	switch {
	case forGood && !auto && (e.at.Gateway == 0 || m.Code != coap.NotFound):
		e.dropObservation(i)
	case !e.keepsRefusals():
		e.observer().postpone(now, i, m)
	case !e.reg().Observations[i].Pending: // else it is a repetition
		// The answer to the next Observe will tell the true reason.
		e.observer().refusedObservation(i, autoobserve.Refusal{At: now, Code: m.Code, Reason: autoobserve.Busy}, maxAge(m))
	}
	e.replan(now, fx)
}

func (e *Endpoint) acknowledge(d *Datagram, fx *Effects) {
	if d.Message.Type == coap.Confirmable {
		e.transmit(d.Path, exchange.Ack(&d.Message), fx)
	}
}

func (e *Endpoint) fresh(i int, sequence uint32, now time.Time) bool {
	last := e.markOf(i)
	return last.At.IsZero() || last.At.After(now) && e.reg().Observations[i].Pending || exchange.Fresher(last.Sequence, last.At, sequence, now)
}

// repeats reports a notification that came before. Below format level 4 only its number can tell.
func (e *Endpoint) repeats(now time.Time, i int, m *coap.Message) bool {
	if e.shard.Env.level() >= format.Fourth {
		return e.seen(now, i).Has(m)
	}
	sequence, _ := m.Observe()
	return sequence == e.markOf(i).Sequence && !e.fresh(i, sequence, now)
}

// seen are the messages of an observation that the device may still repeat.
func (e *Endpoint) seen(now time.Time, i int) observe.Seen {
	if last := e.markOf(i); now.Sub(last.At) < exchange.ExchangeLifetime {
		return last.Seen
	}
	return observe.Seen{}
}

func (e *Endpoint) withSeen(seen observe.Seen, m *coap.Message) observe.Seen {
	if e.shard.Env.level() < format.Fourth {
		return seen
	}
	return seen.With(m)
}

// mark replaces the mark of observation i, but keeps the state of its renewals.
func (e *Endpoint) mark(i int, m observe.Mark) {
	for len(e.at.Marks) <= i {
		e.at.Marks = append(e.at.Marks, observe.Mark{})
	}
	m.Renewal = e.at.Marks[i].Renewal
	e.at.Marks[i] = m
	e.saveContact = true
}

// markAccepted takes the response with which the device has accepted observation i.
func (e *Endpoint) markAccepted(now time.Time, i int, sequence uint32, m *coap.Message) {
	e.mark(i, observe.Mark{Sequence: sequence, At: now, Seen: e.withSeen(observe.Seen{}, m)})
	e.at.Marks[i].Renewal.Confirm()
}

// notified keeps the values of a whole notification, or of the answer that begins an observation.
func (e *Endpoint) notified(now time.Time, i int, m *coap.Message, unprompted bool, fx *Effects) {
	o := &e.reg().Observations[i]
	from := originOf(o)
	if from.unprompted = unprompted; !unprompted {
		from.source = changelog.ObserveResponse
	}
	if e.storeNotification(now, o, m, from, fx) {
		fx.AddNotice(Notified, e.name(), "")
	} else {
		e.gateway().missedNotification(now, from.paths)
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
		from, last := originOf(o), e.markOf(i)
		from.overtaken, last.Seen = true, e.withSeen(last.Seen, m)
		e.mark(i, last)
		e.storeNotification(now, o, m, from, fx)
	}
	e.acknowledge(d, fx)
	fx.AddNotice(NotificationOld, e.name(), "")
}

// takesNotification reports whether there is room for its values. One without room is not
// acknowledged: the device repeats it, or its next value comes.
func (e *Endpoint) takesNotification(i int, m *coap.Message) bool {
	if e.decodersAreBehind() && slices.ContainsFunc(e.reg().Observations[i].Paths, e.hasPayload) {
		return false
	}
	if g := e.carrier().gateway(); e.at.Gateway != 0 && g.isOutdated() && !g.hasRoomToWait(len(m.Payload)) {
		return false
	}
	return !e.shard.Env.Full() && (len(m.Payload) <= smallBody || e.takesBacklog())
}

// dropObservation forgets one; those behind it move up, with their marks and
// fetches.
func (e *Endpoint) dropObservation(i int) {
	e.rests().drop(i)
	e.reg().Observations = append(e.reg().Observations[:i:i], e.reg().Observations[i+1:]...)
	if i < len(e.at.Marks) {
		e.at.Marks = append(e.at.Marks[:i:i], e.at.Marks[i+1:]...)
	}
	e.rests().moveUp(i)
	e.saveRegistration = true
}
