// Package devicetexts reads from a managed object the texts that filter words look at. So searches and
// alarm rules agree on which devices a filter means.
package devicetexts

import (
	"cmp"

	"dormouse/codec/filter"
	"dormouse/codec/words"
	"dormouse/internal/radiocell"
)

// DefaultType is the type of devices to which nobody gave another one.
const DefaultType = "c8y_lwm2m"

// Texts are those of one device, and empty where it has none. The next Read uses their memory again.
type Texts struct {
	Name, Serial, Type, Firmware, Hardware, Cell []byte
	Revision                                     []byte // of the hardware

	buf []byte
}

// Read takes the texts from the fragments of a device, and passes the other fragments on.
func (t *Texts) Read(fragments []byte, other func(name, value []byte)) {
	*t = Texts{buf: t.buf[:0]}
	var reported []byte // the firmware of a device without c8y_Firmware
	filter.Members(fragments, func(name, value []byte) bool {
		switch string(name) {
		case "name":
			t.Name = t.Unquote(value)
		case "type":
			t.Type = t.Unquote(value)
		case "c8y_Hardware":
			t.members(value, member{"serialNumber", &t.Serial}, member{"model", &t.Hardware}, member{"revision", &reported}, member{"hardwareVersion", &t.Revision})
		case "c8y_Firmware":
			t.members(value, member{"version", &t.Firmware})
		case radiocell.Fragment:
			at := len(t.buf)
			t.buf = radiocell.AppendName(t.buf, value)
			t.Cell = t.buf[at:len(t.buf):len(t.buf)]
		default:
			other(name, value)
		}
		return true
	})
	if len(t.Firmware) == 0 {
		t.Firmware = reported
	}
}

// Describe returns a device as filter words see it, without its status and groups.
func Describe(endpoint, fragments []byte) words.Device {
	var t Texts
	t.Read(fragments, func(_, _ []byte) {})
	return words.Device{
		Name: string(t.Name), Endpoint: string(endpoint), Serial: string(t.Serial), Type: cmp.Or(string(t.Type), DefaultType),
		Firmware: string(t.Firmware), Hardware: string(t.Hardware), Revision: string(t.Revision), Cell: string(t.Cell),
	}
}

// member is a member and where its text goes.
type member struct {
	name string
	to   *[]byte
}

func (t *Texts) members(object []byte, wanted ...member) {
	filter.Members(object, func(name, value []byte) bool {
		for _, w := range wanted {
			if string(name) == w.name {
				*w.to = t.text(value)
			}
		}
		return true
	})
}

// text is a JSON string or number, nil for anything else.
func (t *Texts) text(raw []byte) []byte {
	at := len(t.buf)
	text, ok := filter.AppendPlain(t.buf, raw)
	if !ok {
		return nil
	}
	t.buf = text
	return text[at:len(text):len(text)]
}

// Unquote returns the text of a JSON string, nil for anything else.
func (t *Texts) Unquote(raw []byte) []byte {
	if len(raw) == 0 || raw[0] != '"' {
		return nil
	}
	return t.text(raw)
}
