package observework

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/observe"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
)

// An observation that the device refuses to make again is still wanted. It stays Pending, and is requested again after
// a pause. The history of refusals makes these pauses grow.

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

// isTemporary reports whether a response code stands for an error that may pass by itself.
func isTemporary(code coap.Code) bool {
	switch code {
	case coap.ServiceUnavailable, coap.TooManyRequests, coap.InternalServerError, coap.GatewayTimeout:
		return true
	}
	return false
}

// pauseObservation keeps the Pending observation i from being requested before the given time. During the pause its
// mark is nextRegister, so the device's messages cost no more than those of other devices. The stored timer ends the
// pause.
func (w Work) pauseObservation(now time.Time, i int, until time.Time, fx *agenda.Effects) {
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
