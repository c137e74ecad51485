package conn

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/operations"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
)

// The endpoint decides what to ask the device, and an exchange.Client retransmits the request and assembles its
// response. The connection supplies the message IDs. An ID is committed before the message that carries it leaves, so
// the server does not use it for another request after a restart.

// SeedIDs makes the message IDs of a new device begin at a random value.
func (c Conn) SeedIDs(random uint32) {
	c.State.exchanges.SeedIDs(random)
	*c.Record.MessageID = c.State.exchanges.LastID()
}

// StartRequest has the client begin a request. If firstBlock is not nil, it is the first block of a response that has
// already arrived, and the request fetches the remaining blocks.
func (c Conn) StartRequest(
	now time.Time, client *exchange.Client, r *exchange.Request, firstBlock *coap.Message, random uint32,
) exchange.Out {
	if firstBlock != nil {
		return client.FetchRest(now, r, firstBlock, &c.State.exchanges.ids, random)
	}
	return c.State.exchanges.StartRequest(now, client, r, random)
}

// MatchResponse offers a message to the client, and reports whether it belongs to the client's request.
func (c Conn) MatchResponse(now time.Time, client *exchange.Client, m *coap.Message) (out exchange.Out, isMatch bool) {
	return c.State.exchanges.MatchResponse(now, client, m)
}

// SaveUsedIDs marks the record as changed if a new message ID has been used. A retransmission thus causes no write.
func (c Conn) SaveUsedIDs() {
	if c.State.exchanges.LastID() != *c.Record.MessageID {
		*c.Record.Changed = true
	}
}

// AcknowledgesLastMessage reports whether m is an empty ACK or a Reset for the server's newest message.
func (c Conn) AcknowledgesLastMessage(m *coap.Message) bool {
	return m.Code == coap.Empty && m.MessageID == c.State.exchanges.LastID()
}

// IsFollowUp reports whether m continues the client's request with a further message, such as the next block.
func IsFollowUp(client *exchange.Client, m *coap.Message) bool {
	return m.MessageID != client.MessageID()
}

// IdentifyRequest returns the ID of the request that the client has just begun.
func IdentifyRequest(client *exchange.Client, r *exchange.Request) agenda.RequestID {
	return agenda.RequestID{MessageID: client.MessageID(), Token: string(r.Token)}
}

// NoteAttempt stores the ID of that request in an operation's attempt, for RepeatAttempt.
func NoteAttempt(a *operations.Attempt, client *exchange.Client, r *exchange.Request) {
	id := IdentifyRequest(client, r)
	a.MessageID = id.MessageID
	a.Token = id.Token
}

// RepeatAttempt gives a request the identity of an earlier attempt. If the device has received that attempt, it
// recognises the request as a duplicate and does not execute it again.
func RepeatAttempt(r *exchange.Request, a *operations.Attempt) {
	r.Token = []byte(a.Token)
	r.MessageID = a.MessageID
	r.UseMessageID = true
}

// IsRepeatedAttempt reports whether RepeatAttempt was applied to a request.
func IsRepeatedAttempt(r *exchange.Request) bool { return r.UseMessageID }
