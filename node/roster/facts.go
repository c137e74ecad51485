package roster

import (
	"bytes"
	"strconv"

	"dormouse/actors/endpoint"
	"dormouse/internal/devicetexts"
	"dormouse/node/internal/devicedata/geo"
)

// facts are what a registration record says of a device. They are read into one buffer, which
// serves for the next device again.
type facts struct {
	devicetexts.Texts // Name is empty where it is the endpoint's
	endpoint, tenant  []byte
	interval          []byte // after how many minutes it is lost, "" where nobody said
	position          geo.Point
	others            [][]byte
	cut               bool // something was too long, and is here in part
}

// Bounds of what is kept of a device; what is longer is looked up in its record.
const (
	maxText   = 255 // bytes
	maxOther  = 40
	maxOthers = 64
)

func (f *facts) read(g *endpoint.Glimpse) {
	*f = facts{Texts: f.Texts, others: f.others[:0], interval: f.interval[:0], endpoint: g.Name, tenant: g.Tenant}
	f.Read(g.Fragments, func(name, value []byte) {
		if string(name) == "c8y_Position" {
			f.position = geo.ParsePosition(value)
		}
		if text := f.Unquote(value); text != nil && string(name) != "owner" {
			f.others = append(f.others, text)
		}
	})
	if g.Interval != 0 {
		f.interval = strconv.AppendInt(f.interval, g.Interval, 10)
	}
	if bytes.Equal(f.Name, f.endpoint) {
		f.Name = nil
	}
	f.shorten()
}

// shorten keeps what has room in a table.
func (f *facts) shorten() {
	for _, text := range []*[]byte{&f.Name, &f.endpoint, &f.Serial, &f.tenant, &f.Type, &f.Firmware, &f.Hardware, &f.Revision, &f.Cell} {
		if len(*text) > maxText {
			*text, f.cut = (*text)[:maxText], true
		}
	}
	if len(f.others) > maxOthers {
		f.others, f.cut = f.others[:maxOthers], true
	}
	for i, text := range f.others {
		f.others[i] = text[:min(len(text), maxOther)]
	}
}

// Texts of a device lie in two cards: one of its own, and one that is the same for many.

func (f *facts) appendOwn(dst []byte) []byte {
	return appendTexts(dst, f.Name, f.endpoint, f.Serial)
}

func (f *facts) appendShared(dst []byte) []byte {
	dst = appendTexts(dst, f.tenant, f.Type, f.Firmware, f.Hardware, f.Cell, f.interval, f.Revision)
	return appendTexts(append(dst, byte(len(f.others))), f.others...)
}

func appendTexts(dst []byte, texts ...[]byte) []byte {
	for _, text := range texts {
		dst = append(append(dst, byte(len(text))), text...)
	}
	return dst
}

// textAt is one of the texts that lie behind one another.
func textAt(cards string, at uint32, n int) string {
	cards = cards[at:]
	for range n {
		cards = cards[1+int(cards[0]):]
	}
	return cards[1:][:cards[0]]
}

// othersAt visits the further texts of a shared card.
func othersAt(cards string, at uint32, visit func(string) (more bool)) {
	cards = cards[at:]
	for range sharedOthers {
		cards = cards[1+int(cards[0]):]
	}
	n := cards[0]
	for cards = cards[1:]; n > 0 && visit(cards[1:][:cards[0]]); n-- {
		cards = cards[1+int(cards[0]):]
	}
}

// places in the cards.
const (
	ownName = iota
	ownEndpoint
	ownSerial
)
const (
	sharedTenant = iota
	sharedType
	sharedFirmware
	sharedHardware
	sharedCell
	sharedInterval
	sharedHardwareVersion
	sharedOthers
)
