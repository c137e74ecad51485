package observework

import (
	"time"

	"dormouse/actors/observe"
)

// HasPending reports whether a request is waiting to be sent before the next Register. The endpoint stores the result
// in the contact record, from where it comes back as Status.HasPending.
func (w Work) HasPending() bool { return !w.NextRequestAt().Equal(nextRegister) }

// NextRequestAt returns the earliest time at which a request may be sent. That is a time in the past if a request is
// due, and a time in the far future if HasPending is false.
func (w Work) NextRequestAt() time.Time {
	if w.record().hasCancellations() {
		return time.Time{}
	}
	r := w.record()
	first := nextRegister
	for i := range *r.Attributes {
		if w.awaitsWrite(&(*r.Attributes)[i]) {
			first = time.Unix(0, 0)
		}
	}
	for i, o := range *r.Observations {
		if at := w.mark(i).At; o.Pending && at.Before(first) {
			first = at
		}
	}
	return first
}

// makePending has observation i requested again.
func (w Work) makePending(now time.Time, i int) {
	w.host.DropBlocks(now, i)
	w.observation(i).Pending = true
	w.host.RecordChanged()
	w.setMark(i, observe.Mark{})
}

// dueObservation returns the index of the first observation that can be requested now, or -1 if there is none.
func (w Work) dueObservation(now time.Time) int {
	for i, o := range w.observations() {
		if o.Pending && !w.mark(i).At.After(now) {
			return i
		}
	}
	return -1
}

// dueAttributes returns the index of the entry of attributes to write next, or -1 if there is none. Removals go first,
// because a device has room for the attributes of only a few paths.
func (w Work) dueAttributes() int {
	due := -1
	entries := *w.record().Attributes
	for i := range entries {
		a := &entries[i]
		if !w.awaitsWrite(a) {
			continue
		}
		if len(a.removals()) > 0 {
			return i
		}
		if due < 0 {
			due = i
		}
	}
	return due
}

// awaitsWrite reports whether an entry is Pending. The plan's attributes do not count while their observation is paused.
func (w Work) awaitsWrite(a *Attributes) bool {
	if !a.Pending || !a.Auto {
		return a.Pending
	}
	i := w.record().indexOf(a.Path)
	return i < 0 || !w.mark(i).At.Equal(nextRegister)
}

// isRetryNext reports whether the due attributes or the due observation have been rejected by the device before.
func (w Work) isRetryNext(now time.Time) bool {
	if i := w.dueAttributes(); i >= 0 {
		r := w.record()
		if a := &(*r.Attributes)[i]; r.hasRejected(a.Path, a.list()) {
			return true
		}
	}
	i := w.dueObservation(now)
	return i >= 0 && !w.mark(i).At.IsZero()
}
