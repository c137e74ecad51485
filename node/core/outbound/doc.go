// Package outbound lets a node safely call servers whose addresses users have entered, such as decoder
// services and the hosts of firmware packages.
//
// A Guard connects only to public addresses and to networks that the operator allows, and NewClient
// creates HTTP clients that connect through a Guard. Sign adds a signature with which the server can
// authenticate the caller. A Breaker pauses the calls to a server that keeps failing.
//
// The package neither queues nor retries calls, because each service has its own rules for that.
package outbound
