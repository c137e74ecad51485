// Package relaysignal names the signals that an endpoint exchanges with the relay of its device's TCP connection
// (docs/formats/link.md).
//
// A signal is a non-confirmable datagram with a code of class 7. Most of the codes also have a meaning in RFC 8323, but
// these signals never come from a device or reach one. They are not acknowledged. If one is lost, the next message for
// the connection, or from it, causes it again. Nodes of different releases exchange the codes, so they must not change.
package relaysignal

import "dormouse/codec/coap"

// The signals for an endpoint.
const (
	// StillOpen says that the connection whose request waits for the device's previous connection is still open.
	StillOpen coap.Code = 7<<5 | 1
	// NotWritten says that the request with the signal's token was not written, because the connection is ending or its
	// node is down.
	NotWritten coap.Code = 7<<5 | 2
	// Closed says that the connection has closed. A token names a request that was not written for that reason.
	Closed coap.Code = 7<<5 | 4
)

// The signals for a relay.
const (
	// RepeatSoon asks for the request with the signal's message ID again. The endpoint is waiting for the device's
	// previous connection.
	RepeatSoon coap.Code = 7<<5 | 3
	// Drain has the connection closed once the device's messages are delivered. The payload is the reason.
	Drain coap.Code = 7<<5 | 4
	// CloseNow has the connection closed at once. The payload is the reason.
	CloseNow coap.Code = 7<<5 | 5
	// NoRoom says that the notification with the signal's message ID cannot be stored now.
	NoRoom coap.Code = 7<<5 | 6
)

// Postpones reports whether a datagram for a relay says that the relay must deliver a message again.
func Postpones(datagram []byte) bool {
	return len(datagram) > 1 && (coap.Code(datagram[1]) == RepeatSoon || coap.Code(datagram[1]) == NoRoom)
}
