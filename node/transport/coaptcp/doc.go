// Package coaptcp serves CoAP over TCP and TLS (RFC 8323). It owns the connections of one node, and passes their
// messages to the endpoints, which may be on any node.
//
// Inside a cluster, messages travel over UDP and may be dropped by full queues, because devices on UDP retransmit. A
// device on TCP never does. For each connection, a relay therefore acts as a device on UDP towards the endpoint:
//
//	device ── TCP ── connection (goroutines) ── relay (state machine) ── datagrams ── endpoint
//
//	frame with a request or a response ─▶ confirmable datagram, repeated until the endpoint acknowledges it
//	frame with the response            ◀─ piggybacked response
//	frame with a request               ◀─ confirmable request, which the relay writes only once
//	any other frame after that request ─▶ empty ACK
//	Ping, Pong or empty frame          ─▶ CoAP ping
//
// The endpoint's detection of duplicates, its effect rule and its failover thus work as they do over UDP, and a connection
// survives a change of its shard's leader. The relay itself answers the signals of RFC 8323. The endpoint's side is in
// actors/conn/stream.go.
//
// A connection that is idle has one goroutine, which reads. A second one exists only while there is something to write.
// Nothing that a client does or fails to do can block a caller of [Server.Send].
package coaptcp
