package searchindex

import (
	"bytes"
	"strconv"

	"dormouse/actors/endpoint"
	"dormouse/internal/domain/attributes"
	"dormouse/internal/domain/search"
	"dormouse/node/service/geo"
)

// facts holds the searchable attributes extracted from a device's registration record. Its buffers are
// reused for the next device.
type facts struct {
	search.DeviceTexts // Name is empty if it equals the endpoint name
	endpoint, tenant   []byte
	interval           []byte // minutes of silence until the device counts as lost; empty if not set
	position           geo.Point
	attributes         []byte // the bytes of an attributes.Set
	others             [][]byte
	cut                bool // at least one attribute was too long and has been truncated
}

// Limits on the texts that a table keeps for a device. A search that depends on longer texts must read
// the device's record.
const (
	maxText   = 255 // bytes
	maxOther  = 40
	maxOthers = 64
)

// read replaces the contents of f with the attributes from the registration record g.
func (f *facts) read(g *endpoint.Glimpse) {
	*f = facts{DeviceTexts: f.DeviceTexts, others: f.others[:0], interval: f.interval[:0], endpoint: g.Name, tenant: g.Tenant,
		attributes: f.attributes[:0]}
	f.Read(g.Fragments, func(name, value []byte) {
		if string(name) == "c8y_Position" {
			f.position = geo.ParsePosition(value)
		}
		if string(name) == attributes.Fragment {
			f.attributes = attributes.AppendSet(f.attributes[:0], value)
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

// shorten truncates a device's searchable texts to the lengths that a Table can store. It sets f.cut if it
// truncates a standard attribute, such as the name, or drops some of the additional texts in f.others
// entirely.
func (f *facts) shorten() {
	for _, text := range []*[]byte{&f.Name, &f.endpoint, &f.Serial, &f.tenant, &f.Type, &f.Firmware, &f.Hardware, &f.Revision, &f.Cell} {
		if len(*text) > maxText {
			*text = (*text)[:maxText]
			f.cut = true
		}
	}
	if len(f.others) > maxOthers {
		f.others = f.others[:maxOthers]
		f.cut = true
	}
	for i, text := range f.others {
		f.others[i] = text[:min(len(text), maxOther)]
	}
}

// A device's texts are stored in two "cards", which are sequences of length-prefixed strings. One card
// belongs to the device alone; the other is shared by all devices with the same attributes.

func (f *facts) appendOwn(dst []byte) []byte {
	return f.appendAttributes(appendTexts(dst, f.Name, f.endpoint, f.Serial))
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

// textAt returns the string with index n from a card, which is a sequence of strings that are each preceded
// by a length byte. The argument at is the offset of the card within cards.
func textAt(cards string, at uint32, n int) string {
	cards = cards[at:]
	for range n {
		cards = cards[1+int(cards[0]):]
	}
	return cards[1:][:cards[0]]
}

// othersAt calls visit for each of a device's additional searchable texts (facts.others), until visit returns
// false. The argument at is the offset within cards of the device's shared card, the encoded list of strings
// that ends with these texts.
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

// These are the indexes of the texts in a device's own card, the encoded list of strings that belong to that
// device alone. The next block indexes the card that devices with equal attributes share.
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
