package device

import (
	"bytes"
	"errors"
	"fmt"

	"dormouse/codec/coap"
	"dormouse/codec/exchange"
)

// translator converts between the datagrams of a simulated device and the frames of one connection.
type translator struct {
	messageIDs exchange.MIDs // of the datagrams that the device receives

	// These fields describe the device's latest request. A device has only one request under way.
	hasRequest   bool
	requestID    uint16
	requestToken []byte
}

// fromDevice returns the frame for a datagram, or nil if TCP needs none. For a confirmable notification, it also returns
// the acknowledgement that the device must receive once the frame has been written.
func (t *translator) fromDevice(datagram []byte) (frame, acknowledgement []byte) {
	var m coap.Message
	if coap.Parse(datagram, &m) != nil || m.Code == coap.Empty {
		return nil, nil
	}
	switch {
	case m.Type != coap.Confirmable:
	case !m.Code.IsRequest():
		acknowledgement, _ = exchange.Ack(&m).Append(nil) // an empty message can always be encoded
	case t.hasRequest && m.MessageID == t.requestID: // a retransmission
		return nil, nil
	default:
		t.hasRequest = true
		t.requestID = m.MessageID
		t.requestToken = bytes.Clone(m.Token)
	}
	return encodeFrame(&m), acknowledgement
}

// toDevice returns the datagram for a request or a response of the server.
func (t *translator) toDevice(f coap.Frame) []byte {
	switch {
	case f.Code.IsRequest():
		return f.AppendDatagram(nil, coap.Confirmable, t.messageIDs.Next())
	case t.hasRequest && bytes.Equal(f.Token, t.requestToken):
		return f.AppendDatagram(nil, coap.Acknowledgement, t.requestID)
	}
	return f.AppendDatagram(nil, coap.NonConfirmable, t.messageIDs.Next())
}

// answerSignal returns the frame that answers a signal, or nil. It returns an error if the signal ends the connection.
func answerSignal(f coap.Frame) (answer []byte, err error) {
	signal, err := f.Signal()
	switch {
	case err != nil:
		return nil, err
	case f.Code == coap.Ping:
		return encodeFrame(&coap.Message{Code: coap.Pong, Token: f.Token}), nil
	case f.Code == coap.Release:
		return nil, errors.New("the server released the connection")
	case f.Code == coap.Abort:
		return nil, fmt.Errorf("the server aborted the connection: %q", signal.Diagnostic)
	}
	return nil, nil
}

// encodeFrame encodes a message that has been parsed, or that this package has made.
func encodeFrame(m *coap.Message) []byte {
	frame, err := m.AppendFrame(nil)
	if err != nil {
		panic(err) // the options of such a message ascend, and its token has at most eight bytes
	}
	return frame
}
