package desired

import (
	"slices"
	"time"

	"dormouse/codec/compare"
	"dormouse/codec/lwm2m"
)

// maxSilences is how many Reads in a row may get no answer, and how many a Register may cut off.
// The others are then dropped.
const maxSilences = 3

// A Register within restartWithin after an answered Read may come of that Read. People also restart a
// device several times, so maxRestarts in a row are allowed.
const (
	restartWithin = 5 * time.Minute
	maxRestarts   = 10
)

// Recheck plans to read the instances of the settings at a path, which may have changed.
func (k *Kept) Recheck(p lwm2m.Path) {
	for s := range k.At(p) {
		s.reading = withInstance
	}
}

// Registered plans to read all settings, which a restart may have lost. A Read that restarts the device
// would bring the next one for ever. So after some, only a Register that follows no Read brings one.
// isCheckIn says that the device has slept, and has not just restarted.
func (k *Kept) Registered(now time.Time, isCheckIn bool) {
	evades, restarts := k.evadesReads(), k.restartsAfterReads(now, isCheckIn)
	if k.Recheck(lwm2m.NewPath()); evades || restarts {
		k.endRead(lwm2m.NewPath(), false)
	}
}

// restartsAfterReads counts a Register that comes soon after the last answer, and reports that it is one too many.
func (k *Kept) restartsAfterReads(now time.Time, isCheckIn bool) bool {
	switch {
	case k.answered.IsZero():
		return false
	case isCheckIn || now.Sub(k.answered) > restartWithin:
		k.restarts = 0
	default:
		k.restarts = min(k.restarts+1, maxRestarts)
	}
	k.answered = time.Time{}
	return k.restarts == maxRestarts
}

// evadesReads counts a Register or check-in that follows a Read without an answer, and reports that it is
// one too many.
func (k *Kept) evadesReads() bool {
	if !k.unanswered {
		return false
	}
	k.unanswered, k.evasions = false, min(k.evasions+1, maxSilences)
	return k.evasions == maxSilences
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

// ReadSent notes that a Read goes out.
func (k *Kept) ReadSent() { k.unanswered = true }

// seeAnswer replaces what was seen at a path by the values of an answer, oldest first.
func (k *Kept) seeAnswer(p lwm2m.Path, values []lwm2m.Node) {
	for s := range k.At(p) {
		s.Seen = slices.DeleteFunc(s.Seen, func(v compare.Setting) bool { return p.Contains(v.Path) })
	}
	for _, n := range values {
		if n.Path.Len() >= 3 && p.Contains(n.Path) {
			k.See(n.Path, n.Value, true)
		}
	}
}

// ReadAnswered ends a Read, after See has got its values. What the answer for an instance lacks is read
// alone, unless the instance was not found: many clients fail for one bad value or for too many, and
// some have only formats for single values. Other settings that the answer lacks are not known any more.
func (k *Kept) ReadAnswered(now time.Time, p lwm2m.Path, notFound bool) {
	k.endRead(p, p.IsInstance() && !notFound)
	k.unanswered, k.answered = false, now
	if _, more := k.NextRead(); !more {
		k.evasions = 0
	}
}

func (k *Kept) endRead(p lwm2m.Path, readsAlone bool) {
	k.silences = 0
	for s := range k.At(p) {
		switch {
		case s.reading == noReading:
		case readsAlone:
			s.reading = alone
		default:
			s.Seen, s.reading = nil, noReading
		}
	}
}

// ReadLost ends a Read that got no answer.
func (k *Kept) ReadLost() {
	if k.silences++; k.silences >= maxSilences {
		k.endRead(lwm2m.NewPath(), false)
	}
}

// busyPauses lie between the tries of a Read that the device is too busy for.
var busyPauses = [...]time.Duration{5 * time.Second, time.Minute, 5 * time.Minute}

// PostponeRead takes the answer that the device is busy, and reports that the Read is repeated at ReadAt.
// Otherwise the caller ends it with ReadAnswered. A Register begins all Reads anew, so a device that
// keeps registering in the pause gets no further one: it would never come to its repair.
func (k *Kept) PostponeRead(now time.Time) bool {
	if int(k.silences) >= len(busyPauses) || k.evasions >= maxSilences-1 {
		return false
	}
	k.silences, k.answered = k.silences+1, now
	return true
}

// ReadAt is the earliest time for the next Read. It may be long past.
func (k *Kept) ReadAt() time.Time {
	if k.silences == 0 {
		return time.Time{}
	}
	return k.answered.Add(busyPauses[min(int(k.silences), len(busyPauses))-1])
}
