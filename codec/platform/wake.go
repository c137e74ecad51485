package platform

import (
	"encoding/json"
	"time"
)

// WakeFragment is the field of an operation that asks the server to wake the device through the tenant's webhook.
const WakeFragment = "dormouse_Wake"

// Wakes reports whether an operation with these fragments asks to wake its device.
func (f Fragments) Wakes() bool { return string(f.Get(WakeFragment)) == "true" }

// WithWake returns the fragments with the request to wake the device. If wakes is false, it changes nothing.
func (f Fragments) WithWake(wakes bool) Fragments {
	if !wakes {
		return f
	}
	return f.With(WakeFragment, json.RawMessage("true"))
}

// PrototypeWakes reports whether the prototype of a bulk operation asks to wake the devices.
func PrototypeWakes(prototype []byte) bool {
	fields, _ := ParseFragments(prototype) // an invalid prototype asks for nothing
	return fields.Wakes()
}

// Wake says what has become of a pending operation's request to wake its device.
type Wake struct {
	State  WakeState `json:"state"`
	Time   time.Time `json:"time,omitzero"`    // when the webhook was called, or when the server decided against a call
	Reason string    `json:"reason,omitempty"` // the provider's error, or why there was no call, as a clause without a full stop
	// Response is an excerpt, without secrets, of the response with which the provider has accepted the call.
	Response string `json:"response,omitempty"`
}

// WakeState is a machine-readable code for the progress of waking a device.
type WakeState string

// These constants are the valid values of WakeState.
const (
	WakeRequested WakeState = "REQUESTED"  // the webhook is called as soon as the device is asleep
	WakeCalling   WakeState = "CALLING"    // the provider has not responded yet
	WakeAccepted  WakeState = "WOKEN"      // the provider has accepted the call, and the device has not been heard since
	WakeHeard     WakeState = "HEARD"      // the device has sent a message since the call
	WakeFailed    WakeState = "FAILED"     // the provider has rejected the call, or could not be reached
	WakeUnknown   WakeState = "UNKNOWN"    // the provider may have accepted the call
	WakeNotCalled WakeState = "NOT_CALLED" // there was no call, for example because of a limit
)

// IsUnsuccessful reports whether there is no reason to expect the device any sooner than without waking. w may be nil.
func (w *Wake) IsUnsuccessful() bool {
	return w != nil && (w.State == WakeFailed || w.State == WakeNotCalled)
}

// Describe returns the state as a sentence. The function format writes a time.
func (w *Wake) Describe(format func(time.Time) string) string {
	switch w.State {
	case WakeRequested:
		return "The provider will be called to wake the device if it is asleep."
	case WakeCalling:
		return "The provider was called at " + format(w.Time) + " to wake the device, and has not responded yet."
	case WakeAccepted:
		return "The provider accepted the call to wake the device at " + format(w.Time) + ". The device has not been heard yet." + w.quoteResponse()
	case WakeHeard:
		return "The provider accepted the call to wake the device at " + format(w.Time) + ". The device has been heard since."
	case WakeFailed:
		return "Waking the device failed at " + format(w.Time) + ": " + w.Reason + "."
	case WakeUnknown:
		return "It is not known whether the provider accepted the call to wake the device at " + format(w.Time) + ": " + w.Reason + ". The call is not repeated."
	}
	return "The device was not woken, because " + w.Reason + "."
}

func (w *Wake) quoteResponse() string {
	if w.Response == "" {
		return ""
	}
	return " The provider's response was “" + w.Response + "”."
}

// Wake returns the progress of waking the operation's device, or nil if the operation is not waiting for that.
func (p *Operation) Wake() *Wake {
	if p.Waiting == nil {
		return nil
	}
	return p.Waiting.Wake
}
