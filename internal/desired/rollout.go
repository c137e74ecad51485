package desired

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/codec/compare"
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
// its permit, and may reset another value. Each setting is written once at most, so the rounds end.
type Rollout struct {
	kept   *Kept // Setting.writing marks all that were written
	writes bool  // the present round does
}

// Verdict is how a Rollout ends.
type Verdict uint8

// Verdicts.
const (
	GoesOn     Verdict = iota
	Had                // the device had all values
	Reported           // it lacks some, and nothing may be written
	Changed            // it has them now
	Unfit              // it lacks an instance, and nothing was written
	NotKept            // a value that was written is not read back, or has changed since
	Unreadable         // what was read back cannot be compared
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

// ReadAnswered takes the end of a Read: its code, such as "2.05", and the values, oldest first.
func (r *Rollout) ReadAnswered(now time.Time, p lwm2m.Path, code string, values []lwm2m.Node) {
	for s := range r.kept.At(p) {
		s.Seen = slices.DeleteFunc(s.Seen, func(v compare.Setting) bool { return p.Contains(v.Path) })
		if code == "4.04" && p.IsInstance() && !r.HasWritten() {
			s.become(now, Missing)
		}
	}
	for _, n := range values {
		if n.Path.Len() >= 3 && p.Contains(n.Path) {
			r.kept.See(n.Path, n.Value, true)
		}
	}
	r.kept.ReadAnswered(p, code == "5.00")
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
		return Unfit, fmt.Sprintf("The device has no instance %s.", s.Path().Parent())
	}
	if r.writes {
		if s := k.find(func(s *Setting) bool { return s.writing && s.Status != Equal }); s != nil {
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
	text, r.writes = k.command(isDue), true
	for s := range k.all() {
		if isDue(s) {
			s.writing, s.Seen, s.Status = true, nil, Unseen
		}
	}
	return GoesOn, text
}

// readBack is the verdict on a setting that was written, and is not equal.
func (s *Setting) readBack() (Verdict, string) {
	if s.Status == Unseen && len(s.Seen) > 0 {
		return Unreadable, fmt.Sprintf("%s was written, and needs a device type before it can be compared.", s.Path())
	}
	return NotKept, s.difference()
}

// Keep returns the profile as the device keeps it after the verdict. The writes of the rollout are
// the first of the three.
func (r *Rollout) Keep(now time.Time) *Kept {
	k := r.kept
	if k.Since, k.peace = now, now; r.HasWritten() {
		k.Wrote(now)
	}
	k.endWrites()
	return k
}

// Append appends the stored form (docs/formats/participant.md).
func (r *Rollout) Append(dst []byte) []byte { return r.kept.Append(append(dst, bit(r.writes))) }

// ParseRollout reads what Append wrote, which is not empty.
func ParseRollout(b []byte) (*Rollout, error) {
	k, err := Parse(b[1:])
	if err != nil {
		return nil, err
	}
	return &Rollout{kept: k, writes: b[0] != 0}, nil
}
