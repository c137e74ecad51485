package endpoint

import (
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
)

// behind reports whether the node is overloaded at least to the given level, which is a constant of package overload
// such as overload.PostponeReads.
func (e *Env) behind(step int) bool { return e.Backlog != nil && e.Backlog() >= step }

// returnGap is the spacing between the retry times given to devices that are rejected with 5.03 Service Unavailable. It
// keeps them from all retrying at once.
const returnGap = 5 * time.Millisecond

// unavailable returns a 5.03 response whose Max-Age option tells the device when to retry.
func (e *Endpoint) unavailable(now time.Time) exchange.Answer {
	maxAge := e.shard.spread.MaxAge(now, returnGap, e.shard.Env.Random())
	return exchange.Answer{Code: coap.ServiceUnavailable, Format: lwm2m.FormatNone, Options: []coap.Option{maxAge}}
}
