package endpoint

import (
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
)

// behind reports that the node's backlog has reached a step of package overload.
func (e *Env) behind(step int) bool { return e.Backlog != nil && e.Backlog() >= step }

// returnGap is the time between two devices of a shard that were told to come again.
const returnGap = 5 * time.Millisecond

// unavailable is a 5.03 that says when to try again.
func (e *Endpoint) unavailable(now time.Time) exchange.Answer {
	maxAge := e.shard.spread.MaxAge(now, returnGap, e.shard.Env.Random())
	return exchange.Answer{Code: coap.ServiceUnavailable, Format: lwm2m.FormatNone, Options: []coap.Option{maxAge}}
}
