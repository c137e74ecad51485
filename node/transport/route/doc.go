// Package route reads a datagram as far as is needed to know whose it is, and
// answers what needs no owner: pings, malformed messages, unknown paths.
//
//	plain CoAP (Router)
//	request  POST /rd?ep=NAME       the endpoint of that name
//	         POST, DELETE /rd/LOC   the endpoint that the location names
//	         POST /dp               whose signpost the peer's address is
//	response with our token         the endpoint whose handle is in the token
//	ACK, RST without a token        whose signpost the peer's address is
//
//	DTLS (Guard)
//	record of epoch 0, of a handshake under way    node/transport/dtls
//	tls12_cid record                               whose signpost the Connection ID is
//	any other record                               whose signpost the peer's address is
//
//	TCP and TLS (Router.Forwarded)
//	any message                                    the endpoint that node/transport/coaptcp has named
//
// It keeps nothing of a peer, but for the Registers that wait in a storm (RegisterQueue)
// and the tenants of endpoints under overload (TenantCache).
//
// The code in addressguard.go and addressguard_sharing.go keeps the requests for an unencrypted device from reaching another device.
//
// A request does not name its device, so whoever uses the address carries it out. The signpost of an address names the
// device that has announced itself from there last. Before a request leaves, a Guard compares that device with the
// request's device. The check needs no state of its own, so it also holds if the address has had many users, if a
// device has been moved to another tenant, and if an earlier release has written the signpost.
//
// With exclusive addresses, the shell tells a device when it loses its address. In a cluster with one tenant, most
// requests therefore need no check.
//
// The code in signposts.go sweeps the routing entries (signposts) that no device uses any more. An endpoint removes its own
// entries, but nobody waits for that, so an entry stays behind if a node fails or is overloaded at that moment.
//
// An entry and its device usually belong to different shards, and the device can return to an address at any time. The
// sweep therefore removes an entry in three steps:
//
//  1. The entry's shard starts to watch for requests to set the entry.
//  2. The device's shard commits a write, and then checks the device's records. They now include every event that
//     asked for the entry before step 1, because an event hands over its batch before it asks for an entry.
//  3. The entry's shard removes the entry, unless it has been asked to set the entry since step 1.
//
// The code in waiting_hall.go and waiting_room.go is the room in which datagrams of devices wait while nobody is
// known to lead their shard: between two leaderships, or until a leader that was
// elected takes events.
//
// It promises that a datagram leaves once or is dropped and counted, and that those
// of a shard leave in the order in which they came, also before what comes while
// they leave. It holds a bounded number of them, each for a bounded time. It does
// not repeat, and it does not know whether a leader that it sends to still leads:
// that one has a room too.
package route
