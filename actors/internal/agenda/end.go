// Package agenda has the types that all of an endpoint's own work shares. Own work is what the server
// asks a device without a user's command. The package does no I/O; ARCHITECTURE.md has the table of that work.
package agenda

import (
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/exchange"
)

// End says how a request ended. Its task gets exactly one.
type End struct {
	// Result is that of the exchange. For a request that the server has stopped, it is the silence so far.
	*exchange.Result
	Stop   Stop
	Waited time.Duration
	Prompt bool // it began as the device spoke
}

// Stop is why the server has ended a request before its exchange has. The zero Stop says that it has not.
type Stop uint8

const (
	Registered Stop = iota + 1 // a Register came in the place of the answer
	SignedOff                  // a De-register did
	Yielded                    // it made way for a request that somebody waits for
	Withdrawn                  // it is not wanted any more, or the device cannot be reached
)

// Answered reports that the device has answered, with whatever code.
func (e End) Answered() bool { return e.Outcome == exchange.Answered }

// Succeeded reports an answer of class 2.
func (e End) Succeeded() bool { return e.Answered() && e.Response.Code.IsSuccess() }

// Is reports an answer with this code.
func (e End) Is(code coap.Code) bool { return e.Answered() && e.Response.Code == code }

// Busy reports an answer that asks to try again later.
func (e End) Busy() bool { return e.Is(coap.ServiceUnavailable) || e.Is(coap.TooManyRequests) }

// Unheard reports that not even an ACK has come. The device may sleep.
func (e End) Unheard() bool { return e.Outcome == exchange.NotAcknowledged }

// Lost reports silence, with an ACK or without. The request may go out again.
func (e End) Lost() bool { return e.Unheard() || e.Outcome == exchange.NotAnswered }

// CutOff reports that the device had time to answer, and has registered or signed off instead.
func (e End) CutOff() bool {
	return (e.Stop == Registered || e.Stop == SignedOff) && e.Waited >= exchange.DefaultAckTimeout
}
