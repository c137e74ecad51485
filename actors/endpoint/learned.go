package endpoint

import (
	"dormouse/codec/mapping"
	"dormouse/codec/wire"
)

// learned is the part of a Registration that most devices do not have. It stands behind a pointer
// to keep the Registration small. It is stored from the third format level on.
type learned struct {
	owners   mapping.Owners // which instances keep the plain series names
	refusals refusalCounts
}

// learn returns that part for a change, and makes it if there is none.
func (r *Registration) learn() *learned {
	if r.learned == nil {
		r.learned = new(learned)
	}
	return r.learned
}

// appendSections appends the stored form.
func (l *learned) appendSections(dst []byte) []byte {
	if l == nil {
		return dst
	}
	return section(section(dst, tagOwners, l.owners.Append), tagRefusals, l.refusals.append)
}

func (l *learned) parseSection(tag byte, f *wire.Fields) {
	switch tag {
	case tagOwners:
		if owners, err := mapping.ParseOwners(f.Rest()); err != nil {
			f.Fail()
		} else if owners != nil {
			l.owners = *owners
		}
	case tagRefusals:
		l.refusals = parseRefusalCounts(f)
	}
}
