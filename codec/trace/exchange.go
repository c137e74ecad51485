package trace

import (
	"bytes"
	"encoding/binary"
	"net/netip"
	"strings"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
)

// Message is one CoAP message, as who handles it knows it.
type Message struct {
	At     time.Time
	Device bool           // it came from the device
	Peer   netip.AddrPort // the device's address
	Local  netip.Addr     // the server's, where it is known
	Secure bool           // it travelled over DTLS
	Raw    []byte         // without DTLS

	Bootstrap bool // the server is the bootstrap server

	// About is what the payload of a response may be about: the paths of its request. None:
	// nobody knows. Of a request it is read from the message.
	About []lwm2m.Path
	Root  string // the alternate path that the device registered with

	Operation ids.Operation // that caused a request, 0 for none

	// Event is what happened in place of a message, such as a DTLS handshake; Raw is nil then.
	Event string

	Blanked bool // there were secrets in it: Blank
}

// Datagram is a message of an exchange. It has no secrets.
type Datagram struct {
	At     time.Time `json:"at"`
	Device bool      `json:"device,omitempty"` // it came from the device
	Raw    []byte    `json:"raw"`
}

// Exchange is what belongs together: a request with its repetitions and its answer, or a
// notification with its acknowledgement, or an event.
type Exchange struct {
	Number    uint64         `json:"number"` // ascending, also over nodes
	At        time.Time      `json:"at"`
	Peer      netip.AddrPort `json:"peer"`
	Local     netip.Addr     `json:"local,omitzero"`
	Secure    bool           `json:"secure,omitempty"`
	Bootstrap bool           `json:"bootstrap,omitempty"`
	About     string         `json:"about,omitempty"` // paths, with blanks between them
	Root      string         `json:"root,omitempty"`
	Operation ids.Operation  `json:"operation,omitempty"`
	Event     string         `json:"event,omitempty"`
	Blanked   bool           `json:"blanked,omitempty"` // there were secrets in it
	Said      []Datagram     `json:"said,omitempty"`
	Unkept    int            `json:"unkept,omitempty"` // repetitions beyond maxSaid
}

// maxSaid bounds the datagrams of an exchange: a request that is sent five times, with an
// answer and acknowledgement for each.
const maxSaid = 16

// header is what tells which messages belong together.
type header struct {
	kind  coap.Type
	code  coap.Code
	id    uint16
	token []byte
}

func headerOf(raw []byte) (h header, ok bool) {
	if len(raw) < 4 || raw[0]>>6 != 1 || len(raw) < 4+int(raw[0]&15) {
		return h, false
	}
	return header{coap.Type(raw[0] >> 4 & 3), coap.Code(raw[1]), binary.BigEndian.Uint16(raw[2:]), raw[4 : 4+raw[0]&15]}, true
}

// takes says that a datagram belongs to the exchange: it repeats one of it, acknowledges
// one, or answers its request.
func (x *Exchange) takes(d *Datagram) bool {
	h, ok := headerOf(d.Raw)
	if !ok || len(x.Said) == 0 {
		return false
	}
	for i := range x.Said {
		old, _ := headerOf(x.Said[i].Raw)
		switch same := x.Said[i].Device == d.Device; {
		case old.id != h.id:
		case same && bytes.Equal(x.Said[i].Raw, d.Raw), !same && h.kind >= coap.Acknowledgement && old.kind < coap.Acknowledgement:
			return true
		}
	}
	first, _ := headerOf(x.Said[0].Raw)
	return h.code.IsResponse() && h.kind < coap.Acknowledgement && first.code.IsRequest() && x.Said[0].Device != d.Device &&
		bytes.Equal(first.token, h.token) && x.answer() == nil
}

// answer is the response to the request that the exchange begins with, nil for none yet. A
// notification has none.
func (x *Exchange) answer() *Datagram {
	for i := range x.Said {
		if h, ok := headerOf(x.Said[i].Raw); ok && x.Said[i].Device != x.Said[0].Device && h.code != coap.Empty {
			return &x.Said[i]
		}
	}
	return nil
}

// add puts a datagram into the exchange.
func (x *Exchange) add(d Datagram, blanked bool) {
	x.Blanked = x.Blanked || blanked
	if len(x.Said) == maxSaid {
		x.Unkept++
		return
	}
	x.Said = append(x.Said, d)
}

// size is about what the exchange takes in memory.
func (x *Exchange) size() int {
	const exchange, datagram = 320, 56
	n := exchange + len(x.About) + len(x.Event)
	for i := range x.Said {
		n += datagram + len(x.Said[i].Raw)
	}
	return n
}

func pathsText(paths []lwm2m.Path) string {
	texts := make([]string, len(paths))
	for i, p := range paths {
		texts[i] = p.String()
	}
	return strings.Join(texts, " ")
}

func (x *Exchange) paths() (paths []lwm2m.Path) {
	for _, text := range strings.Fields(x.About) {
		if p, err := lwm2m.ParsePath(text); err == nil {
			paths = append(paths, p)
		}
	}
	return paths
}
