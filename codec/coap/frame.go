package coap

import (
	"errors"
	"fmt"

	"github.com/plgd-dev/go-coap/v3/message"
	"github.com/plgd-dev/go-coap/v3/message/codes"
	tcpcoder "github.com/plgd-dev/go-coap/v3/tcp/coder"
)

// Over TCP and TLS, a message travels in a frame (RFC 8323, section 3.2). A frame has a length instead of the version,
// type and message ID of a datagram. Its token, options and payload are encoded in the same way:
//
//	length 4 bits | token length 4 bits | extended length 0, 1, 2 or 4 bytes | code | token | options | payload

// MaxFramePrefix is the largest result of FramePrefixLen.
const MaxFramePrefix = 5

// FramePrefixLen returns how many bytes at the beginning of a frame determine its length. first is the first of them.
func FramePrefixLen(first byte) int {
	switch first >> 4 {
	case 13:
		return 2
	case 14:
		return 3
	case 15:
		return 5
	}
	return 1
}

// FrameLen returns the length in bytes of the whole frame that begins with prefix. It returns an error that wraps
// ErrFormat if prefix is shorter than FramePrefixLen, or announces a token of more than 8 bytes.
func FrameLen(prefix []byte) (int64, error) {
	if len(prefix) == 0 || len(prefix) < FramePrefixLen(prefix[0]) {
		return 0, fmt.Errorf("%w: the length of the frame is incomplete", ErrFormat)
	}
	prefix = prefix[:FramePrefixLen(prefix[0])]
	tokenLen := int64(prefix[0] & 15)
	if tokenLen > message.MaxTokenSize {
		return 0, fmt.Errorf("%w: the token has %d bytes, but at most 8 are allowed", ErrFormat, tokenLen)
	}
	var extension int64
	for _, b := range prefix[1:] {
		extension = extension<<8 | int64(b)
	}
	bodyLen := int64(prefix[0] >> 4)
	switch bodyLen {
	case 13:
		bodyLen = tcpcoder.MessageLength13Base + extension
	case 14:
		bodyLen = tcpcoder.MessageLength14Base + extension
	case 15:
		bodyLen = tcpcoder.MessageLength15Base + extension
	}
	const codeLen = 1
	return int64(len(prefix)) + codeLen + tokenLen + bodyLen, nil
}

// Frame is a message from a TCP connection. Its slices alias the bytes that were parsed.
type Frame struct {
	Code  Code
	Token []byte
	Body  []byte // the encoded options and the payload, which have not been checked
}

// ParseFrame splits exactly one frame into its parts. An error wraps ErrFormat.
func ParseFrame(data []byte) (Frame, error) {
	var header tcpcoder.MessageHeader
	headerLen, err := tcpcoder.DefaultCoder.DecodeHeader(data, &header)
	if err != nil {
		return Frame{}, fmt.Errorf("%w: %w", ErrFormat, err)
	}
	if int64(header.MessageLength) != int64(len(data)) {
		return Frame{}, fmt.Errorf("%w: the frame announces %d bytes, but has %d", ErrFormat, header.MessageLength, len(data))
	}
	return Frame{Code: Code(header.Code), Token: header.Token, Body: data[headerLen:]}, nil
}

// AppendDatagram appends the frame's message in the form of a datagram, which Parse can read.
func (f Frame) AppendDatagram(dst []byte, t Type, messageID uint16) []byte {
	const version1 = 1 << 6
	dst = append(dst, version1|byte(t)<<4|byte(len(f.Token)), byte(f.Code), byte(messageID>>8), byte(messageID))
	return append(append(dst, f.Token...), f.Body...)
}

// AppendFrame appends the message as a frame, which has no type and no message ID. It fails for a token of more than 8
// bytes, and for options that do not ascend.
func (m *Message) AppendFrame(dst []byte) ([]byte, error) {
	if !m.ascending() {
		return dst, errors.New("cannot encode a frame whose options are not in ascending order")
	}
	raw := message.Message{Token: m.Token, Options: m.Options, Code: codes.Code(m.Code), Payload: m.Payload}
	start := len(dst)
	size, err := tcpcoder.DefaultCoder.Size(raw)
	if err == nil {
		dst = append(dst, make([]byte, size)...)
		_, err = tcpcoder.DefaultCoder.Encode(raw, dst[start:])
	}
	if err != nil {
		return dst[:start], fmt.Errorf("cannot encode the frame %s: %w", m.Code, err)
	}
	return dst, nil
}
