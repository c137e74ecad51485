package download

import (
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/firmware"
	"dormouse/actors/intake"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
)

// defaultSZX is the block size for a client that names none: 512 bytes.
const defaultSZX = 5

// maxBlocks is how many blocks the Block2 option can number (RFC 7959 section 2.2).
const maxBlocks = 1 << 20

// block is a CoAP request and what is known of its answer. It aliases no datagram.
type block struct {
	client  endpoint.DownloadClient
	arrived time.Time

	kind      coap.Type
	messageID uint16
	token     [8]byte
	tokenLen  uint8
	wanted    coap.Block
	wantsSize bool

	code     coap.Code
	transfer *transfer // with payload where code is 2.05
	payload  []byte
}

// parse reads a request for /f/{token}. code says whether it may be served.
func (b *block) parse(m *coap.Message) firmware.Token {
	b.kind, b.messageID, b.tokenLen = m.Type, m.MessageID, uint8(copy(b.token[:], m.Token))
	_, b.wantsSize = m.Option(coap.OptSize2)
	wanted, named, err := m.Block(coap.OptBlock2)
	if b.wanted = wanted; !named {
		b.wanted.SZX = defaultSZX
	}
	if most := coap.SZXFor(exchange.BlockSizeWithin(b.client.MaxMessage)); b.wanted.SZX > most {
		b.wanted.Num, b.wanted.SZX = b.wanted.Num<<(b.wanted.SZX-most), most // RFC 7959 section 2.4
	}
	_, segment, _ := m.Segments()
	token, ok := firmware.ParseToken(string(segment))
	switch {
	case !ok:
		b.code = coap.NotFound
	case m.Code != coap.GET:
		b.code = coap.MethodNotAllowed
	case err != nil:
		b.code = coap.BadRequest
	default:
		b.code = coap.Content
	}
	return token
}

func (b *block) offset() int64 { return int64(b.wanted.Offset()) }

// admit reports that the client may have the block of a transfer; else it sets code. An image
// that has more blocks than can be numbered is refused at once, not near its end.
func (b *block) admit(t *transfer) bool {
	switch {
	case b.client.Endpoint != 0 && b.client.Endpoint != t.Endpoint:
		b.code = coap.NotFound
	case b.offset() >= t.Image.Size, t.Image.Size > maxBlocks*int64(b.wanted.Size()):
		b.code = coap.BadRequest
	default:
		b.transfer = t
	}
	return b.code == coap.Content
}

// fill takes the payload from bytes that begin at the block.
func (b *block) fill(from []byte) { b.payload = from[:min(len(from), b.wanted.Size())] }

func (b *block) end() int64 { return b.offset() + int64(len(b.payload)) }

// cost is what a block counts toward the rate. Over DTLS it also takes two turns of an endpoint,
// on the loops that serve all other devices.
func (b *block) cost() int {
	if b.client.Endpoint != 0 {
		return 3
	}
	return 1
}

var octetStream = []byte{byte(lwm2m.FormatOpaque)}

// answer makes m the response. It is always piggybacked: nRF modems take no other.
func (b *block) answer(m *coap.Message) {
	intake.Answer(&coap.Message{Type: b.kind, MessageID: b.messageID, Token: b.token[:b.tokenLen]}, b.code, m)
	if b.code != coap.Content {
		return
	}
	image := &b.transfer.Image
	m.Add(coap.OptETag, etag(image))
	m.Add(coap.OptContentFormat, octetStream)
	m.AddBlock(coap.OptBlock2, coap.Block{Num: b.wanted.Num, SZX: b.wanted.SZX, More: b.end() < image.Size})
	if b.wanted.Num == 0 || b.wantsSize {
		m.AddUint(coap.OptSize2, uint32(image.Size))
	}
	m.Payload = b.payload
}
