package endpoint

import (
	"time"

	"dormouse/actors/internal/agenda"
	"dormouse/actors/internal/autoobserve"
	"dormouse/actors/observe"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
)

// What the device refuses to make again stays what people asked for: it is Pending, and
// its mark says from when on it is tried. A refusal that is said to be temporary holds
// for its Max-Age, any other until the device registers. From the third format level on
// the pauses grow, and observe_refusals.go sets the marks.

// nextRegister stands for the next Register, which forgets the marks.
var nextRegister = time.Date(2200, 1, 1, 0, 0, 0, 0, time.UTC)

const (
	defaultMaxAge = time.Minute // RFC 7252 section 5.10.5
	longestMaxAge = 24 * time.Hour
	// silentFor is how long a device is not asked again for what it acknowledged and did
	// not answer.
	silentFor = 10 * time.Minute
)

// again is when to try once more what ended so.
func again(now time.Time, end agenda.End) time.Time {
	switch end.Outcome {
	case exchange.Answered:
		return againAfter(now, &end.Response)
	case exchange.NotAnswered:
		return now.Add(silentFor)
	}
	return nextRegister
}

func againAfter(now time.Time, m *coap.Message) time.Time {
	switch m.Code {
	case coap.ServiceUnavailable, coap.TooManyRequests, coap.InternalServerError, coap.GatewayTimeout:
	default:
		return nextRegister
	}
	return now.Add(maxAge(m))
}

// maxAge is the pause that an answer asks for, within bounds.
func maxAge(m *coap.Message) time.Duration {
	wait := defaultMaxAge
	if seconds, ok := m.Uint(coap.OptMaxAge); ok {
		wait = min(time.Duration(seconds)*time.Second, longestMaxAge)
	}
	return max(wait, time.Second)
}

// postpone takes note that the device ended an observation.
func (e observeWork) postpone(now time.Time, i int, m *coap.Message) {
	e.rests().drop(i)
	e.reg().Observations[i].Pending, e.saveRegistration = true, true
	e.mark(i, observe.Mark{At: againAfter(now, m)})
}

// dueObservation is the first observation that is to be made again now, -1 for none.
func (e observeWork) dueObservation(now time.Time) int {
	for i, o := range e.reg().Observations {
		if o.Pending && !e.markOf(i).At.After(now) {
			return i
		}
	}
	return -1
}

// retries reports that the next thing to restore is one that the device has refused before.
func (e observeWork) retries(now time.Time) bool {
	if i := e.dueAttributes(now); i >= 0 {
		a := &e.reg().Attributes[i]
		if e.own.observe.attributesAt != 0 || e.reg().history().Refused(autoobserve.AttributesKey(a.Path, attributes(a.Text))) != nil {
			return true
		}
	}
	i := e.dueObservation(now)
	return i >= 0 && !e.markOf(i).At.IsZero()
}

func (e *Endpoint) markOf(i int) (m observe.Mark) {
	if i < len(e.at.Marks) {
		m = e.at.Marks[i]
	}
	return m
}

// restores reports that something waits to be made again before the next Register.
func (e observeWork) restores() bool { return !e.restoreAt().Equal(nextRegister) }

// restoreAt is when the first thing is to be made again, nextRegister for none.
func (e observeWork) restoreAt() time.Time {
	first := nextRegister
	if e.hasCancels() {
		return time.Time{}
	}
	for i := range e.reg().Attributes {
		if e.waitsToBeWritten(&e.reg().Attributes[i]) {
			first = time.Unix(0, e.own.observe.attributesAt)
		}
	}
	for i, o := range e.reg().Observations {
		if at := e.markOf(i).At; o.Pending && at.Before(first) {
			first = at
		}
	}
	return first
}

// dueAttributes returns the entry to write now, -1 for none. Removals go first, because a device
// has room for the attributes of few paths.
func (e observeWork) dueAttributes(now time.Time) (due int) {
	due = -1
	for i := range e.reg().Attributes {
		if a := &e.reg().Attributes[i]; e.waitsToBeWritten(a) && now.UnixNano() >= e.own.observe.attributesAt {
			if len(a.removals()) > 0 {
				return i
			}
			if due < 0 {
				due = i
			}
		}
	}
	return due
}

// forgetPauses lets all go out at once after a Register.
func (e observeWork) forgetPauses() {
	e.at.Marks, e.own.observe.attributesAt = make([]observe.Mark, len(e.reg().Observations)), 0
}

// pauseAttributes keeps all attributes from being written before a time. It reports false, and pauses
// nothing, for one that waits for the next Register.
func (e observeWork) pauseAttributes(until time.Time) bool {
	if e.own.observe.attributesAt = until.UnixNano(); until.Equal(nextRegister) {
		e.own.observe.attributesAt = 0
	}
	return e.own.observe.attributesAt != 0
}
