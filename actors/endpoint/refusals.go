package endpoint

import (
	"time"

	"dormouse/actors/internal/backoff"
	"dormouse/codec/format"
)

func (e *Endpoint) refusalsOf(now time.Time, request string) backoff.Count {
	if e.reg().learned == nil {
		return backoff.Count{}
	}
	return e.reg().learned.refusals.Of(now, request)
}

// paused reports whether the device has refused a request too often.
func (e *Endpoint) paused(now time.Time, request string) bool {
	return e.refusalsOf(now, request).N >= backoff.MaxRefusals
}

// countRefusals adds n refusals of a request.
func (e *Endpoint) countRefusals(now time.Time, request string, n uint8) {
	e.reg().learn().refusals.Add(now, request, n)
	e.saveRegistration = e.saveRegistration || e.shard.Env.level() >= format.Third
}

// formatRefusals stands for all requests that the device refuses for their format.
const formatRefusals = "serialization"

// retryFormats forgets the formats that a device has refused, because it registers and may have
// other firmware. It keeps them if the device registers so often that it would refuse too many requests.
func (e *Endpoint) retryFormats(now time.Time, relisted bool) {
	r := e.reg()
	if len(r.Refused) == 0 {
		return
	}
	// The device has refused each format once more than is counted, and would do so again.
	refused, counted := uint8(len(r.Refused)), e.refusalsOf(now, formatRefusals).N
	if relisted || counted == 0 || counted+2*refused <= backoff.MaxRefusals {
		e.countRefusals(now, formatRefusals, refused)
		r.Refused = nil
	}
}
