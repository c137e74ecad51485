package waking

import (
	"encoding/binary"
	"strconv"
)

// The LwM2M specification gives an example of the following bytes in its appendix "Example of Trigger Message from
// Server". The example is a WAP Push over SMS.
const (
	// userDataHeader addresses the SMS to port 2948. The sender may choose the originating port.
	userDataHeader = "\x06\x05\x04\x0b\x84\xc0\x02"
	// pushHeader is a WSP Push for the application x-wap-application:lwm2m.dm.
	pushHeader = "\x01\x06\x03\xc4\xaf\x9a"
)

// Trigger returns the CoAP message that executes the Registration Update Trigger, /1/x/8, of an instance of the LwM2M
// Server object. It is a confirmable POST with a token of four bytes.
func Trigger(instance, messageID uint16, token uint32) []byte {
	const confirmableWithToken, post, uriPath = 0x44, 0x02, 11
	m := binary.BigEndian.AppendUint16([]byte{confirmableWithToken, post}, messageID)
	m = binary.BigEndian.AppendUint32(m, token)
	x := strconv.Itoa(int(instance))
	m = append(m, uriPath<<4|1, '1', byte(len(x)))
	return append(append(m, x...), 1, '8')
}
