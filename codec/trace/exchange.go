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

// Message is one CoAP message to be recorded, with the context known to the component that sent or
// received it.
type Message struct {
	At     time.Time
	Device bool           // true if the device sent the message
	Peer   netip.AddrPort // the device's address
	Local  netip.Addr     // the server's address, if known
	Secure bool           // true if the message was sent over DTLS or TLS
	TCP    bool           // true if the device is connected over TCP or TLS
	Raw    []byte         // the CoAP message, without DTLS encryption

	Bootstrap bool // true if the server involved is the bootstrap server

	// About lists the paths of the request that a response belongs to, and is empty if they are
	// unknown. For a request, Blank fills it in from the message itself.
	About []lwm2m.Path
	Root  string // the alternate path that the device registered with

	Operation ids.Operation // the operation that caused the request; 0 if there is none

	// Event describes something other than a CoAP message, such as a DTLS handshake. Raw is nil if
	// Event is set.
	Event string

	Blanked bool // true if Blank redacted secrets in the message
}

// Datagram is one recorded CoAP message of an Exchange, with its secrets redacted.
type Datagram struct {
	At     time.Time `json:"at"`
	Device bool      `json:"device,omitempty"` // true if the device sent the message
	Raw    []byte    `json:"raw"`
}

// Exchange is a group of related CoAP messages: a request with its retransmissions and response, or a
// notification with its acknowledgement. It can also represent a single event, such as a DTLS
// handshake.
type Exchange struct {
	Number    uint64         `json:"number"` // increases with each exchange, even across nodes
	At        time.Time      `json:"at"`
	Peer      netip.AddrPort `json:"peer"`
	Local     netip.Addr     `json:"local,omitzero"`
	Secure    bool           `json:"secure,omitempty"`
	TCP       bool           `json:"tcp,omitempty"`
	Bootstrap bool           `json:"bootstrap,omitempty"`
	About     string         `json:"about,omitempty"` // the LwM2M paths concerned, separated by spaces
	Root      string         `json:"root,omitempty"`
	Operation ids.Operation  `json:"operation,omitempty"`
	Event     string         `json:"event,omitempty"`
	Blanked   bool           `json:"blanked,omitempty"` // true if secrets were redacted
	Said      []Datagram     `json:"said,omitempty"`
	Unkept    int            `json:"unkept,omitempty"` // the number of retransmissions dropped because of maxDatagrams
}

// protocol names the connection of an exchange. It does not apply to unencrypted UDP, which has no connection.
func (x *Exchange) protocol() string {
	switch {
	case x.TCP && x.Secure:
		return "TLS"
	case x.TCP:
		return "TCP"
	}
	return "DTLS"
}

// maxDatagrams is the maximum number of datagrams kept per exchange. It is enough for a request that is sent
// five times, with a response and an acknowledgement each time.
const maxDatagrams = 16

// header holds the CoAP header fields and the token, which determine the exchange that a message
// belongs to.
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

// takes reports whether the datagram d belongs to the exchange, because it retransmits or acknowledges
// one of the exchange's messages, or responds to its request.
func (x *Exchange) takes(d *Datagram) bool {
	h, ok := headerOf(d.Raw)
	if !ok || len(x.Said) == 0 {
		return false
	}
	for i := range x.Said {
		old, _ := headerOf(x.Said[i].Raw)
		switch same := x.Said[i].Device == d.Device; {
		case old.id != h.id:
		case h.code.IsResponse() && !bytes.Equal(old.token, h.token): // it is not the response (RFC 7252, 5.3.2)
		case same && bytes.Equal(x.Said[i].Raw, d.Raw), !same && h.kind >= coap.Acknowledgement && old.kind < coap.Acknowledgement:
			return true
		}
	}
	first, _ := headerOf(x.Said[0].Raw)
	return h.code.IsResponse() && h.kind < coap.Acknowledgement && first.code.IsRequest() && x.Said[0].Device != d.Device &&
		bytes.Equal(first.token, h.token) && x.answer() == nil
}

// answer returns the response to the request that started the exchange. It returns nil if no response
// has arrived yet, or if the exchange is a notification.
func (x *Exchange) answer() *Datagram {
	for i := range x.Said {
		if h, ok := headerOf(x.Said[i].Raw); ok && x.Said[i].Device != x.Said[0].Device && h.code != coap.Empty {
			return &x.Said[i]
		}
	}
	return nil
}

// add appends the datagram d to the exchange. If the exchange already has the maximum of maxDatagrams datagrams, d
// is only counted. The argument blanked is true if secrets were redacted in d.
func (x *Exchange) add(d Datagram, blanked bool) {
	x.Blanked = x.Blanked || blanked
	if len(x.Said) == maxDatagrams {
		x.Unkept++
		return
	}
	x.Said = append(x.Said, d)
}

// size returns the approximate memory use of the exchange in bytes.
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
