// Package intake classifies a device's CoAP message by its purpose, and decides how to reject a message that has none.
// It asks for no state, and keeps none: what it refuses costs nobody memory.
//
//	POST /rd, POST and DELETE /rd/LOC   registration (OMA Core 6.2)
//	POST /dp                            Send (OMA Core 6.4.4)
//	responses, empty ACK, RST           what the device answers us
//
// Over plain CoAP node/transport/route asks before there is an owner; over DTLS the owner
// does, once its session has opened the record. The limits of RFC 7252 hold:
// what is rejected is answered with a Reset where it was Confirmable, and
// ignored where it was not.
package intake
