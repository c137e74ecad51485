package endpoint

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/operations"
	"dormouse/codec/exchange"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Recipient describes the registration to which a request is sent.
type Recipient = agenda.Recipient

// GuardedRequest is an unencrypted request whose address may have to be checked before it is sent.
type GuardedRequest struct {
	Recipient
	Endpoint ids.Endpoint
	Path     wire.ReturnPath
	Datagram []byte    // it must be copied to be retained
	Expiry   time.Time // the request must not leave after this time, unless it is zero
}

// AddressTaken is the event that reports that another device now uses the network address of an unencrypted device. The
// server stops sending requests to that address, because the wrong device would execute them. Sending resumes at the
// original device's next Register or Update.
type AddressTaken struct {
	Sign wire.Sign // identifies the address
	At   time.Time // when the other device's request arrived
	// Reply gets nil when the endpoint can no longer send requests to the address.
	Reply func(error)

	// IsCompared is true if the sender has compared the two devices, and found that they must not share the address.
	// This field and Withheld are not included when the event is sent to another node.
	IsCompared bool
	// Withheld is the token of a request of which one transmission was blocked because another device may have
	// the address. It is nil if no request was blocked.
	Withheld []byte
}

func (ev *AddressTaken) refuse(err error) { ev.Reply(err) }

func (ev *AddressTaken) handle(e *Endpoint, now time.Time, fx *Effects) {
	connHost{e}.RequestNotWritten(ev.Withheld)
	hasAddress := e.known && e.at.Registered && e.Knows(ev.Sign)
	// The event may have been delayed. In doubt, the device keeps its address: the stored time is rounded down.
	hasReturned := e.at.LastUpdate.Add(time.Millisecond).After(ev.At)
	// Clients with different alternate paths may share one socket. The address guard compares the paths before each request.
	if !hasAddress || hasReturned || !ev.IsCompared && e.reg().Objects.Root != "" {
		// The reply must not wait for this endpoint's earlier events. If two devices have swapped their addresses, each
		// endpoint's Update is waiting for the other's reply.
		e.skipConclude = true
		ev.Reply(nil)
		return
	}
	replyError(ev.Reply, nil, fx)
	if e.at.Displaced {
		e.forgetWithheldAttempt(ev.Withheld, fx)
		return
	}
	e.interrupt(now, fx)
	e.traceSessionEvent("another device has taken the address", fx)
	e.at.Displaced = true
	e.retrying = false
	e.saveContact = true
}

// forgetWithheldAttempt marks the request with the given CoAP token as never sent, if its only transmission was
// blocked. This makes it safe to send the request again even if it is not idempotent.
func (e *Endpoint) forgetWithheldAttempt(token []byte, fx *Effects) {
	// The request was blocked because another device has the address. An earlier AddressTaken event has stopped it.
	op := e.attempted(token)
	if op == nil {
		return
	}
	sent := op.Attempt.Sent
	if op.Updated.Sub(sent) < exchange.DefaultAckTimeout && e.at.LastContact.Before(sent) {
		op.Attempt = operations.Attempt{}
		e.putOperation(op, fx)
	}
}
