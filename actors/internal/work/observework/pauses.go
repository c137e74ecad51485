package observework

import (
	"time"

	"dormouse/actors/internal/agenda"
	"dormouse/actors/internal/effects"
	"dormouse/actors/observe"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
)

// An observation that the device refuses to make again is still wanted. It stays Pending, and is requested again after
// a pause. Below format level 3, the pause after a temporary refusal is the response's Max-Age, and any other refusal
// holds until the next Register. From that level on, the history of refusals provides pauses that grow.

const (
	defaultMaxAge = time.Minute // RFC 7252 section 5.10.5
	longestMaxAge = 24 * time.Hour
	// unansweredPause is the pause after a request that the device has acknowledged but not answered.
	unansweredPause = 10 * time.Minute
)

// maxAge returns the pause that a response asks for, limited to the range from one second to longestMaxAge.
func maxAge(m *coap.Message) time.Duration {
	pause := defaultMaxAge
	if seconds, ok := m.Uint(coap.OptMaxAge); ok {
		pause = min(time.Duration(seconds)*time.Second, longestMaxAge)
	}
	return max(pause, time.Second)
}

// firstPause returns the pause from which the history's pauses grow after a temporary refusal. A request that was not
// even acknowledged has no pause, because it is repeated when the device next sends a message.
func firstPause(end agenda.End) time.Duration {
	switch {
	case end.Answered():
		return maxAge(&end.Response)
	case end.Outcome == exchange.NotAnswered, end.InterruptedTooOften():
		return unansweredPause
	}
	return 0
}

// retryTime returns when to repeat a failed request if there is no history of refusals.
func retryTime(now time.Time, end agenda.End) time.Time {
	switch {
	case end.Answered():
		return retryTimeOfResponse(now, &end.Response)
	case end.Outcome == exchange.NotAnswered, end.InterruptedTooOften():
		return now.Add(unansweredPause)
	}
	return nextRegister
}

// retryTimeOfResponse returns the end of m's Max-Age if m reports a temporary error, and nextRegister otherwise.
func retryTimeOfResponse(now time.Time, m *coap.Message) time.Time {
	switch m.Code {
	case coap.ServiceUnavailable, coap.TooManyRequests, coap.InternalServerError, coap.GatewayTimeout:
		return now.Add(maxAge(m))
	}
	return nextRegister
}

// pauseObservation keeps the Pending observation i from being requested before the given time. During the pause its
// mark is nextRegister, so the device's messages cost no more than those of other devices. The stored timer ends the
// pause.
func (w Work) pauseObservation(now time.Time, i int, until time.Time, fx *effects.Effects) {
	if !w.storesRefusals() {
		return
	}
	mark := observe.Mark{At: until, Renewal: w.mark(i).Renewal}
	if w.mark(i).Sequence == requested {
		mark.Sequence = requested
	}
	if until.After(now) {
		mark.At = nextRegister
	}
	if until.After(now) && until.Before(nextRegister) {
		w.host.SetTimer(now, until, fx)
	}
	task, _ := w.host.InFlight()
	t, isObserve := task.(*observeTask)
	isInFlight := isObserve && t.token == w.observation(i).Token
	if mark != w.mark(i) && !isInFlight {
		w.setMark(i, mark)
	}
}

// pauseAttributes keeps all attributes from being written before the given time. If that time is nextRegister, it
// pauses nothing and returns false.
func (w Work) pauseAttributes(until time.Time) bool {
	w.state.attributesPause = until.UnixNano()
	if until.Equal(nextRegister) {
		w.state.attributesPause = 0
	}
	return w.state.attributesPause != 0
}
