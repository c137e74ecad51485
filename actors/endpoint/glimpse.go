package endpoint

import (
	"time"

	"dormouse/actors/replacement"
	"dormouse/codec/format"
	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
)

// Glimpse holds the fields of a registration record that a scan of all devices needs. Parsing it does not decode nested
// data and does not allocate, so its byte slices point into the record.
type Glimpse struct {
	Created      time.Time
	Changed      time.Time // as in Settings
	Name, Tenant []byte    // an empty Tenant is the management tenant
	Fragments    []byte    // as in Settings: one JSON object, or nil for none
	Interval     int64     // as in Settings
	Replacement  []byte    // the stored form of Registration.Replacement, or nil for none
}

// Parse fills g from the encoded registration record b, skipping the sections that g does not need. It returns
// ErrRecord if b is malformed.
func (g *Glimpse) Parse(b []byte) error {
	*g = Glimpse{}
	f := wire.NewFields(b)
	if !isRegistration(&f, format.Program()) {
		return ErrRecord
	}
	for {
		tag, body, ok := f.Section()
		if !ok {
			break
		}
		switch tag {
		case tagIdentity:
			g.Created = body.Time()
			g.Name = body.Bytes()
			g.Tenant = body.Bytes()
			if body.Err() != nil {
				return ErrRecord
			}
		case tagFragments:
			g.Fragments = body.Rest()
		case tagChanged:
			g.Changed = body.Time()
		case tagReplacement:
			g.Replacement = body.Rest()
		case tagSettings:
			var s Settings
			s.parse(&body)
			g.Interval = s.Interval
		}
	}
	if f.Err() != nil {
		return ErrRecord
	}
	return nil
}

// isRegistration consumes the version of a registration record and reports whether that version can be read.
func isRegistration(f *wire.Fields, reads format.Range) bool {
	switch version := f.Byte(); {
	case version == syntheticRegistration[0] && reads.Has(format.Synthetic):
		return isSynthetic(f)
	default:
		return version == registrationVersion
	}
}

// Predecessors returns the devices in whose place the device serves.
func (g *Glimpse) Predecessors() search.Predecessors {
	if g.Replacement == nil {
		return nil
	}
	links, _ := replacement.Parse(g.Replacement) // a malformed section is reported when the device is read
	return links.Previous.Line
}
