package desired

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
)

// Rollout applies a profile revision to one device, using a single operation to which command lines are
// added in rounds.
//
//	read ──▶ write what differs, read it back ──▶ read the rest again ──▶ verdict
//	  │                      ▲                             │
//	  └──▶ verdict           └──── another value differs ──┘
//
// Only the responses to the rollout's own Reads count. The settings that were not written are read
// again, because a write may wait a long time for the campaign's permit, and may reset other values. A
// setting that changes again after being written is not written a second time.
//
// A write without a response was either lost or made the device restart. If the value is not on the
// device, the next round repeats the write, for at most MaxStrikes attempts in total. Each repetition
// counts as a strike, because the device may have accepted the value and then reverted it.
type Rollout struct {
	kept       *Kept // Setting.writing marks every setting that has been written
	writes     bool  // the current round contains writes
	unanswered bool  // a write of the current round got no response
}

// Verdict is the outcome of a step in applying a profile to a device ([Rollout]), or in verifying that the
// device has retained it ([Check]).
type Verdict uint8

// The outcomes of a Rollout or a Check. GoesOn means that there is no final outcome yet.
const (
	GoesOn     Verdict = iota
	Had                // the device already had all values
	Reported           // some values differ, but the rollout is report-only
	Changed            // the values were written, and the device has them
	Unfit              // the device lacks an instance, so nothing was written
	NotKept            // a written value was not read back, or has changed since
	Unreadable         // a value cannot be read or compared
	Later              // a Check must continue after a delay
)

// NewRollout starts applying the profile revision r to a device that has the given object list. It returns
// the [Rollout] and the first commands to send, which read the device's current values.
func NewRollout(now time.Time, r *Revision, reportOnly bool, objects []link.Object) (_ *Rollout, command string) {
	k := New(now, r, reportOnly)
	k.alignServer(objects)
	k.Recheck(lwm2m.NewPath())
	return &Rollout{kept: k}, k.readCommand()
}

// readCommand returns the command text for all scheduled Reads, with one line for each Read.
func (k *Kept) readCommand() string {
	var lines []string
	for s := range k.all() {
		switch {
		case !s.isEnforced():
		case s.reading == withInstance:
			lines = append(lines, "read "+s.Path().Parent().String())
		case s.reading == alone:
			lines = append(lines, "read "+s.Path().String())
		}
	}
	return strings.Join(slices.Compact(lines), "\n")
}

// HasWritten reports whether the rollout has begun to write the profile's values to the device, in the
// current round of commands or an earlier one.
func (r *Rollout) HasWritten() bool {
	return slices.ContainsFunc(r.kept.Settings, func(s Setting) bool { return s.writing })
}

// Writes reports whether the rollout's current round of commands writes values to the device, rather than
// only reading them.
func (r *Rollout) Writes() bool { return r.writes }

// WriteUnanswered records that a write of the current round ended without a response.
func (r *Rollout) WriteUnanswered() { r.unanswered = true }

// ReadAnswered processes the result of the Read of p. code is the response code, such as "2.05", or ""
// if there was no response. values must be sorted oldest first.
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
			s.reading = alone // the value still has to be read back
		}
	}
}

// Next is called when the device has finished the rollout's current round of commands. If more commands are
// needed to apply the profile, it returns GoesOn and the text of those commands. Otherwise it returns the
// final outcome and, for a failure, a sentence that explains it.
func (r *Rollout) Next(now time.Time, objects []link.Object) (v Verdict, text string) {
	k := r.kept
	first := !r.HasWritten()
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

// beginWrites starts a round that writes the settings selected by isDue, and returns its command text.
func (r *Rollout) beginWrites(isDue func(*Setting) bool) (command string) {
	command = r.kept.command(isDue)
	r.writes = true
	r.unanswered = false
	for s := range r.kept.all() {
		if isDue(s) {
			s.writing = true
			s.Seen = nil
			s.Status = Unseen
			s.reading = noReading
		}
	}
	return command
}

// readBack returns the outcome and the explanation for a setting that was written, but was not read
// back with the wanted value.
func (s *Setting) readBack() (Verdict, string) {
	switch {
	case s.Status == Unseen && len(s.Seen) > 0:
		return Unreadable, fmt.Sprintf("%s was written, but its value cannot be verified, because no device type defines it.", s.Path())
	case s.Status == Unseen && s.reading != noReading:
		return Unreadable, fmt.Sprintf("%s was written, but the device does not respond to a Read of it.", s.Path())
	}
	return NotKept, s.difference()
}

// Keep returns the state with which the server continues to enforce the profile on the device after the
// rollout has ended. The server gives up after three failed attempts to write the profile (MaxStrikes), and
// the rollout's writes count as the first attempt.
func (r *Rollout) Keep(now time.Time) *Kept {
	k := new(*r.kept)
	k.Settings = slices.Clone(k.Settings) // copy, because a Check needs the original's writing flags
	k.Since = now
	k.peace = now
	if r.HasWritten() {
		k.Wrote(now)
	}
	k.endWrites()
	return k
}

// Append appends the stored encoding of the Rollout to dst (docs/formats/participant.md).
func (r *Rollout) Append(dst []byte) []byte {
	return r.kept.Append(append(dst, bit(r.writes)|bit(r.unanswered)<<1))
}

// ParseRollout decodes a Rollout that Rollout.Append encoded. b must not be empty.
func ParseRollout(b []byte) (*Rollout, error) {
	k, err := Parse(b[1:])
	if err != nil {
		return nil, err
	}
	return &Rollout{kept: k, writes: b[0]&1 != 0, unanswered: b[0]&2 != 0}, nil
}
