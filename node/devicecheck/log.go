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
	// logPatience is how far the message log may lag behind an operation.
	logPatience = 10 * time.Second
)

var errLogLost = errors.New("the message log lacks a request of the test: the recording was stopped, or another node took the device over")

// logFrom returns the exchanges from the first of an operation on, the oldest first.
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

// watch reads the log from an operation on, until enough says so or the time is over.
func (t *test) watch(operation string, patience time.Duration, enough func([]trace.Explained) bool) (log []trace.Explained) {
	end := time.Now().Add(patience)
	for pause := firstPoll; t.running(); pause = min(2*pause, lastPoll) {
		over := !time.Now().Before(end)
		if log = t.logFrom(operation); over || len(log) > 0 && enough(log) {
			break
		}
		t.pause(pause)
	}
	if len(log) == 0 && t.running() {
		t.abort(errLogLost)
	}
	return log
}

// keepExchanges puts the messages of the case into its result.
func (t *test) keepExchanges() {
	if t.first == "" || t.err != nil {
		return
	}
	reading := t.newTest(t.ctx)
	t.result.Exchanges = reading.watch(t.first, logPatience, func(log []trace.Explained) bool {
		return slices.ContainsFunc(log, func(x trace.Explained) bool { return x.Operation == t.last && len(x.Messages) > 1 })
	})
	t.err = reading.err
}

// await expects the device to send a request after the last one of the test. The
// request must have a query, unless that is empty.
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

// message is one of the log, with the time at which the server saw it.
type message struct {
	*coap.Message
	at time.Time
}

// parse puts a message of the log together again. What is malformed stays empty.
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

// responseTo finds the first successful response in the exchanges of an operation.
// The server may have tried other formats before.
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
	if !find(t.watch(a.Operation, logPatience, find)) && t.running() {
		t.abort(errLogLost)
	}
	return response
}
