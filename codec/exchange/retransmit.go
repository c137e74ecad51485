package exchange

import (
	"time"

	"dormouse/codec/coap"
)

// transmission is one Confirmable message on its way (RFC 7252 section 4.2):
// repeated with doubled timeouts until it is acknowledged, then waiting.
type transmission struct {
	message  *coap.Message
	timeout  time.Duration // the current one
	left     int           // repetitions that are left
	early    uint8         // repetitions so far that were not due
	acked    bool
	repeated bool
	deadline time.Time

	began    time.Time     // the time of the first transmission
	adapted  time.Duration // Request.AckTimeout with its random part
	estimate *RoundTrip    // nil if the time of the acknowledgement says nothing about the link
}

// start sends m for the first time.
func (t *transmission) start(now time.Time, m *coap.Message, p Params, random uint32) {
	*t = transmission{message: m, timeout: firstTimeout(p, random), left: p.MaxRetransmit, began: now}
	t.deadline = now.Add(t.timeout)
}

// adapt lengthens the timers of a transmission that has just started.
func (t *transmission) adapt(timeout time.Duration, random uint32) {
	t.adapted = firstTimeout(Params{AckTimeout: timeout, AckRandomFactor: adaptedRandomFactor}, random)
	t.deadline = t.began.Add(max(t.timeout, t.adapted))
}

// measure passes the time of the first acknowledgement or response to the estimator.
func (t *transmission) measure(now time.Time) {
	if t.estimate != nil {
		t.estimate.add(now.Sub(t.began), t.repeated)
		t.estimate = nil
	}
}

// firstTimeout is AckTimeout times a factor between 1 and AckRandomFactor.
func firstTimeout(p Params, random uint32) time.Duration {
	spread := float64(p.AckTimeout) * (p.AckRandomFactor - 1)
	return p.AckTimeout + time.Duration(spread*float64(random)/(1<<32))
}

// acknowledge stops the repetition. Only the first acknowledgement starts the
// waiting time: a device cannot prolong it by repeating itself.
func (t *transmission) acknowledge(now time.Time, wait time.Duration) {
	if t.acked {
		return
	}
	t.measure(now)
	t.acked = true
	t.deadline = now.Add(wait)
}

// tick returns the message if it is to be repeated, or how it ended. A late
// tick repeats once, not once for every timeout that was missed.
func (t *transmission) tick(now time.Time) (again *coap.Message, ended Outcome) {
	switch {
	case now.Before(t.deadline):
		return nil, 0
	case t.acked:
		return nil, NotAnswered
	case t.left == 0:
		return nil, NotAcknowledged
	}
	t.left--
	t.repeated = true
	t.timeout *= 2
	t.deadline = now.Add(max(t.timeout, t.adapted))
	if t.adapted > 0 && t.deadline.Sub(t.began) > MaxTransmitWait {
		t.left = 0
	}
	return t.message, 0
}
