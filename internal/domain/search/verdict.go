package search

import (
	"slices"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/filter"
)

// A device's model, firmware version, radio cell and values are unknown until it has reported them. A list treats an
// unknown fact as one that has no value, so -hw:M200 lists such a device. An action must not, because it may be an M200.

// OnDoubt says whether Match accepts a device that satisfies an exclusion only because one of its facts is unknown.
type OnDoubt uint8

const (
	// IncludeUnknown accepts such a device, as a list does.
	IncludeUnknown OnDoubt = iota
	// SpareUnknown leaves it out, as an action does.
	SpareUnknown
	// OnlyUnknown accepts no other device, and so finds those that an action spares.
	OnlyUnknown
)

// ForAction returns the search with which an action selects its devices.
func (s Search) ForAction(includeUnknown bool) Search {
	s.OnDoubt = SpareUnknown
	if includeUnknown {
		s.OnDoubt = IncludeUnknown
	}
	return s
}

// FactExclusions returns the terms that exclude devices by a fact which can be unknown.
func (s *Search) FactExclusions() []Word {
	unread := &Device{Battery: -1}
	return slices.DeleteFunc(slices.Clone(s.Words), func(w Word) bool {
		return !w.Not || !slices.ContainsFunc(w.Values, func(v Value) bool { return v.testsUnknownFact(&w, unread) })
	})
}

// MaySpare reports whether the search can leave out a device because one of its facts is unknown.
func (s *Search) MaySpare() bool { return s.OnDoubt == SpareUnknown && len(s.FactExclusions()) > 0 }

// FirstDoubt returns the text of the first term because of which an action spares the device, or "" if there is none.
func (s *Search) FirstDoubt(d *Device, groups Groups, now time.Time) string {
	if s.OnDoubt != SpareUnknown || s.Judge(d, groups, now) != filter.Maybe {
		return ""
	}
	for i := range s.Words {
		if w := &s.Words[i]; s.Mode.Spares(w) && s.JudgeTerm(i, d, groups, now) == filter.Maybe {
			return string(w.append(nil))
		}
	}
	return ""
}

// Judge is like Match, but returns filter.Maybe if the result depends on a fact that is unknown.
func (s *Search) Judge(d *Device, groups Groups, now time.Time) filter.Verdict {
	verdict := filter.Yes
	for i := range s.Words {
		verdict = min(verdict, s.JudgeTerm(i, d, groups, now))
	}
	return verdict
}

// JudgeTerm is Judge for the term with the given index.
func (s *Search) JudgeTerm(index int, d *Device, groups Groups, now time.Time) filter.Verdict {
	w := &s.Words[index]
	verdict := filter.No
	for i := range w.Values {
		v := &w.Values[i]
		if s.holds(w, v, d, groups, now) {
			verdict = filter.Yes
		} else if v.testsUnknownFact(w, d) {
			verdict = max(verdict, filter.Maybe)
		}
	}
	if w.Not {
		return filter.Yes - verdict
	}
	return verdict
}

// testsUnknownFact reports whether v, a value of the term w, compares a fact that the device has not reported. A value
// such as the asterisk in -hw:* asks whether the fact is known, and so compares nothing.
func (v *Value) testsUnknownFact(w *Word, d *Device) bool {
	if v.IsAny() {
		return false
	}
	switch w.Key {
	case Hardware:
		return d.Hardware == ""
	case Revision:
		return d.Revision == ""
	case Firmware:
		return d.Firmware == ""
	case Cell:
		return d.Cell == ""
	case Serial:
		return d.Serial == ""
	case Signal:
		return d.Signal.Kind() == lwm2m.KindNone && !d.Replaced
	case Battery:
		return d.Battery < 0 && !d.Replaced
	case LastValue:
		return d.lastValue(w.Path).Kind() == lwm2m.KindNone && !d.Replaced
	}
	return false
}
