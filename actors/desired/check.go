package desired

import (
	"fmt"
	"iter"
	"slices"
	"time"

	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
)

// Check verifies that a device has retained the settings that a campaign applied to it (see [Rollout]), by
// reading them again. It considers only the responses to its own Reads. Settings are read a whole instance at
// a time, and a resource that is missing from the response is then read individually.
type Check struct {
	kept *Kept // here, strikes counts Reads of one resource without a value, and restarts counts restarts of the check
}

// Check returns a [Check], which reads the applied settings again to verify that the device has retained
// them. It is called after the rollout has applied all values.
func (r *Rollout) Check() *Check {
	k := new(Kept)
	for s := range r.kept.all() {
		k.Settings = append(k.Settings, Setting{Wanted: slices.Clone(s.Wanted), reading: withInstance, writing: s.writing})
	}
	return &Check{k}
}

// Proves reports whether the check reads back at least one value that the campaign actually wrote to the
// device. If it does not, passing the check is no evidence that the campaign's change has lasted.
func (c *Check) Proves() bool {
	return c.kept.find(func(s *Setting) bool { return s.writing && s.Status != Exempt }) != nil
}

// At iterates over the checked settings that lie at or below the path p, or that contain p. The caller may
// mark a setting as Exempt (overwritten by another operation), and the check then skips it.
func (c *Check) At(p lwm2m.Path) iter.Seq[*Setting] { return c.kept.At(p) }

// List updates the check from the device's current object list. If the device's instance of the Server object
// (/1) has a different ID than expected, the paths of the checked settings are adjusted to that ID.
func (c *Check) List(objects []link.Object) { c.kept.alignServer(objects) }

// Recheck schedules the settings at path p to be read again, because they may have changed.
func (c *Check) Recheck(p lwm2m.Path) { c.kept.Recheck(p) }

// Registered restarts the verification of a device's settings after an LwM2M Register, because a reboot may
// have reset a value that was already verified. It returns the outcome Unreadable and a reason if there have
// been too many restarts. Otherwise it returns GoesOn, and the check continues.
func (c *Check) Registered() (v Verdict, reason string) {
	k := c.kept
	p, reads := k.NextRead()
	if k.find(func(s *Setting) bool { return s.reading == noReading }) != nil {
		k.restarts++
	}
	k.Recheck(lwm2m.NewPath())
	if reads && k.restarts >= maxSilences {
		return evades(p)
	}
	return GoesOn, ""
}

func evades(p lwm2m.Path) (Verdict, string) {
	return Unreadable, fmt.Sprintf("The device checks in or restarts, but does not respond to the Read of %s.", p)
}

// NextRead returns the path to read next. found is false once all values have been verified.
func (c *Check) NextRead() (p lwm2m.Path, found bool) { return c.kept.NextRead() }

// ReadSent records that the Read returned by NextRead is being sent.
func (c *Check) ReadSent() { c.kept.ReadSent() }

// CheckedIn records that the device sent a Register or an Update, or woke up. If the device has too often
// done this while leaving a Read of its settings unanswered, CheckedIn returns the outcome Unreadable and a
// reason. Otherwise it returns GoesOn, and the check continues.
func (c *Check) CheckedIn() (v Verdict, reason string) {
	if p, reads := c.NextRead(); reads && c.kept.evadesReads() {
		return evades(p)
	}
	return GoesOn, ""
}

// ReadAnswered processes the device's response to the Read of p, whose values must be sorted oldest first. It
// returns one of these outcomes:
//
//   - GoesOn if the verification of the settings is progressing or complete.
//   - Later if the Read must be retried after a delay.
//   - NotKept or Unreadable, together with a reason, if the verification has failed.
func (c *Check) ReadAnswered(now time.Time, p lwm2m.Path, notFound bool, values []lwm2m.Node) (v Verdict, reason string) {
	k := c.kept
	k.unanswered = false
	k.evasions = 0
	k.seeAnswer(p, values)
	for s := range k.At(p) {
		s.judge(now)
		switch {
		case s.Status == Differs, s.Status == Unseen && notFound && !p.IsInstance():
			return NotKept, s.difference()
		case s.Status == Unseen:
			s.reading = alone
		}
	}
	if next, _ := k.NextRead(); next != p {
		k.strikes = 0
		return GoesOn, ""
	}
	k.strikes++
	if k.strikes < MaxStrikes {
		return Later, ""
	}
	return Unreadable, fmt.Sprintf("%s can no longer be read from the device.", p)
}

// Append appends the stored encoding of the Check to dst (docs/formats/participant.md).
func (c *Check) Append(dst []byte) []byte { return c.kept.Append(dst) }

// ParseCheck decodes a Check that Check.Append encoded.
func ParseCheck(b []byte) (*Check, error) {
	k, err := Parse(b)
	if err != nil {
		return nil, err
	}
	return &Check{k}, nil
}
