package exchange

import (
	"fmt"
	"unicode/utf8"

	"dormouse/codec/coap"
)

// A DTLS client may limit the length of records (RFC 6066 section 4, RFC 8449), and a message
// must fit one record. A limit of 0 is none.

const (
	// blockOptions is the most that Block1 and Size1 add to a message, in bytes.
	blockOptions = 11
	// blockOverhead is the most that surrounds a block of firmware or of an answer: header,
	// token, path or ETag, Content-Format, and the options of blocks.
	blockOverhead = 40
)

// BlockSizeWithin returns the size of the largest block of firmware or of an answer that fits
// a message of limit bytes. It is from 16 to 1024.
func BlockSizeWithin(limit int) int {
	if limit == 0 {
		return DefaultBlockSize
	}
	return 16 << coap.SZXFor(limit-blockOverhead)
}

// ClipDiagnostic shortens the text of an encoded error response so that it fits the limit. Any
// other message is returned as it is.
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
		end = start - 1 // without the payload marker
	}
	return encoded[:end]
}

// begin prepares the payload of the request, in smaller blocks where Request.MaxMessage needs that.
func (x *outstanding) begin() error {
	total, szx, limit := len(x.req.Payload), x.params.szx(), x.req.MaxMessage
	if limit == 0 || total == 0 || x.req.Part != nil {
		return x.up.begin(total, szx)
	}
	m := x.req.message(x.token, true)
	x.req.setPayload(m, x.req.Payload[:1])
	room := limit - (length(m) - 1)
	err := x.up.begin(total, min(szx, coap.SZXFor(room-blockOptions)))
	if total > room {
		x.up.whole = true // it is never tried without blocks
	} else if total <= 16<<szx {
		x.up.blocked, x.up.whole = false, true
	}
	return err
}

// checkLength refuses a message of the request that the device would not take.
func (r *Request) checkLength(m *coap.Message) error {
	if r.MaxMessage == 0 || length(m) <= r.MaxMessage {
		return nil
	}
	return fmt.Errorf("%w: the request takes %d bytes, and the device takes DTLS records of at most %d", ErrTooLarge, length(m), r.MaxMessage)
}

func length(m *coap.Message) int {
	encoded, _ := m.Append(nil) // whoever sends it finds the error
	return len(encoded)
}
