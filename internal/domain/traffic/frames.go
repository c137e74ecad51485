package traffic

import "dormouse/codec/coap"

// FrameLength returns how many bytes a message takes on a TCP connection (RFC 8323, section 3.2), given the datagram in
// which the connection's relay and the endpoint exchange it. It returns 0 for a datagram that has no counterpart on the
// connection, such as an empty acknowledgement.
func FrameLength(datagram []byte) int {
	const datagramHeader, frameHeader, signalClass = 4, 2, 7
	if len(datagram) < datagramHeader || coap.Code(datagram[1]) == coap.Empty || datagram[1]>>5 == signalClass {
		return 0
	}
	token := int(datagram[0] & 0x0f)
	body := len(datagram) - datagramHeader - token
	length := frameHeader + token + body
	switch {
	case body >= 65805:
		return length + 4
	case body >= 269:
		return length + 2
	case body >= 13:
		return length + 1
	}
	return length
}
