package endpoint

import (
	"slices"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
)

// refusedFormat records a content format that the device has rejected with 4.06 or 4.15. It reports whether the
// rejection is new, so that the request can be retried in another format.
func (e *Endpoint) refusedFormat(refused lwm2m.Format, code coap.Code) bool {
	if code != coap.NotAcceptable && code != coap.UnsupportedContentFormat {
		return false
	}
	if refused == lwm2m.FormatNone || slices.Contains(e.reg().Refused, refused) {
		return false
	}
	e.noteRejectedFormat(refused)
	return true
}

// noteRejectedFormat remembers a rejected content format for the current registration. It ignores FormatNone.
func (e *Endpoint) noteRejectedFormat(f lwm2m.Format) {
	if f != lwm2m.FormatNone && !slices.Contains(e.reg().Refused, f) && len(e.reg().Refused) < maxRefused {
		e.reg().Refused = append(e.reg().Refused, f)
		e.saveRegistration = true
	}
}

// maxRefused limits the list of rejected formats. It is larger than the number of formats that exist.
const maxRefused = 16
