// Package conn implements the server's connection to one device: everything between a datagram and the LwM2M meaning of
// the CoAP message in it. It owns the DTLS session, the message IDs, the detection of duplicate requests, the stored
// responses and the validation of a new address. It knows nothing of registrations, values or operations, and it cannot
// import package endpoint.
//
// Like the endpoint, a connection does no I/O and reads no clock. It adds writes and datagrams to an agenda.Effects
// value, and the datagrams leave only after the writes have been committed.
//
// # Parts
//
// The endpoint keeps the connection's [State] in memory, and its durable fields in the contact record ([Record]). For
// each call it binds both, together with a [Host] for callbacks, into a [Conn].
//
// The bootstrap server has no use for side sessions or changing addresses. It therefore uses only the two building
// blocks of a Conn: [Session], which is a DTLS session with its stored form, and [Exchanges], which holds message IDs
// and stored responses.
//
// # How a message is received
//
//	datagram ─▶ Conn.Receive ─▶ channel (plain or DTLS) ─▶ Host.Deliver ─▶ the endpoint
//	                                                                          │ for a request
//	            device ◀── stored response ◀── yes ── Conn.AnswerDuplicate ◀──┘
//	                                                       │ no
//	            device ◀── Conn.Respond ◀── the endpoint's handler
//
// A channel is one way to carry and protect messages. The plain channel delivers a datagram as it is, unless the device
// has credentials. The DTLS channel takes these steps:
//
//  1. It restores the session from the contact record if the session is not in memory.
//  2. It decrypts the datagram's records, and drops those that are forged or replayed. If none is left, it tries the
//     side sessions, which a device opens to download firmware (side.go).
//  3. It takes the source of the newest record as the device's address. Until a second datagram comes from a new
//     address, little may be sent there (address.go).
//  4. It ends the session if the device's certificate or raw public key is no longer accepted.
//  5. It parses each record as a CoAP message and delivers it as authenticated.
//
// The endpoint asks only whether a message is authenticated ([Received]) and what the channel can do ([Traits]). It does
// not ask whether DTLS is in use, so a further transport is another implementation of the interface in channel.go.
// The channels for TCP and TLS are in stream.go, and resumption.go keeps the DTLS session that a device may resume.
//
// # How a repeated Send is recognised
//
// Suppose that a device posts a Send with message ID 7, and that the server's 2.04 response is lost.
//
//  1. [Conn.AnswerDuplicate] computes the request's key, which consists of the message ID and a hash of the message's
//     type, code, token, options and payload. The hash is needed because a device that has restarted uses its IDs again.
//     For an unauthenticated message the hash also covers the source address. No response is stored under that key yet.
//  2. The endpoint stores the values and calls [Conn.Respond], which sends the 2.04 and keeps its unencrypted bytes
//     under the key. The last eight responses stay in memory.
//  3. At the end of the event, the endpoint writes the contact record, to which [Conn.AppendResponses] adds the last two
//     responses. The record is in the same atomic batch as the values, and the 2.04 leaves only after the commit. So
//     either both the values and the response are stored, or neither is.
//  4. The device retransmits the Send. Over DTLS it uses a new record number, so the replay window lets it pass.
//     AnswerDuplicate finds the key and sends the stored 2.04 again, in a new DTLS record. The values are not stored
//     a second time.
//
// If the endpoint has left memory before step 4, or the node has restarted, or another node has taken over the shard,
// [Conn.Load] reads the two responses from the contact record, and step 4 works in the same way. If the node failed
// before the commit, nothing was stored and the retransmission is handled as a new request.
//
// A response is kept for at most 247 seconds, or 145 seconds if the request was non-confirmable (RFC 7252, section
// 4.8.2). The responses to all requests share the places, so a Send is handled as new if it is repeated after eight
// newer responses. The contact record holds all eight only for a device that sends in bursts: if two more requests follow
// a Send within ten seconds, its response stays in the record ([Conn.ProtectLastResponse]). A new session discards all
// stored responses, because the device may have restarted, unless the session was resumed.
//
// A Send with more than 1024 values is stored in several batches, and its response is part of the last one. After a
// crash in between, the earlier parts are stored, and the retransmission is handled as a new request.
//
// Four related cases are left to the endpoint. It drops a copy of a message that directly follows the original in the
// same event. It drops a confirmable Send that has waited in a queue for so long that its response may be gone
// ([Conn.MayHaveForgottenResponse]). It leaves a Send unanswered while it has no capacity to store it. And it recognises
// a repeated notification, which is not a request, by the state of its observation.
//
// The stored bytes are described in docs/formats/endpoint.md, session.md and answers.md.
//
// # Signals for TCP connections
//
// An endpoint exchanges signals, such as [RelayClosed] and [RelayDrain], with the relay of its device's TCP connection
// (docs/formats/link.md).
//
// A signal is a non-confirmable datagram with a code of class 7. Most of the codes also have a meaning in RFC 8323, but
// these signals never come from a device or reach one. They are not acknowledged. If one is lost, the next message for
// the connection, or from it, causes it again. Nodes of different releases exchange the codes, so they must not change.
package conn
