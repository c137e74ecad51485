package desired

import (
	"time"

	"dormouse/codec/lwm2m"
)

// maxSilences is how many Reads in a row may get no answer. The others are then dropped.
const maxSilences = 3

// Recheck plans to read the instances of the settings at a path, which may have changed.
func (k *Kept) Recheck(p lwm2m.Path) {
	for s := range k.At(p) {
		s.reading = withInstance
	}
}

// recheckAfterWrites plans to read all settings again, because a write may have reset another value.
// What was equal counts as unseen until then. If just one setting was written, its read-back stands.
func (k *Kept) recheckAfterWrites(now time.Time) {
	first := k.find(func(s *Setting) bool { return s.writing })
	several := k.find(func(s *Setting) bool { return s.writing && s != first }) != nil
	for s := range k.all() {
		if !s.isKept() || s == first && !several {
			continue
		}
		if s.reading = withInstance; s.Seen.Equal(s.Wanted) {
			s.Seen = nil
			s.become(now, Unseen)
		}
	}
}

// NextRead returns the instance or resource that is to be read, if there is one.
func (k *Kept) NextRead() (p lwm2m.Path, found bool) {
	for s := range k.all() {
		switch {
		case !s.isKept(), k.State() == GivenUp:
		case s.reading == withInstance:
			return s.Path().Parent(), true
		case s.reading == alone:
			return s.Path(), true
		}
	}
	return p, false
}

// ReadAnswered ends a Read, after See has got its values. The settings that the answer lacks are
// not known any more. If the device failed for a whole instance, they are read one by one: many
// clients fail for one bad value, or for too many.
func (k *Kept) ReadAnswered(p lwm2m.Path, serverError bool) {
	k.silences = 0
	for s := range k.At(p) {
		switch {
		case s.reading == noReading:
		case serverError && p.IsInstance():
			s.reading = alone
		default:
			s.Seen, s.reading = nil, noReading
		}
	}
}

// ReadLost ends a Read that got no answer.
func (k *Kept) ReadLost() {
	if k.silences++; k.silences >= maxSilences {
		k.ReadAnswered(lwm2m.NewPath(), false)
	}
}
