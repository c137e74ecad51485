package roster

import (
	"bytes"
	"strconv"

	"dormouse/actors/endpoint"
	"dormouse/codec/filter"
	"dormouse/internal/radiocell"
	"dormouse/node/internal/devicedata/geo"
)

// facts are what a registration record says of a device. They are read into one buffer, which
// serves for the next device again.
type facts struct {
	name, endpoint, serial         []byte // name: "" where it is the endpoint's
	tenant                         []byte
	kind, firmware, hardware, cell []byte // kind: the type, "" for that of all devices
	hardwareVersion                []byte
	interval                       []byte // after how many minutes it is lost, "" where nobody said
	position                       geo.Point
	others                         [][]byte
	cut                            bool // something was too long, and is here in part

	buf      []byte
	revision []byte // of c8y_Hardware: the firmware of a device without c8y_Firmware
}

// Bounds of what is kept of a device; what is longer is looked up in its record.
const (
	maxText   = 255 // bytes
	maxOther  = 40
	maxOthers = 64
)

func (f *facts) read(g *endpoint.Glimpse) {
	*f = facts{buf: f.buf[:0], others: f.others[:0], endpoint: g.Name, tenant: g.Tenant}
	filter.Members(g.Fragments, func(name, value []byte) bool {
		switch string(name) {
		case "name":
			f.name = f.string(value)
		case "type":
			f.kind = f.string(value)
		case "owner":
		case "c8y_Hardware":
			f.members(value, member{"serialNumber", &f.serial}, member{"model", &f.hardware}, member{"revision", &f.revision}, member{"hardwareVersion", &f.hardwareVersion})
		case "c8y_Firmware":
			f.members(value, member{"version", &f.firmware})
		case "c8y_Position":
			f.position = geo.ParsePosition(value)
			if text := f.string(value); text != nil {
				f.others = append(f.others, text)
			}
		case radiocell.Fragment:
			at := len(f.buf)
			f.buf = radiocell.AppendName(f.buf, value)
			f.cell = f.buf[at:len(f.buf):len(f.buf)]
		default:
			if text := f.string(value); text != nil {
				f.others = append(f.others, text)
			}
		}
		return true
	})
	if g.Interval != 0 {
		at := len(f.buf)
		f.buf = strconv.AppendInt(f.buf, g.Interval, 10)
		f.interval = f.buf[at:len(f.buf):len(f.buf)]
	}
	if bytes.Equal(f.name, f.endpoint) {
		f.name = nil
	}
	if len(f.firmware) == 0 {
		f.firmware = f.revision
	}
	f.shorten()
}

// member is a member and where its text goes.
type member struct {
	name string
	to   *[]byte
}

func (f *facts) members(object []byte, wanted ...member) {
	filter.Members(object, func(name, value []byte) bool {
		for _, w := range wanted {
			if string(name) == w.name {
				*w.to = f.text(value)
			}
		}
		return true
	})
}

// text is a JSON string or number, nil for anything else.
func (f *facts) text(raw []byte) []byte {
	at := len(f.buf)
	text, ok := filter.AppendPlain(f.buf, raw)
	if !ok {
		return nil
	}
	f.buf = text
	return text[at:len(text):len(text)]
}

// string is a JSON string, nil for anything else.
func (f *facts) string(raw []byte) []byte {
	if len(raw) == 0 || raw[0] != '"' {
		return nil
	}
	return f.text(raw)
}

// shorten keeps what has room in a table.
func (f *facts) shorten() {
	for _, text := range []*[]byte{&f.name, &f.endpoint, &f.serial, &f.tenant, &f.kind, &f.firmware, &f.hardware, &f.hardwareVersion, &f.cell} {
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
	return appendTexts(dst, f.name, f.endpoint, f.serial)
}

func (f *facts) appendShared(dst []byte) []byte {
	dst = appendTexts(dst, f.tenant, f.kind, f.firmware, f.hardware, f.cell, f.interval, f.hardwareVersion)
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
