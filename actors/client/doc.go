// Package client combines the two state machines that the server runs for one LwM2M client, the endpoint and the
// bootstrap session, each of which serves its own listeners.
//
//	                 ┌── listener of the LwM2M server ────▶ endpoint.Endpoint
//	event ──▶ Client ┤
//	                 └── listener of the bootstrap server ─▶ bootstrap.Session, and its DTLS session
//
// So a bootstrap has the shard, loop, timers and commits of its endpoint, and goes on
// at whichever node leads that shard. It promises what actors/shell asks of a cell, and
// that the two parts know nothing of one another but the signposts that they share. The
// bootstrap is made with its first event; until then a Client costs one test of a byte.
//
// Its record is described in docs/formats/bootstrap.md.
package client
