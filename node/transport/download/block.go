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

// defaultSZX is the block size exponent that is used if the request has no Block2 option. It
// corresponds to 512 bytes.
const defaultSZX = 5

// maxBlocks is the number of distinct block numbers that the Block2 option can express (RFC 7959
// section 2.2).
const maxBlocks = 1 << 20

// block holds a CoAP request for one block of a firmware image, together with the response that is being
// built for it. It keeps no reference to the buffer of the request's datagram.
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
	transfer *transfer // set, together with payload, if code is 2.05
	payload  []byte
}

// parse fills b from a request for /f/{token}, and returns the download token. It sets b.code to 2.05
// if the request is valid, and to an error code otherwise.
func (b *block) parse(m *coap.Message) firmware.Token {
	b.kind = m.Type
	b.messageID = m.MessageID
	b.tokenLen = uint8(copy(b.token[:], m.Token))
	_, b.wantsSize = m.Option(coap.OptSize2)
	wanted, named, err := m.Block(coap.OptBlock2)
	b.wanted = wanted
	if !named {
		b.wanted.SZX = defaultSZX
	}
	if most := coap.SZXFor(exchange.BlockSizeWithin(b.client.MaxMessage)); b.wanted.SZX > most {
		// RFC 7959 section 2.4.
		b.wanted.Num = b.wanted.Num << (b.wanted.SZX - most)
		b.wanted.SZX = most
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

// admit reports whether the client may receive the requested block of the transfer t, and sets b.code
// to an error code if not. An image that has more than maxBlocks blocks is rejected immediately, rather
// than near the end of the download.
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

// fill sets the response's payload to the given image data, truncated to the requested block size. The data
// must start at the block's offset in the image.
func (b *block) fill(from []byte) { b.payload = from[:min(len(from), b.wanted.Size())] }

func (b *block) end() int64 { return b.offset() + int64(len(b.payload)) }

// cost returns how much a firmware block counts towards the download rate limit. A block over DTLS counts
// three times as much as a plain one. Its request must be decrypted and its response encrypted on a shard's
// event loop, which also serves all other devices.
func (b *block) cost() int {
	if b.client.Endpoint != 0 {
		return 3
	}
	return 1
}

var octetStream = []byte{byte(lwm2m.FormatOpaque)}

// answer writes the response for the block into m. The response is always piggybacked, because nRF
// modems do not accept separate responses.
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
