package observework

import (
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

// The entries of attributes are stored in two sections of the registration record (docs/formats/endpoint.md).

const (
	flagPending byte = 1 << iota
	flagAuto
)

// AppendAttributes appends the first section, which has everything but the attributes that users have set.
func AppendAttributes(b []byte, entries []Attributes) []byte {
	for _, a := range entries {
		var flags byte
		if a.Pending {
			flags |= flagPending
		}
		if a.Auto {
			flags |= flagAuto
		}
		b = wire.AppendText(lwm2m.AppendPath(append(b, flags), a.Path), a.Text)
	}
	return b
}

// ParseAttributes decodes the first section, and appends its entries to entries. Errors are recorded in f.
func ParseAttributes(f *wire.Fields, entries []Attributes) []Attributes {
	for f.Len() > 0 {
		flags := f.Byte()
		entries = append(entries, Attributes{
			Pending: flags&flagPending != 0, Auto: flags&flagAuto != 0, Path: f.Path(), Text: f.Text(),
		})
	}
	return entries
}

// AppendManualAttributes appends the second section, which says which attributes users have set.
func AppendManualAttributes(b []byte, entries []Attributes) []byte {
	for _, a := range entries {
		if a.manual != "" {
			b = wire.AppendText(lwm2m.AppendPath(b, a.Path), a.manual)
		}
	}
	return b
}

// ParseManualAttributes decodes the second section into the entries of the first. Errors are recorded in f.
func ParseManualAttributes(f *wire.Fields, entries []Attributes) {
	for f.Len() > 0 {
		a := findAttributes(entries, f.Path())
		text := f.Text()
		if a == nil {
			f.Fail()
			return
		}
		a.manual = text
	}
}
