package endpoint

import (
	"slices"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
)

// refusedFormat takes note of a format that the device answered with 4.06 or
// 4.15, and reports whether there is another one to try.
func (e *Endpoint) refusedFormat(refused lwm2m.Format, code coap.Code) bool {
	if code != coap.NotAcceptable && code != coap.UnsupportedContentFormat {
		return false
	}
	if refused == lwm2m.FormatNone || slices.Contains(e.reg().Refused, refused) {
		return false
	}
	e.refuses(refused)
	return true
}

// refuses remembers a format for this registration; FormatNone is none.
func (e *Endpoint) refuses(f lwm2m.Format) {
	if f != lwm2m.FormatNone && !slices.Contains(e.reg().Refused, f) && len(e.reg().Refused) < maxRefused {
		e.reg().Refused = append(e.reg().Refused, f)
		e.saveRegistration = true
	}
}

// maxRefused is above the number of formats that there are.
const maxRefused = 16
