// Package load generates load with very many minimal simulated devices, which cost so little that a measurement shows
// the server's cost. The devices register, and then update, send or notify in turn. They do so either as fast as a
// given number of exchanges in flight allows (closed loop), or at a fixed rate regardless of the server (open loop).
//
//	work (who is next) ─▶ exchanges (one per slot) ─▶ socket ─▶ server
//	pace (when)              ▲    │ wheel: repetitions    │
//	                         └────┴─────── answers ◀──────┘
//	                              └▶ tally ─▶ Result
//
// One goroutine does all of it. A device is some eighty bytes and no
// goroutine; every one has an IPv4 address of its own in 127.0.0.0/8, as the
// server must tell devices apart by address, and all of them share one socket.
// Requests are Confirmable and are repeated as RFC 7252 section 4.2 says.
//
// With DTLS, sessions (one small secure.Link per device) lie before the socket:
//
//	Handshake ─▶ shaker (a secure.Initiator each) ─▶ sessions ◀──▶ exchanges
//
// They are made by Handshake and at no other time, and a device that moves, as a
// NAT makes it, sends from address after address.
//
// The devices understand nothing but the start of an observation: package
// device has those that do. docs/decisions/load-generators.md explains
// why they are separate from the devices of scenario/virtual.
package load
