package conn

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/wire"
)

// AnswerDuplicate reports whether a request of the device has been handled before, and then sends the same response
// again. isAnswered is false if the original request got no response. The caller must handle a request that is not a
// duplicate, and pass r to Respond.
func (c Conn) AnswerDuplicate(
	now time.Time, path wire.ReturnPath, request *coap.Message, r *Received, fx *agenda.Effects,
) (isDuplicate, isAnswered bool) {
	// Unauthenticated senders are told apart by their addresses. An authenticated device is one sender everywhere.
	var sender uint32
	if !r.Authenticated {
		sender = HashAddress(path.Peer)
	}
	r.fingerprint = exchange.Fingerprint(sender, request)
	response, isDuplicate := c.State.exchanges.FindResponse(now, request, r.fingerprint)
	if len(response) == 0 {
		return isDuplicate, false
	}
	c.channel().send(c, path, response, fx)
	return true, true
}

// Respond answers a request that has passed AnswerDuplicate, and keeps the response for the request's duplicates. The
// response survives a restart only if the caller has the contact record written.
func (c Conn) Respond(
	now time.Time, path wire.ReturnPath, request *coap.Message, r Received, a exchange.Answer, fx *agenda.Effects,
) {
	var encoded []byte
	response := c.State.exchanges.BuildResponse(&c.Scratch.replier, request, a)
	if response != nil {
		encoded = c.Send(path, response, fx)
	}
	c.State.exchanges.KeepResponse(now, request, r.fingerprint, encoded)
}

// ProtectLastResponse follows Respond for a request that must not be handled twice, such as a Send whose values were
// stored. The response then stays in the contact record even if a burst of further requests follows.
func (c Conn) ProtectLastResponse() { c.State.exchanges.responses.MarkCritical() }

// MayHaveForgottenResponse reports whether a request that has waited since arrived could be a duplicate that
// AnswerDuplicate does not recognise, because newer responses may since have replaced all that were stored.
func (c Conn) MayHaveForgottenResponse(arrived, now time.Time) bool {
	return c.State.exchanges.responses.Between(arrived, now) >= storedResponses
}

// KeptResponses returns the number of responses in memory.
func (c Conn) KeptResponses() int { return c.State.exchanges.responses.Len() }
