package devicecheck

import (
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/trace"
)

const (
	firstPoll, lastPoll = 10 * time.Millisecond, 320 * time.Millisecond
	// logTimeout is the maximum time to wait for an operation's messages to appear in the message log.
	logTimeout = 10 * time.Second
)

var errLogLost = errors.New("a request of the test is missing from the message log, because recording was stopped or the device moved to another node")

// logFrom returns the message log from the first exchange of an operation onwards, oldest first. It
// returns nil if the log does not contain the operation.
func (t *test) logFrom(operation string) []trace.Explained {
	for n := 8; ; n = min(4*n, trace.Kept) {
		log, err := t.server.Messages(n)
		t.abort(err)
		slices.Reverse(log)
		i := slices.IndexFunc(log, func(x trace.Explained) bool { return x.Operation == operation })
		switch whole := len(log) < n || n == trace.Kept; {
		case i > 0, i == 0 && whole:
			return log[i:]
		case whole:
			return nil
		}
	}
}

// watch polls the server's log of the device's messages, from the given operation onwards, and returns the
// last log that it read. Polling stops when the callback enough returns true, or after the timeout given by
// patience. If the log does not contain the operation, the whole test run is aborted.
func (t *test) watch(operation string, patience time.Duration, enough func([]trace.Explained) bool) (log []trace.Explained) {
	end := time.Now().Add(patience)
	for pause := firstPoll; t.running(); pause = min(2*pause, lastPoll) {
		over := !time.Now().Before(end)
		log = t.logFrom(operation)
		if over || len(log) > 0 && enough(log) {
			break
		}
		t.pause(pause)
	}
	if len(log) == 0 && t.running() {
		t.abort(errLogLost)
	}
	return log
}

// keepExchanges copies the messages that were exchanged during the case from the message log into the
// case's result.
func (t *test) keepExchanges() {
	if t.first == "" || t.err != nil {
		return
	}
	reading := t.newTest(t.ctx)
	t.result.Exchanges = reading.watch(t.first, logTimeout, func(log []trace.Explained) bool {
		return slices.ContainsFunc(log, func(x trace.Explained) bool { return x.Operation == t.last && len(x.Messages) > 1 })
	})
	t.err = reading.err
}

// await waits for the device to send a request whose kind is named by the argument what, such as "Update".
// The request must follow the test's last request and, if query is not empty, must have that URI query. The
// test fails if no such request arrives within the timeout given by patience.
func (t *test) await(what, query string, patience time.Duration) {
	came := func(log []trace.Explained) bool {
		return slices.ContainsFunc(log, func(x trace.Explained) bool {
			return x.What == what && (query == "" || slices.Contains(parse(x.Messages[0]).Queries(), query))
		})
	}
	expected := what
	if query != "" {
		expected += " with " + query
	}
	t.expect(came(t.watch(t.last, patience, came)), expected, fmt.Sprintf("none within %v", patience))
}

// message is a CoAP message from the message log, with the time at which the server saw the message.
type message struct {
	*coap.Message
	at time.Time
}

// parse reassembles a CoAP message from its representation in the message log. Parts that are malformed
// are left empty.
func parse(s trace.Shown) message {
	var raw []byte
	for _, part := range s.Parts {
		raw, _ = hex.AppendDecode(raw, []byte(part.Hex))
	}
	m := message{Message: &coap.Message{}}
	_ = coap.Parse(raw, m.Message)
	m.at, _ = time.Parse(time.RFC3339, s.Time)
	return m
}

// responseTo returns the device's first successful CoAP response to the command whose result is a, taken from
// the message log. It skips error responses, because the server may have tried other content formats first.
func (t *test) responseTo(a Answer) message {
	response := message{Message: &coap.Message{}}
	find := func(log []trace.Explained) bool {
		for _, x := range log {
			for _, s := range x.Messages {
				if m := parse(s); x.Operation == a.Operation && m.Code.IsSuccess() {
					response = m
					return true
				}
			}
		}
		return false
	}
	if !find(t.watch(a.Operation, logTimeout, find)) && t.running() {
		t.abort(errLogLost)
	}
	return response
}
