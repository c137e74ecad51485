package conn

import "dormouse/codec/coap"

// The signals for an endpoint.
const (
	// RelayStillOpen says that the connection whose request waits for the device's previous connection is still open.
	RelayStillOpen coap.Code = 7<<5 | 1
	// RelayNotWritten says that the request with the signal's token was not written, because the connection is ending or its
	// node is down.
	RelayNotWritten coap.Code = 7<<5 | 2
	// RelayClosed says that the connection has closed. A token names a request that was not written for that reason.
	RelayClosed coap.Code = 7<<5 | 4
)

// The signals for a relay.
const (
	// RelayRepeatSoon asks for the request with the signal's message ID again. The endpoint is waiting for the device's
	// previous connection.
	RelayRepeatSoon coap.Code = 7<<5 | 3
	// RelayDrain has the connection closed once the device's messages are delivered. The payload is the reason.
	RelayDrain coap.Code = 7<<5 | 4
	// RelayCloseNow has the connection closed at once. The payload is the reason.
	RelayCloseNow coap.Code = 7<<5 | 5
	// RelayNoRoom says that the notification with the signal's message ID cannot be stored now.
	RelayNoRoom coap.Code = 7<<5 | 6
)

// RelayPostpones reports whether a datagram for a relay says that the relay must deliver a message again.
func RelayPostpones(datagram []byte) bool {
	return len(datagram) > 1 && (coap.Code(datagram[1]) == RelayRepeatSoon || coap.Code(datagram[1]) == RelayNoRoom)
}
