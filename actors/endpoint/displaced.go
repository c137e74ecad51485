package endpoint

import (
	"time"

	"dormouse/actors/operations"
	"dormouse/codec/exchange"
	"dormouse/codec/format"
	"dormouse/codec/wire"
)

// AddressTaken tells an unencrypted device's endpoint that another device has announced itself from the same address.
// A request does not name its device, so the other device would carry it out. The endpoint therefore sends no
// requests until its own device's next Register or Update. It does so from format level 5 on.
type AddressTaken struct {
	Sign wire.Sign // identifies the address
	At   time.Time // when the other device's request arrived
	// Reply gets nil when the endpoint can no longer send requests to the address.
	Reply func(error)

	// The remaining fields do not travel between nodes. ByOtherTenant means that the other device belongs to another tenant.
	ByOtherTenant bool
	// Withheld is the token of a request of which one transmission has not been sent for that reason, or nil.
	Withheld []byte
}

func (ev *AddressTaken) refuse(err error) { ev.Reply(err) }

func (ev *AddressTaken) handle(e *Endpoint, now time.Time, fx *Effects) {
	connHost{e}.RequestNotWritten(ev.Withheld)
	hasAddress := e.known && e.at.Registered && e.Knows(ev.Sign)
	// The event may have been delayed. In doubt, the device keeps its address: the stored time is rounded down.
	hasReturned := e.at.LastUpdate.Add(time.Millisecond).After(ev.At)
	// Clients that share one socket on purpose tell their requests apart by their alternate paths.
	if e.shard.Env.level() < format.Fifth || !hasAddress || hasReturned || !ev.ByOtherTenant && e.reg().Objects.Root != "" {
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

// forgetWithheldAttempt handles a request that an earlier AddressTaken has stopped while the request was being checked.
// If the withheld transmission was its only one, even an Execute may be sent again.
func (e *Endpoint) forgetWithheldAttempt(token []byte, fx *Effects) {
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
