package endpoint

import (
	"time"

	"dormouse/actors/overload"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
)

// behind reports that the node's backlog has reached a step of package overload.
func (e *Env) behind(step int) bool { return e.Backlog != nil && e.Backlog() >= step }

// returnGap is the time between two devices of a shard that were told to come again.
const returnGap = 5 * time.Millisecond

// shed answers 5.03 to a Send that exceeds its tenant's share of an overloaded node. A body
// that has begun to come in blocks is paid for, and goes on.
func (e *Endpoint) shed(now time.Time, d *Datagram, fx *Effects) bool {
	s := e.shard
	if !s.Env.behind(overload.LimitSends) || s.allowance.Spend(now, e.common().Tenant, len(d.Message.Payload)) || e.Waiting() {
		return false
	}
	e.contacted(now)
	e.reply(now, d, e.unavailable(now), fx)
	fx.notice(SendPostponed, e.name(), "")
	return true
}

// unavailable is a 5.03 that says when to try again.
func (e *Endpoint) unavailable(now time.Time) exchange.Answer {
	maxAge := e.shard.spread.MaxAge(now, returnGap, e.shard.Env.Random())
	return exchange.Answer{Code: coap.ServiceUnavailable, Format: lwm2m.FormatNone, Options: []coap.Option{maxAge}}
}
