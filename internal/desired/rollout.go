package desired

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
)

// Rollout gives a revision to one device, in one operation that grows round by round.
//
//	read ──▶ write what differs, read it back ──▶ read the rest again ──▶ verdict
//	  │                      ▲                             │
//	  └──▶ verdict           └──── another value differs ──┘
//
// Only the answers to these Reads count. The rest is read again because a write may wait long for
// its permit, and may reset another value. A setting that has changed again is not written again.
//
// A write without an answer was lost, or has restarted the device. If the value is not there, the next
// round repeats it, MaxStrikes times in all. That is a strike, because the device may have taken the value and undone it.
type Rollout struct {
	kept       *Kept // Setting.writing marks all that were written
	writes     bool  // the present round does
	unanswered bool  // one of its writes has got no answer
}

// Verdict is how a Rollout or a Check ends.
type Verdict uint8

// Verdicts.
const (
	GoesOn     Verdict = iota
	Had                // the device had all values
	Reported           // it lacks some, and nothing may be written
	Changed            // it has them now
	Unfit              // it lacks an instance, and nothing was written
	NotKept            // a value that was written is not read back, or has changed since
	Unreadable         // a value cannot be read or compared
	Later              // a Check goes on after a pause
)

// NewRollout returns one for a device with these objects, and the Reads of its first round.
func NewRollout(now time.Time, r *Revision, reportOnly bool, objects []link.Object) (_ *Rollout, command string) {
	k := New(now, r, reportOnly)
	k.alignServer(objects)
	k.Recheck(lwm2m.NewPath())
	return &Rollout{kept: k}, k.readCommand()
}

// readCommand has a line for each Read that is planned.
func (k *Kept) readCommand() string {
	var lines []string
	for s := range k.all() {
		switch {
		case !s.isKept():
		case s.reading == withInstance:
			lines = append(lines, "read "+s.Path().Parent().String())
		case s.reading == alone:
			lines = append(lines, "read "+s.Path().String())
		}
	}
	return strings.Join(slices.Compact(lines), "\n")
}

// HasWritten reports that a round with writes has begun.
func (r *Rollout) HasWritten() bool {
	return slices.ContainsFunc(r.kept.Settings, func(s Setting) bool { return s.writing })
}

// Writes reports that the present round writes.
func (r *Rollout) Writes() bool { return r.writes }

// WriteUnanswered notes that a write of the present round has ended without an answer.
func (r *Rollout) WriteUnanswered() { r.unanswered = true }

// ReadAnswered takes the end of a Read: its code, such as "2.05" or "" for no answer, and the values, oldest first.
func (r *Rollout) ReadAnswered(now time.Time, p lwm2m.Path, code string, values []lwm2m.Node) {
	if code == "4.04" && p.IsInstance() && !r.HasWritten() {
		for s := range r.kept.At(p) {
			s.become(now, Missing)
		}
	}
	r.kept.seeAnswer(p, values)
	r.kept.ReadAnswered(now, p, code == "4.04")
	if r.writes && code == "" {
		for s := range r.kept.At(p) {
			s.reading = alone // it is still to be read back
		}
	}
}

// Next ends a round. It returns the command of the next one, or the verdict. A bad verdict has a
// sentence as its text.
func (r *Rollout) Next(now time.Time, objects []link.Object) (v Verdict, text string) {
	k, first := r.kept, !r.HasWritten()
	if first && !k.has(Missing) {
		k.List(now, objects)
	}
	for s := range k.all() {
		s.judge(now)
	}
	if s := k.find(func(s *Setting) bool { return s.Status == Missing }); s != nil && !k.ReportOnly {
		return Unfit, s.difference()
	}
	if r.writes {
		isLacking := func(s *Setting) bool { return s.writing && s.Status != Equal }
		switch s := k.find(isLacking); {
		case s != nil && r.unanswered && k.strikes+1 < MaxStrikes:
			k.strikes++
			return GoesOn, r.beginWrites(isLacking)
		case s != nil:
			return s.readBack()
		}
		k.recheckAfterWrites(now)
		r.writes = false
	}
	if reads := k.readCommand(); reads != "" {
		return GoesOn, reads
	}
	if s := k.find(func(s *Setting) bool { return s.writing && s.Status == Differs }); s != nil {
		return NotKept, s.difference()
	}
	isDue := func(s *Setting) bool { return s.Status == Differs || first && s.Status != Equal }
	switch done := k.find(isDue) == nil; {
	case done && first:
		return Had, ""
	case done:
		return Changed, ""
	case k.ReportOnly:
		return Reported, ""
	}
	return GoesOn, r.beginWrites(isDue)
}

// beginWrites returns the command of a round that writes some settings.
func (r *Rollout) beginWrites(isDue func(*Setting) bool) (command string) {
	command, r.writes, r.unanswered = r.kept.command(isDue), true, false
	for s := range r.kept.all() {
		if isDue(s) {
			s.writing, s.Seen, s.Status, s.reading = true, nil, Unseen, noReading
		}
	}
	return command
}

// readBack is the verdict on a setting that was written, and is not equal.
func (s *Setting) readBack() (Verdict, string) {
	switch {
	case s.Status == Unseen && len(s.Seen) > 0:
		return Unreadable, fmt.Sprintf("%s was written, and needs a device type before it can be compared.", s.Path())
	case s.Status == Unseen && s.reading != noReading:
		return Unreadable, fmt.Sprintf("%s was written, and the device does not answer a Read of it.", s.Path())
	}
	return NotKept, s.difference()
}

// Keep returns the profile as the device keeps it after the verdict. The writes of the rollout are
// the first of the three.
func (r *Rollout) Keep(now time.Time) *Kept {
	k := new(*r.kept)
	k.Settings = slices.Clone(k.Settings) // a Check needs to know which were written
	if k.Since, k.peace = now, now; r.HasWritten() {
		k.Wrote(now)
	}
	k.endWrites()
	return k
}

// Append appends the stored form (docs/formats/participant.md).
func (r *Rollout) Append(dst []byte) []byte {
	return r.kept.Append(append(dst, bit(r.writes)|bit(r.unanswered)<<1))
}

// ParseRollout reads what Append wrote, which is not empty.
func ParseRollout(b []byte) (*Rollout, error) {
	k, err := Parse(b[1:])
	if err != nil {
		return nil, err
	}
	return &Rollout{kept: k, writes: b[0]&1 != 0, unanswered: b[0]&2 != 0}, nil
}
