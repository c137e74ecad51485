package coaptcp

import (
	"slices"

	"dormouse/codec/coap"
)

// custodyPing is a Ping whose Pong must wait until the endpoint has acknowledged all earlier messages (RFC 8323, section
// 5.4.1). The endpoint acknowledges a message only after it has committed the message's values.
type custodyPing struct {
	token string
	after uint64 // the number of the last message before the Ping
}

// confirmCustody answers the Pings that wait for no message any more. The option Custody covers all earlier messages of
// the connection, so no Pong has it once a message has been dropped. A rejected notification costs only the next
// Pong its option, because cancelling an observation is normal.
func (r *relay) confirmCustody(out *output) {
	q := &r.inbox
	isEarlier := func(m inbound) bool { return m.number <= q.pings[0].after }
	for len(q.pings) > 0 && !slices.ContainsFunc(q.messages, isEarlier) && !slices.ContainsFunc(q.postponed, isEarlier) {
		pong := coap.Message{Code: coap.Pong, Token: []byte(q.pings[0].token)}
		if !q.hasDropped && !q.hasRejected {
			pong.Add(coap.OptCustody, nil)
		}
		if !r.isClosed {
			out.write(&pong)
		}
		q.pings = withoutFirst(q.pings)
		q.hasRejected = false
	}
}
