package endpoint

import (
	"time"

	"dormouse/actors/agenda"
)

func (e *Endpoint) refusalsOf(now time.Time, request string) agenda.BackoffCount {
	if e.reg().learned == nil {
		return agenda.BackoffCount{}
	}
	return e.reg().learned.refusals.Of(now, request)
}

// isRequestPaused reports whether the device has rejected a request so often that the server has stopped sending it for
// now.
func (e *Endpoint) isRequestPaused(now time.Time, request string) bool {
	return e.refusalsOf(now, request).N >= agenda.MaxRefusals
}

// countRefusals adds n to the number of times that the device has rejected a request.
func (e *Endpoint) countRefusals(now time.Time, request string, n uint8) {
	e.reg().learn().refusals.Add(now, request, n)
	e.saveRegistration = true
}

// formatRefusals is the name of the counter that tracks how often a device has rejected any content format.
const formatRefusals = "serialization"

// retryFormats clears the list of content formats that a device has rejected. It is called when the device registers
// again, because new firmware may support them. The list is kept if retries have already caused too many rejections.
func (e *Endpoint) retryFormats(now time.Time, relisted bool) {
	r := e.reg()
	if len(r.Refused) == 0 {
		return
	}
	// The device has rejected each format once more than the counter shows, and a retry would repeat these rejections.
	refused, counted := uint8(len(r.Refused)), e.refusalsOf(now, formatRefusals).N
	if relisted || counted == 0 || counted+2*refused <= agenda.MaxRefusals {
		e.countRefusals(now, formatRefusals, refused)
		r.Refused = nil
	}
}
