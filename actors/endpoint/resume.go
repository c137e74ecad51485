package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/conn"
	"dormouse/actors/operations"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/ids"
)

// resume takes up the request that a message answers although nothing is under
// way in memory: the node was restarted, a commit failed, or the answer comes
// after its time-out. A device whose answer is reset would not give it again to
// a repetition of the request. false: it answers no such request.
func (e *Endpoint) resume(now time.Time, m *coap.Message) bool {
	if !e.isFree() || !m.Code.IsResponse() {
		return false
	}
	t := e.sent(now, m.Token)
	if t == nil {
		return false
	}
	e.begun(now, t)
	c := e.connOwner()
	c.conn().StartRequest(now, c.client, &t.request, nil, e.shard.Env.Random()) // what it sends was sent before
	return true
}

// late takes an answer that comes after its time-out, while something else is under way.
// One whose blocks would have to be asked for is not taken: its request goes out again.
func (e *Endpoint) late(now time.Time, d *Datagram, fx *Effects) bool {
	m := &d.Message
	if e.isFree() || m.BadOption != 0 {
		return false
	}
	if b, ok, err := m.Block(coap.OptBlock2); err != nil || ok && b.More {
		return false
	}
	t := e.sent(now, m.Token)
	if t == nil || e.task != nil && t.op == e.task.operation() {
		return false
	}
	e.acknowledge(d, fx)
	if e.tried != nil {
		*e.tried = slices.DeleteFunc(*e.tried, func(id ids.Operation) bool { return id == t.op.ID })
	}
	answer := m.Clone()
	if _, refused, ok := t.line.Fallback(t.device, t.request, m.Code); ok {
		e.noteRejectedFormat(refused)
		t.op.Attempt = operations.Attempt{Delivered: true}
		e.putOperation(t.op, fx)
		return true
	}
	t.settle(e, now, answer, d.delivery(), fx)
	return true
}

// sent is the line that was asked for with that token; nil for none.
func (e *Endpoint) sent(now time.Time, token []byte) *lineTask {
	op := e.attempted(token)
	if op == nil || op.Line >= len(e.lines(op)) {
		return nil
	}
	t := &lineTask{op: op, line: e.lines(op)[op.Line], device: e.device(now)}
	request, err := e.observer().Commands().Request(&t.line, t.device)
	if err != nil {
		return nil
	}
	t.request = request
	t.repeat()
	return t
}

// attempted is the operation whose request has that token; nil for none.
func (e *Endpoint) attempted(token []byte) *operations.Operation {
	if len(token) == 0 || !e.at.Registered {
		return nil
	}
	for _, op := range e.activeOperations() {
		if op.Attempt.Token == string(token) && op.Attempt.Count == e.at.Count {
			return op
		}
	}
	return nil
}

// repeat makes the request that which was sent before.
func (t *lineTask) repeat() {
	conn.RepeatAttempt(&t.request, &t.op.Attempt)
	if !t.line.Idempotent() && !t.op.Retry {
		t.once = t.op.Attempt.Sent.Add(exchange.ExchangeLifetime)
	}
}
