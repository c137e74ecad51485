// Package outbound is how a node calls servers whose addresses its users enter, such as
// decoders and the hosts of firmware packages.
//
// A Guard connects only to public addresses and to the networks that the operator allows,
// and makes HTTP clients that dial through it. Sign lets the other server check who calls.
// A Breaker pauses the calls to a server that keeps failing.
//
// The package neither queues nor repeats a call: each service has its own rules for that.
package outbound
