package endpoint

import (
	"errors"
	"fmt"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/conn"
	"dormouse/actors/operations"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/diary"
	"dormouse/internal/domain/traffic"
)

var (
	errRequestTimeout = errors.New("the device did not respond within the request timeout")
	errSilent         = fmt.Errorf("the device acknowledged the request %d times, but never sent a response", operations.MaxSilences)
)

// task is something that the device is asked: whatever has a request for it embeds
// outgoing, says what becomes of the answer, and is given to Endpoint.ask.
type task interface {
	// out is the part that all tasks have.
	out() *outgoing
	// operation is the one that waits for the answer, nil for none.
	operation() *operations.Operation
	// answered takes the end of the exchange. Where that is lost, the operation goes back to
	// PENDING right after.
	answered(e *Endpoint, now time.Time, end agenda.End, fx *Effects)
	// stopped takes its place if the server ends the request first. It can only take note.
	stopped(e *Endpoint, now time.Time, end agenda.End)
}

// outgoing is the one request under way (NSTART 1).
type outgoing struct {
	request   exchange.Request
	first     *coap.Message // block 0 of what the request asks the rest of, nil for none
	since     time.Time
	deadline  time.Time // of the answer as a whole; the client's own is never before it
	idle      bool      // nobody waits for it: silence says nothing of the device
	stays     bool      // it is idle, and gives way to nothing any more
	patient   bool      // it waits for the whole time-out, also in queue mode: the device may erase flash
	prompt    bool      // it began as the device spoke
	isPartial bool      // the first block of the response has arrived, and the server has asked for more
	once      time.Time // when the request must not be repeated any more, zero: it may always

	lastSent      *coap.Message
	transmissions int // of all its messages
	unwritten     int // the transmissions that are known not to have left the server
}

func (o *outgoing) out() *outgoing { return o }

func (*outgoing) operation() *operations.Operation { return nil }

func (*outgoing) stopped(*Endpoint, time.Time, agenda.End) {}

// stale reports a request that was delivered again and must not be repeated any
// more: the device may have forgotten its message ID, and would do it twice.
func (o *outgoing) stale(now time.Time) bool { return !o.once.IsZero() && !now.Before(o.once) }

// ask starts the request of a task. Its message ID is durable with this
// event's batch, before the datagram leaves.
func (e *Endpoint) ask(now time.Time, t task, fx *Effects) {
	e.begun(now, t)
	isGivenUp := e.shard.interruptions.giveUp(e.id, t)
	e, a := e.connOwner(), t.out()
	e.saveContact = true
	if isGivenUp {
		e.endRequest(now, agenda.End{Result: &exchange.Result{Outcome: exchange.Broken, Err: agenda.ErrInterrupted}}, fx)
		return
	}
	fx.AddNotice(RequestSent, e.name(), "")
	out := e.conn().StartRequest(now, e.client, &a.request, a.first, e.shard.Env.Random())
	e.exchanged(now, out, e.at.Path, agenda.Delivery{}, fx)
}

// begun makes t what is under way.
func (e *Endpoint) begun(now time.Time, t task) {
	a, c := t.out(), e.connOwner()
	e.task, a.since, a.prompt = t, now, c.at.LastContact.Equal(now)
	if c != e {
		c.task = &relayTask{t, e.uplink().RequestStarted()}
	}
	a.deadline, a.request.MaxMessage = now.Add(e.requestTimeout()), c.conn().MaxMessage()
	if a.request.Observe != exchange.NoObserve && !e.reg().observeRecord().TakesObserveQuery() {
		a.request.Queries = nil
	}
	if a.request.Observe == exchange.RegisterObserve {
		a.request.RestToken = e.newToken()
	}
	if !c.at.Path.IsStream() {
		a.request.RoundTrip = &c.at.RoundTrip
		a.request.AckTimeout = min(c.at.RoundTrip.Timeout(), e.requestTimeout()*3/4) // one retransmission must fit
	}
	a.request.Patience = c.patience()
	if a.idle {
		a.request.Patience = idlePatience
	} else if a.patient {
		a.request.Patience = 0
	}
	if c.client == nil {
		c.client = exchange.NewClient(exchange.Params{ResponseTimeout: e.shard.Env.Settings().MaxRequestTimeout, MaxBody: maxBody})
	}
}

// patience is how long a device that sleeps again may leave a request unanswered that it
// has acknowledged, 0 for the time-out: a third of its window is left for the others.
// An answer that comes later is taken all the same.
func (e *Endpoint) patience() time.Duration {
	return e.at.awakeFor(e.shard.Env.Settings()) * 2 / 3
}

// requestTimeout is the device's own within the node's limits.
func (e *Endpoint) requestTimeout() time.Duration {
	c := e.shard.Env.Settings()
	if own := e.settingsFor("lwm2mRequestTimeout").RequestTimeout; own > 0 {
		return min(max(own, minRequestTimeout), c.MaxRequestTimeout)
	}
	return c.RequestTimeout
}

// minRequestTimeout is the least that a device's setting may be (platform 18).
const minRequestTimeout = 10 * time.Second

// newToken is one that nobody can guess, and no observation has.
func (e *Endpoint) newToken() []byte {
	for {
		t := e.randomToken()
		if e.reg().Observations.ByToken(t[:]) < 0 {
			return e.onWire(t)
		}
	}
}

