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
package route
