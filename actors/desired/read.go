package desired

import (
	"slices"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/profile"
)

// maxSilences limits the attempts to read a device's settings. The remaining Reads are dropped after this
// many consecutive Reads get no response, or after this many Reads are interrupted by a Register.
const maxSilences = 3

// These constants detect a device that crashes when its settings are read. A Register that follows a Read
// response within restartWithin suggests such a crash. A user may also restart a device repeatedly, so a
// crash is assumed only after maxRestarts such Registers in a row.
const (
	restartWithin = 5 * time.Minute
	maxRestarts   = 10
)

// Recheck schedules a Read of the instances that contain the settings at path p, because their values
// may have changed.
func (k *Kept) Recheck(p lwm2m.Path) {
	for s := range k.At(p) {
		s.reading = withInstance
	}
}

// Registered schedules Reads of all of the profile's settings after an LwM2M Register, because a restart may
// have reset them. isCheckIn is true if the device has woken from sleep rather than restarted.
//
// A Read that crashes the device would cause an endless cycle of Reads and Registers. After several such
// cycles, a Register that follows a Read therefore schedules no further Reads.
func (k *Kept) Registered(now time.Time, isCheckIn bool) {
	evades := k.evadesReads()
	restarts := k.restartsAfterReads(now, isCheckIn)
	k.Recheck(lwm2m.NewPath())
	if evades || restarts {
		k.endRead(lwm2m.NewPath(), false)
	}
}

// restartsAfterReads detects a device that restarts whenever its settings are read. It is called for each
// Register, and counts those that arrive soon after a Read response. It reports whether maxRestarts such
// Registers have occurred in a row.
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

// evadesReads detects a device that never responds to Reads of its settings. It is called when the device
// registers or wakes up, and counts the times that a Read was still unanswered at that point. It reports
// whether the count has reached maxSilences.
func (k *Kept) evadesReads() bool {
	if !k.unanswered {
		return false
	}
	k.unanswered = false
	k.evasions = min(k.evasions+1, maxSilences)
	return k.evasions == maxSilences
}

// recheckAfterWrites schedules the profile's settings to be read again, because writing one setting may have
// reset others. Until then, settings that matched the profile count as unknown (the status Unseen). If only
// one setting was written, that setting is not read again, because it was read back after the write.
func (k *Kept) recheckAfterWrites(now time.Time) {
	first := k.find(func(s *Setting) bool { return s.writing })
	several := k.find(func(s *Setting) bool { return s.writing && s != first }) != nil
	for s := range k.all() {
		if !s.isEnforced() || s == first && !several {
			continue
		}
		s.reading = withInstance
		if s.Seen.Equal(s.Wanted) {
			s.Seen = nil
			s.become(now, Unseen)
		}
	}
}

// NextRead returns the path of the instance or resource to read next. found is false if no Read is
// scheduled.
func (k *Kept) NextRead() (p lwm2m.Path, found bool) {
	for s := range k.all() {
		switch {
		case !s.isEnforced(), k.State() == GivenUp:
		case s.reading == withInstance:
			return s.Path().Parent(), true
		case s.reading == alone:
			return s.Path(), true
		}
	}
	return p, false
}

// ReadSent records that a Read is being sent to the device.
func (k *Kept) ReadSent() { k.unanswered = true }

// seeAnswer replaces the values seen at path p with those of a Read response, which must be sorted
// oldest first.
func (k *Kept) seeAnswer(p lwm2m.Path, values []lwm2m.Node) {
	for s := range k.At(p) {
		s.Seen = slices.DeleteFunc(s.Seen, func(v profile.Setting) bool { return p.Contains(v.Path) })
	}
	for _, n := range values {
		if n.Path.Len() >= 3 && p.Contains(n.Path) {
			k.See(n.Path, n.Value, true)
		}
	}
}

// ReadAnswered completes the Read of p. The caller must first pass the values in the response to [Kept.See].
//
// If the response for a whole instance lacks some settings, they are scheduled to be read individually,
// unless the instance was not found. Many clients fail an instance Read because of one bad value or too many
// values, and some support only single-value formats. In all other cases, a setting that is missing from the
// response gets an unknown value.
func (k *Kept) ReadAnswered(now time.Time, p lwm2m.Path, notFound bool) {
	k.endRead(p, p.IsInstance() && !notFound)
	k.unanswered = false
	k.answered = now
	if _, more := k.NextRead(); !more {
		k.evasions = 0
	}
}

// endRead completes the scheduled Reads of those settings at path p for which the device returned no value.
// If readsAlone is true, each such setting is scheduled for a Read of its own. Otherwise its value becomes
// unknown.
func (k *Kept) endRead(p lwm2m.Path, readsAlone bool) {
	k.silences = 0
	for s := range k.At(p) {
		switch {
		case s.reading == noReading:
		case readsAlone:
			s.reading = alone
		default:
			s.Seen = nil
			s.reading = noReading
		}
	}
}

// ReadLost records that a Read got no response. After maxSilences consecutive losses, all scheduled
// Reads are dropped.
func (k *Kept) ReadLost() {
	k.silences++
	if k.silences >= maxSilences {
		k.endRead(lwm2m.NewPath(), false)
	}
}

// busyPauses lists the delays between the attempts of a Read when the device responds that it is busy.
var busyPauses = [...]time.Duration{5 * time.Second, time.Minute, 5 * time.Minute}

// PostponeRead handles a device's response that it is too busy for a Read. It returns true if the Read should
// be retried at [Kept.ReadAt]. If it returns false, the caller must complete the Read with
// [Kept.ReadAnswered].
//
// A device that keeps registering during the delay gets no further retry. Each Register starts the Reads
// over, so they would never finish, and the drifted settings would never be repaired.
func (k *Kept) PostponeRead(now time.Time) bool {
	if int(k.silences) >= len(busyPauses) || k.evasions >= maxSilences-1 {
		return false
	}
	k.silences++
	k.answered = now
	return true
}

// ReadAt returns the earliest time at which the next Read of the device's settings may be sent. A zero or
// past time means that there is no need to wait.
func (k *Kept) ReadAt() time.Time {
	if k.silences == 0 {
		return time.Time{}
	}
	return k.answered.Add(busyPauses[min(int(k.silences), len(busyPauses))-1])
}
