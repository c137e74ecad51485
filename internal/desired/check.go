package desired

import (
	"fmt"
	"iter"
	"slices"
	"time"

	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
)

// Check reads the values of a Rollout once more, to see whether they have lasted. Only the answers to
// its own Reads count. What the answer for an instance lacks is read alone.
type Check struct {
	kept *Kept // its strikes are Reads of one resource that brought no value, and its restarts those of the check
}

// Check returns that of a rollout which has brought all values.
func (r *Rollout) Check() *Check {
	k := new(Kept)
	for s := range r.kept.all() {
		k.Settings = append(k.Settings, Setting{Wanted: slices.Clone(s.Wanted), reading: withInstance, writing: s.writing})
	}
	return &Check{k}
}

// Proves reports that it covers a value which the rollout has written. Else it says nothing of the change.
func (c *Check) Proves() bool {
	return c.kept.find(func(s *Setting) bool { return s.writing && s.Status != Exempt }) != nil
}

// At is Kept.At. The check leaves out the settings that become Exempt.
func (c *Check) At(p lwm2m.Path) iter.Seq[*Setting] { return c.kept.At(p) }

// List follows a Server instance that has got another ID.
func (c *Check) List(objects []link.Object) { c.kept.alignServer(objects) }

// Recheck reads the values at a path again, which may have changed.
func (c *Check) Recheck(p lwm2m.Path) { c.kept.Recheck(p) }

// Registered begins anew, because a restart may have lost a value that was read. The verdict is
// Unreadable if that has happened too often.
func (c *Check) Registered() (v Verdict, reason string) {
	k := c.kept
	p, reads := k.NextRead()
	if k.find(func(s *Setting) bool { return s.reading == noReading }) != nil {
		k.restarts++
	}
	if k.Recheck(lwm2m.NewPath()); reads && k.restarts >= maxSilences {
		return evades(p)
	}
	return GoesOn, ""
}

func evades(p lwm2m.Path) (Verdict, string) {
	return Unreadable, fmt.Sprintf("The device checks in or restarts, but does not answer the Read of %s.", p)
}

// NextRead returns what is to be read. There is nothing once all values have proved equal.
func (c *Check) NextRead() (p lwm2m.Path, found bool) { return c.kept.NextRead() }

// ReadSent notes that this Read goes out.
func (c *Check) ReadSent() { c.kept.ReadSent() }

// CheckedIn notes a Register, an Update or a wake-up. The verdict is Unreadable if these have followed
// too many Reads in the place of an answer.
func (c *Check) CheckedIn() (v Verdict, reason string) {
	if p, reads := c.NextRead(); reads && c.kept.evadesReads() {
		return evades(p)
	}
	return GoesOn, ""
}

// ReadAnswered takes the end of that Read, with its values, oldest first. A bad verdict has a reason.
func (c *Check) ReadAnswered(now time.Time, p lwm2m.Path, notFound bool, values []lwm2m.Node) (v Verdict, reason string) {
	k := c.kept
	k.unanswered, k.evasions = false, 0
	k.seeAnswer(p, values)
	for s := range k.At(p) {
		switch s.judge(now); {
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
	if k.strikes++; k.strikes < MaxStrikes {
		return Later, ""
	}
	return Unreadable, fmt.Sprintf("The device does not let %s be read any more.", p)
}

// Append appends the stored form (docs/formats/participant.md).
func (c *Check) Append(dst []byte) []byte { return c.kept.Append(dst) }

// ParseCheck reads what Append wrote.
func ParseCheck(b []byte) (*Check, error) {
	k, err := Parse(b)
	if err != nil {
		return nil, err
	}
	return &Check{k}, nil
}
