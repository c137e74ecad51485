// Package overload decides which work an overloaded node postpones or rejects, and in which order.
//
// Load is measured as the backlog of a loop (a goroutine that serves several shards): the events that are queued, plus
// the events whose writes are not yet committed. The package reads no clock and does no locking. docs/overload.md
// describes the effect on devices.
//
// # The overload queue
//
// A [WaitingRoom] holds the datagrams that a node cannot process yet, without parsing them.
//
//	tenant A  urgent  ─ ○
//	          crowded ─ ○
//	          usual   ─ ○ ─ ○ ─ ○ ─ ○      ○ is a place: the datagrams of one device, oldest first
//	          cold    ─ ○ ─ ○
//	tenant B  usual   ─ ○ ─ ○
//
// Each waiting device has one place (a queue slot) in one of its tenant's lines. Tenants are served round robin, and so
// are the lines of each tenant, except for the cold line, which comes last. All datagrams in a place leave together, so
// a device's datagrams stay in order. Queued datagrams are never evicted: a full queue rejects new ones.
//
// A device moves to the urgent line when the server is waiting for its response, for the next block of a transfer, or
// for its first message after a handshake, so that an exchange in progress does not wait behind devices that have just
// woken up.
package overload
