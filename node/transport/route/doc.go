// Package route determines which device a datagram belongs to, and passes it on to that device's endpoint.
//
// A [Router] parses a datagram only as far as that requires. It responds itself to messages that need no endpoint:
// pings, malformed messages and requests for unknown paths. A signpost is a stored routing entry that maps a source
// address or a Connection ID to an endpoint.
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
// A [Dispatcher] feeds the Router and the Guard from the sockets and from other nodes. An [Egress] sends datagrams to devices.
//
// Routing keeps no state for a peer, except for the Registers that wait during a storm ([RegisterQueue]) and the
// tenants of endpoints under overload ([TenantCache]).
//
// # Waiting for a leader
//
// A [Room] holds the datagrams of a shard while no leader is known: between two leaderships, or until a newly elected
// leader accepts events. It holds a limited number of datagrams, each for a limited time.
//
// Each datagram either leaves once, or is dropped and counted. The datagrams of a shard leave in the order of their
// arrival, and before those that arrive while they are leaving. A Room does not retransmit, and does not know whether
// the node to which it sends still leads the shard. That node has a Room too.
//
// # Addresses that change hands
//
// A request does not name its device, so whichever unencrypted device uses the address carries it out. The signpost of
// an address names the device that has announced itself from there last. Before a request leaves, an [AddressGuard]
// compares that device with the request's device. The check needs no state of its own, so it also holds if the address
// has had many users, if a device has been moved to another tenant, and if an earlier release has written the signpost.
//
// With exclusive addresses, the shell tells a device when it loses its address. In a cluster with one tenant, most
// requests therefore need no check.
//
// # Unused signposts
//
// An endpoint removes its own signposts, but nobody waits for that, so a signpost stays behind if a node fails or is
// overloaded at that moment. A [Sweeper] removes such entries. An entry and its device usually belong to different
// shards, and the device can return to an address at any time. The sweep therefore takes three steps:
//
//  1. The entry's shard starts to watch for requests to set the entry.
//  2. The device's shard commits a write, and then checks the device's records. They now include every event that
//     asked for the entry before step 1, because an event hands over its batch before it asks for an entry.
//  3. The entry's shard removes the entry, unless it has been asked to set the entry since step 1.
//
// # Which device gets an unencrypted Send
//
// A Send belongs to the device whose Register or Update arrived last at the cluster from the same address, even if that
// request is then delayed. While that request is unanswered, for up to 30 seconds after its last transmission, the
// receiving node passes the Sends from the address to the same device. After a change of leader, the new leader drops a
// late Send that arrived before the registration that now uses its address. It also drops a Register, or an Update or
// Send from a new address, that had waited for a second or more.
//
// Values or requests can still reach the wrong device, until the right device sends its next Update, if:
//
//   - the new user of an address has sent no readable Register or Update from it;
//   - a request of the previous user is delayed in the network, and arrives after that of the new user;
//   - in a cluster, the requests of both users arrive within about 10 ms, or within up to 3 seconds if the clocks
//     differ that much;
//   - the address changes hands within 30 seconds of an unanswered request, and its datagrams reach different nodes;
//   - a request leaves before the server has responded to the new user's Register or Update;
//   - within one tenant, the previous user's last Update is handled only after the new user's request has arrived.
//
// A Send that has not been processed yet when its address changes hands is dropped.
package route
