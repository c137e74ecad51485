package search

import (
	"cmp"

	"dormouse/internal/domain/attributes"
	"dormouse/internal/domain/filter"
)

// DefaultType is the type of a device that has not been assigned another type.
const DefaultType = "c8y_lwm2m"

// DeviceTexts holds the searchable texts of one device. A field is empty if the device has no such text. The
// next call of Read reuses the memory of the fields.
type DeviceTexts struct {
	Name, Serial, Type, Firmware, Hardware, Cell []byte
	Revision                                     []byte // the hardware revision

	buf []byte
}

// Read extracts the searchable texts from the JSON fragments of a device's managed object. Each fragment that
// it does not use is passed to the callback other.
func (t *DeviceTexts) Read(fragments []byte, other func(name, value []byte)) {
	*t = DeviceTexts{buf: t.buf[:0]}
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
		case CellFragment:
			at := len(t.buf)
			t.buf = AppendCellName(t.buf, value)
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

// DescribeDevice returns the description of a device that search filters are matched against. The device's
// ID, status, groups and predecessors are not filled in.
func DescribeDevice(endpoint, fragments []byte) Device {
	var t DeviceTexts
	var set attributes.Set
	t.Read(fragments, func(name, value []byte) {
		if string(name) == attributes.Fragment {
			set = attributes.Read(value)
		}
	})
	return Device{
		Attributes: set,
		Name:       string(t.Name), Endpoint: string(endpoint), Serial: string(t.Serial), Type: cmp.Or(string(t.Type), DefaultType),
		Firmware: string(t.Firmware), Hardware: string(t.Hardware), Revision: string(t.Revision), Cell: string(t.Cell),
	}
}

// member pairs the name of a JSON field with the variable that receives its text.
type member struct {
	name string
	to   *[]byte
}

func (t *DeviceTexts) members(object []byte, wanted ...member) {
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
func (t *DeviceTexts) text(raw []byte) []byte {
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
func (t *DeviceTexts) Unquote(raw []byte) []byte {
	if len(raw) == 0 || raw[0] != '"' {
		return nil
	}
	return t.text(raw)
}
