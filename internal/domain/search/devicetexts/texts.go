// Package devicetexts extracts from a device's managed object the texts that search filters match
// against. Device searches and alarm rules both use it, so they agree on which devices a filter
// selects.
package devicetexts

import (
	"cmp"

	"dormouse/internal/domain/filter"
	"dormouse/internal/domain/search"
	"dormouse/internal/domain/search/radiocell"
)

// DefaultType is the type of a device that has not been assigned another type.
const DefaultType = "c8y_lwm2m"

// Texts holds the searchable texts of one device. A field is empty if the device has no such text. The
// next call of Read reuses the memory of the fields.
type Texts struct {
	Name, Serial, Type, Firmware, Hardware, Cell []byte
	Revision                                     []byte // the hardware revision

	buf []byte
}

// Read extracts the searchable texts from the JSON fragments of a device's managed object. Each fragment that
// it does not use is passed to the callback other.
func (t *Texts) Read(fragments []byte, other func(name, value []byte)) {
	*t = Texts{buf: t.buf[:0]}
	var reported []byte // the firmware version to use if the device has no c8y_Firmware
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

// Describe returns the description of a device that search filters are matched against. The device's
// status and groups are not filled in.
func Describe(endpoint, fragments []byte) search.Device {
	var t Texts
	t.Read(fragments, func(_, _ []byte) {})
	return search.Device{
		Name: string(t.Name), Endpoint: string(endpoint), Serial: string(t.Serial), Type: cmp.Or(string(t.Type), DefaultType),
		Firmware: string(t.Firmware), Hardware: string(t.Hardware), Revision: string(t.Revision), Cell: string(t.Cell),
	}
}

// member pairs the name of a JSON field with the variable that receives its text.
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

// text returns the text of a JSON string or number, stored in t's buffer. It returns nil for any other
// JSON value.
func (t *Texts) text(raw []byte) []byte {
	at := len(t.buf)
	text, ok := filter.AppendPlain(t.buf, raw)
	if !ok {
		return nil
	}
	t.buf = text
	return text[at:len(text):len(text)]
}

// Unquote returns the decoded text of a JSON string, or nil for any other JSON value. The result is
// valid until the next call of Read.
func (t *Texts) Unquote(raw []byte) []byte {
	if len(raw) == 0 || raw[0] != '"' {
		return nil
	}
	return t.text(raw)
}