// onWire is a token as requests carry it.
func (e *Endpoint) onWire(t ids.Token) []byte {
	if e.connOwner().conn().Traits().ShortTokens {
		return append([]byte(nil), t.Short()...)
	}
	return append([]byte(nil), t[:]...)
}

// token is what onWire was given.
func (e *Endpoint) token(wire []byte) ids.Token {
	if len(wire) == ids.ShortTokenLen {
		t, _ := ids.ShortToken(e.connOwner().id, wire)
		return t
	}
	t, _ := ids.ParseToken(wire)
	return t
}

// exchanged does what the client asks for. Requests go where the device is, and
// answers back the way that the message came by: a device that speaks to several
// nodes takes an ACK from none but the one that it spoke to.
func (e *Endpoint) exchanged(now time.Time, out exchange.Out, back wire.ReturnPath, via agenda.Delivery, fx *Effects) {
	for _, m := range out.Send {
		if !m.Code.IsRequest() { // an ACK or a Reset
			e.transmit(back, m, fx)
			continue
		}
		e.approach(now, m, fx)
		if conn.IsFollowUp(e.client, m) {
			block, _, _ := m.Block(coap.OptBlock2)
			e.task.out().isPartial = e.task.out().isPartial || block.Num > 0
			e.goesOn(fx)
		}
	}
	e.conn().SaveUsedIDs()
	if out.Result != nil && e.task != nil {
		e.endRequest(now, agenda.End{Result: out.Result, Delivery: via}, fx)
	}
}

// approach sends a message of the outstanding request, unless a campaign withholds it or its operation has expired.
func (e *Endpoint) approach(now time.Time, m *coap.Message, fx *Effects) {
	isAdmitted := !e.at.Campaigns || e.campaigns().AdmitDatagram(now, m)
	if e.task == nil {
		return
	}
	a, expiry := e.task.out(), e.expiryOf(e.task.operation())
	a.transmissions++
	if !isAdmitted || !e.isBeforeExpiry(now, expiry) {
		return
	}
	if m == a.lastSent {
		e.shard.meter.count(traffic.Retransmissions)
	}
	a.lastSent = m
	first := len(fx.Sends)
	e.conn().SendRequest(m, fx)
	fx.Recipient = Recipient{LastUpdate: e.at.LastUpdate, Root: e.reg().Objects.Root}
	fx.ExpireSends(first, expiry)
}

// goesOn notes that a request needs more than its first datagram (blocks, Echo):
// the device's memory of that one does not protect the request any more.
func (e *Endpoint) goesOn(fx *Effects) {
	if op := e.task.operation(); op != nil && op.Attempt.Token != "" {
		op.Attempt.Token = ""
		e.putOperation(op, fx)
	}
}

// endRequest is the only way in which the request under way ends.
func (e *Endpoint) endRequest(now time.Time, end agenda.End, fx *Effects) {
	t, a := e.task, e.task.out()
	isCountedByJob := end.Stop == agenda.Registered && cutsOffJobRead(e) // a firmware job has its own limit for that
	e.task = nil
	e.connOwner().client.Abort()
	end.Waited, end.Prompt = now.Sub(a.since), a.prompt
	_, relayed := t.(*relayTask)
	if !relayed && !isCountedByJob {
		e.shard.interruptions.noteEnd(now, e.id, t, end)
	}
	if end.Stop != 0 {
		t.stopped(e, now, end)
		return
	}
	if relayed { // a silence is the end device's
		t.answered(e, now, end, fx)
		return
	}
	end.Delivery.Asked = a.since
	missed := end.Lost() && !a.idle
	if missed && !a.request.Once {
		// Who acknowledged listens to the next request, until its window is over.
		e.at.Asleep, e.retrying = end.Unheard() || e.at.Gateway != 0, false // an end device must let its siblings pass
		if end.Unheard() {
			e.noteUnheard(a)
		}
		e.saveContact = true
		fx.AddNotice(RequestTimedOut, e.name(), end.Outcome.String())
	}
	e.silent = e.silent || end.Lost() && a.idle
	if whole, continues := continueRead(e, now, t, end, fx); !continues {
		t.answered(e, now, whole, fx)
	}
	if missed {
		e.CountInDiary(now, diary.UnansweredRequest, fx)
		e.shelve(now, fx)
	}
}

// silence is the result of the request under way if nothing more comes.
func (e *Endpoint) silence(err error) *exchange.Result {
	if e.client.Acknowledged() {
		return &exchange.Result{Outcome: exchange.NotAnswered, Err: err}
	}
	return &exchange.Result{Outcome: exchange.NotAcknowledged, Err: err}
}

// stop ends the request under way, if there is one. That has no effects.
func (e *Endpoint) stop(now time.Time, why agenda.Stop) {
	if c := e.connOwner(); e.task != nil {
		c.endRequest(now, agenda.End{Result: c.silence(nil), Stop: why}, nil)
	}
}

// interrupt ends what is under way: the registration it belongs to is over.
func (e *Endpoint) interrupt(now time.Time, fx *Effects) {
	e.stop(now, agenda.Withdrawn)
	e.shelve(now, fx)
}

// shelve returns what is EXECUTING to PENDING, also between two lines: its
// device is away, and the redelivery rule decides what becomes of the line that
// was under way.
func (e *Endpoint) shelve(now time.Time, fx *Effects) {
	for _, op := range e.activeOperations() {
		if op.Status == operations.Executing && !e.firmware().IsRunning(op) {
			e.putBack(now, op, fx)
		}
	}
}
