package exchange

import (
	"fmt"
	"unicode/utf8"

	"dormouse/codec/coap"
)

// A DTLS client may limit the length of records (RFC 6066 section 4, RFC 8449), and each CoAP message
// must fit into one record. In this file, a limit of 0 means that there is no limit.

const (
	// blockOptions is the maximum number of bytes that the Block1 and Size1 options add to a message.
	blockOptions = 11
	// blockOverhead is the maximum number of bytes that a message needs in addition to a block of
	// firmware or of a response: the header, token, path or ETag, Content-Format and block options.
	blockOverhead = 40
)

// BlockSizeWithin returns the largest CoAP block size, from 16 to 1024 bytes, at which a block of
// firmware or of a response fits into a message of limit bytes. It returns DefaultBlockSize if limit is
// 0.
func BlockSizeWithin(limit int) int {
	if limit == 0 {
		return DefaultBlockSize
	}
	return 16 << coap.SZXFor(limit-blockOverhead)
}

// ClipDiagnostic truncates the diagnostic text of an encoded CoAP error response so that the message
// fits into limit bytes. It returns any other message unchanged, and does nothing if limit is 0.
func ClipDiagnostic(encoded []byte, limit int) []byte {
	if limit == 0 || len(encoded) <= limit {
		return encoded
	}
	var m coap.Message
	if coap.Parse(encoded, &m) != nil || !m.Code.IsResponse() || m.Code.IsSuccess() || len(m.Payload) == 0 {
		return encoded
	}
	start, end := len(encoded)-len(m.Payload), limit
	for end > start && !utf8.RuneStart(encoded[end]) {
		end--
	}
	if end <= start {
		end = start - 1 // no text fits, so remove the payload marker too
	}
	return encoded[:end]
}

// begin prepares to send the request's payload. It reduces the block size if necessary to keep each
// message within Request.MaxMessage.
func (x *outstanding) begin() error {
	total := len(x.req.Payload)
	szx := x.params.szx()
	limit := x.req.MaxMessage
	if limit == 0 || total == 0 || x.req.Part != nil {
		return x.up.begin(total, szx)
	}
	m := x.req.message(x.token, true)
	x.req.setPayload(m, x.req.Payload[:1])
	room := limit - (length(m) - 1)
	err := x.up.begin(total, min(szx, coap.SZXFor(room-blockOptions)))
	if total > room {
		x.up.whole = true // never retry the payload without blocks
	} else if total <= 16<<szx {
		x.up.blocked = false
		x.up.whole = true
	}
	return err
}

// checkLength returns an error wrapping ErrTooLarge if the encoded message m is longer than MaxMessage,
// the longest message that the device accepts.
func (r *Request) checkLength(m *coap.Message) error {
	if r.MaxMessage == 0 || length(m) <= r.MaxMessage {
		return nil
	}
	return fmt.Errorf("%w: the request has %d bytes, but the device accepts DTLS records of at most %d bytes", ErrTooLarge, length(m), r.MaxMessage)
}

func length(m *coap.Message) int {
	encoded, _ := m.Append(nil) // an encoding error is reported when the message is sent
	return len(encoded)
}
