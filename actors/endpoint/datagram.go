package endpoint

import (
	"time"

	"dormouse/actors/conn"
	"dormouse/actors/intake"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/traffic"
	"dormouse/internal/util/human"
)

// maxBody bounds what a device may send in blocks: object lists and Sends.
const maxBody = 1 << 20

// message sorts requests of the device from answers to ours.
func (e *Endpoint) message(now time.Time, d *Datagram, fx *Effects) {
	d.noted = e.traceReceived(d, fx)
	if d.retransmitted() {
		e.shard.meter.count(traffic.Retransmissions)
		fx.AddNotice(Duplicate, e.name(), "")
		return
	}
	if e.Suspended() {
		e.forbid(d, fx)
		e.gateway().MessagesRejected(now)
		return
	}
	target, fault := intake.Sort(&d.Message)
	switch target {
	case intake.Nothing:
		if fault != intake.BadLocation { // that makes it register
			e.wakeBy(now, d)
		}
		if fault == intake.Ping && !d.received.Authenticated {
			return // the router has answered it
		}
		if d.received.Authenticated && intake.IsDownload(&d.Message, fault) {
			e.download(DownloadClient{Path: d.Path, MaxMessage: e.conn().MaxMessage()}, &d.Message, fx)
			return
		}
		if d.received.Authenticated && e.at.KeyPair != 0 && intake.IsEST(&d.Message) {
			e.serveEST(ESTRequest{Mode: e.at.SecurityMode()}, e.conn().Peer(), &d.Message, fx)
			return
		}
		e.faulty(d, fault, fx)
	case intake.Response, intake.Empty:
		e.response(now, d, fx)
	default:
		e.request(now, d, target, fx)
	}
}

// WhyOSCORE is the reason for rejecting a request that is protected with OSCORE.
const WhyOSCORE = "it is protected with OSCORE, which this server does not support; turn OSCORE off on the device"

// faulty refuses a message that is for nothing.
func (e *Endpoint) faulty(d *Datagram, fault intake.Fault, fx *Effects) {
	var reply coap.Message
	if intake.Refuse(&d.Message, fault, &reply) {
		e.transmit(d.Path, &reply, fx)
	}
	if d.Message.UsesOSCORE() {
		fx.AddNotice(RegisterRefused, e.name(), WhyOSCORE)
		e.describeRefusal(d, WhyOSCORE, fx)
	}
}

// request answers a duplicate as before, and hands the rest to its handler.
func (e *Endpoint) request(now time.Time, d *Datagram, target intake.Target, fx *Effects) {
	m := &d.Message
	isDuplicate, isAnswered := e.conn().AnswerDuplicate(now, d.Path, m, &d.received, fx)
	if isDuplicate {
		if isAnswered && target.IsAnnouncement() { // others come by it
			e.signpostAgain(now, d, fx)
		}
		e.wakeBy(now, d)
		e.shard.meter.count(traffic.Retransmissions)
		fx.AddNotice(Duplicate, e.name(), "")
		return
	}
	if e.superseded(now, d, target) {
		if target == intake.Send {
			fx.AddNotice(SendPostponed, e.name(), "")
		}
		return
	}
	if target.IsAnnouncement() && e.conn().IsOvertaken(now, d.Path, d.arrival(now), e.at.LastUpdate) {
		e.conn().AbortStream(d.Path, conn.WhyConnectedAgain, fx)
		return
	}
	switch target {
	case intake.Register:
		e.register(now, d, fx)
	case intake.Update:
		e.update(now, d, fx)
	case intake.Deregister:
		e.deregister(now, d, fx)
	case intake.Send:
		e.send(now, d, fx)
	}
	if e.isContactStale(now) && (target == intake.Send || e.located(m)) {
		e.wakeBy(now, d) // it may have been refused
	}
}

// reply answers a request and remembers the answer for its duplicates.
func (e *Endpoint) reply(now time.Time, d *Datagram, a exchange.Answer, fx *Effects) {
	e.conn().Respond(now, d.Path, &d.Message, d.received, a, fx)
	if e.known && e.at.Registered { // else a refusal, which may be made again
		e.saveContact = true
	}
}

// refuse answers with an error, its reason as the diagnostic payload
// (RFC 7252 section 5.5.2). Nothing is stored for strangers.
func (e *Endpoint) refuse(now time.Time, d *Datagram, code coap.Code, kind NoticeKind, reason string, fx *Effects) {
	e.reply(now, d, exchange.Answer{Code: code, Format: lwm2m.FormatNone, Payload: []byte(human.Truncate(reason, maxDiagnostic))}, fx)
	fx.AddNotice(kind, e.name(), code.String()+" "+reason)
	if kind == RegisterRefused || kind == UpdateRefused {
		e.describeRefusal(d, reason, fx)
	}
}

// maxDiagnostic keeps an error's text within a small datagram.
const maxDiagnostic = 200
