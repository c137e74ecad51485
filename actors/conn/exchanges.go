package conn

import (
	"net/netip"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/exchange"
)

const (
	// storedResponses is how many responses are normally written to the store, because most devices have only one exchange
	// under way. While the device's state is in memory, exchange.MaxAnswers responses are kept.
	storedResponses = 2
	// burstTime tells whether a device may have several exchanges under way. If storedResponses requests follow a Send
	// within this time, the device may still be waiting for the Send's response, which therefore stays in the store. The
	// time covers two retransmissions (RFC 7252, section 4.8), and the second by which stored times are rounded.
	burstTime = 10 * time.Second
)

// Exchanges holds what CoAP's message layer remembers about one device: the server's last message ID, and the responses
// to the device's recent requests (RFC 7252, section 4.5). The zero value is ready for use.
type Exchanges struct {
	responses exchange.Answers
	ids       exchange.MIDs
}

// Load restores the values that LastID and AppendResponses have returned. It keeps no part of responses.
func (x *Exchanges) Load(lastID uint16, responses []byte) (err error) {
	x.ids.Last = lastID
	x.responses, err = exchange.ParseAnswers(responses)
	return err
}

// SeedIDs makes the message IDs of a new device begin at a random value (RFC 7252, section 4.4).
func (x *Exchanges) SeedIDs(random uint32) { x.ids.Last = uint16(random) }

// LastID returns the message ID that the server has used last.
func (x *Exchanges) LastID() uint16 { return x.ids.Last }

// AppendResponses appends the stored form of the newest responses that the device may still ask for again.
func (x *Exchanges) AppendResponses(dst []byte, now time.Time) []byte {
	return x.responses.Append(dst, now, max(storedResponses, x.responses.Overtaken(now, storedResponses, burstTime)))
}

// StartRequest has the client begin a request, with the next message ID unless the request repeats an earlier one.
func (x *Exchanges) StartRequest(now time.Time, c *exchange.Client, r *exchange.Request, random uint32) exchange.Out {
	return c.Start(now, r, &x.ids, random)
}

// MatchResponse offers a message to the client, and reports whether it belongs to the client's request. The client may
// continue the request with further message IDs.
func (x *Exchanges) MatchResponse(now time.Time, c *exchange.Client, m *coap.Message) (out exchange.Out, isMatch bool) {
	return c.Handle(now, m, &x.ids)
}

// BuildResponse returns the message that answers a request, or nil if the request is non-confirmable and wants no
// response. The message is valid until the replier is used again.
func (x *Exchanges) BuildResponse(replier *exchange.Replier, request *coap.Message, a exchange.Answer) *coap.Message {
	return replier.Reply(request, a, &x.ids)
}

// FindResponse reports whether a request is a duplicate, and returns the encoded response to the original. The response
// is empty if none was sent. fingerprint is the request's exchange.Fingerprint.
func (x *Exchanges) FindResponse(now time.Time, request *coap.Message, fingerprint uint32) ([]byte, bool) {
	return x.responses.Lookup(now, fingerprint, request.MessageID)
}

// KeepResponse keeps a copy of an encoded response, which may be empty, for the duplicates of its request.
func (x *Exchanges) KeepResponse(now time.Time, request *coap.Message, fingerprint uint32, response []byte) {
	x.responses.Remember(now, fingerprint, request.MessageID, request.Type == coap.Confirmable, response)
}

func (x *Exchanges) forgetResponses() { x.responses = exchange.Answers{} }

// HashAddress shortens a sender's address for exchange.Fingerprint. Fingerprints are stored, so the hash (FNV-1a) must be
// the same on every node and after a restart.
func HashAddress(p netip.AddrPort) uint32 {
	const offsetBasis, prime = 2166136261, 16777619
	h := uint32(offsetBasis)
	for _, b := range p.Addr().As16() {
		h = (h ^ uint32(b)) * prime
	}
	h = (h ^ uint32(p.Port()>>8)) * prime
	return (h ^ uint32(p.Port()&0xff)) * prime
}
