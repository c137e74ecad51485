package agenda

import (
	"errors"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/exchange"
)

// End describes how a request to a device ended. The task that sent the request receives exactly one
// End.
type End struct {
	// Result is the result of the CoAP exchange. If the server stopped the request, Result describes
	// the lack of a response up to that point.
	*exchange.Result
	Stop   Stop
	Waited time.Duration
	Prompt bool // the request was sent right when a message arrived from the device
	// Delivery describes the datagram that has ended the request. If there is none, only Asked is set.
	Delivery Delivery
}

// Stop is the reason why the server ended a request before its CoAP exchange was complete. The zero
// value means that the server did not stop the request.
type Stop uint8

const (
	Registered   Stop = iota + 1 // the device sent a Register instead of the response
	SignedOff                    // the device sent a De-register instead of the response
	Yielded                      // the request gave way to another request that somebody is waiting for
	Withdrawn                    // the request has become unnecessary, or the device is unreachable
	Disconnected                 // the device's connection or session has ended, or the device has begun a new one
)

// ErrInterrupted is the error of a request that the server has given up, because the device has repeatedly disconnected
// or registered instead of responding. The outcome of such a request is exchange.Broken.
var ErrInterrupted = errors.New("the device repeatedly lost its connection or registered again instead of responding")

// InterruptedTooOften reports whether the request has ended with ErrInterrupted. A bad network may have been the cause.
func (e End) InterruptedTooOften() bool { return errors.Is(e.Err, ErrInterrupted) }

// Answered reports whether the device responded, regardless of the response code.
func (e End) Answered() bool { return e.Outcome == exchange.Answered }

// Succeeded reports whether the device responded with a success code (2.xx).
func (e End) Succeeded() bool { return e.Answered() && e.Response.Code.IsSuccess() }

// Is reports whether the device responded with the given code.
func (e End) Is(code coap.Code) bool { return e.Answered() && e.Response.Code == code }

// Busy reports whether the device asked the server to try again later, by responding with 5.03 or 4.29.
func (e End) Busy() bool { return e.Is(coap.ServiceUnavailable) || e.Is(coap.TooManyRequests) }

// Unheard reports whether the device did not even acknowledge the request, which suggests that it may
// be asleep.
func (e End) Unheard() bool { return e.Outcome == exchange.NotAcknowledged }

// Lost reports whether the request got no response, with or without an ACK. Such a request may be sent
// again.
func (e End) Lost() bool { return e.Unheard() || e.Outcome == exchange.NotAnswered }

// Describe says in words how the request has ended, such as "answered 4.04".
func (e End) Describe() string {
	switch {
	case e.Answered():
		return "answered " + e.Response.Code.String()
	case e.Err != nil:
		return e.Err.Error()
	}
	return e.Outcome.String()
}

// CutOff reports whether the device had enough time to respond, but sent a Register or a De-register
// instead.
func (e End) CutOff() bool {
	return (e.Stop == Registered || e.Stop == SignedOff) && e.Waited >= exchange.DefaultAckTimeout
}
