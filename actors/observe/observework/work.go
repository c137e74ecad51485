package observework

import (
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/observe"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
)

// Work is the observations of one device. It is a small value that the endpoint makes for each use.
type Work struct {
	agenda.Idle
	host Host
}

// New binds the work to an endpoint.
func New(host Host) Work { return Work{host: host} }

// A Task handles the end of one request of the work.
type Task interface {
	// Answered is called when the exchange has ended, with or without a response.
	Answered(w Work, now time.Time, end agenda.End, fx *agenda.Effects)
	// Stopped is called instead if the server has ended the request. It can only change the records.
	Stopped(w Work, now time.Time, end agenda.End)
}

// The following four methods read the registration record if it is not in memory.

func (w Work) record() Record                         { return w.host.Record() }
func (w Work) history() *AutoHistory                  { return w.record().History }
func (w Work) observations() observe.Set              { return *w.record().Observations }
func (w Work) observation(i int) *observe.Observation { return &w.observations()[i] }

// Due implements agenda.Work.
func (w Work) Due(time.Time) agenda.Due { return agenda.Awaited.If(w.host.Status().HasPending) }

// Next implements agenda.Work. Cancellations go first, because they free room on the device. Attributes precede
// observations, so that an observation starts with its attributes in effect.
func (w Work) Next(now time.Time, fx *agenda.Effects) bool {
	if !w.host.Status().HasPending {
		return false
	}
	// Responding would keep a device awake that is about to sleep. A request that the device has rejected before is
	// therefore repeated only directly after a message from the device.
	if reach := w.host.Reach(now); !reach.Heard.Equal(now) && !reach.AlwaysOnline && w.isRetryNext(now) {
		return false
	}
	if w.record().hasCancellations() {
		w.sendCancellation(now, fx)
		return true
	}
	if i := w.dueAttributes(); i >= 0 {
		w.sendAttributes(now, i, fx)
		return true
	}
	if i := w.dueObservation(now); i >= 0 {
		w.sendObserve(now, i, fx)
		return true
	}
	return false
}

// Restart is called during a Register, at which the device may have forgotten all observations and attributes. It makes
// them Pending, ends their pauses, and updates the plan.
func (w Work) Restart(now time.Time, fx *agenda.Effects) {
	r := w.record()
	for i := range *r.Observations {
		(*r.Observations)[i].Pending = true
	}
	for i := range *r.Attributes {
		a := &(*r.Attributes)[i]
		a.Pending = a.Text != ""
		a.onDevice = false
	}
	w.resetMarks()
	w.host.RecordChanged()
	r.History.Registered(now)
	w.Replan(now, fx)
}

// ConnectionReplaced makes all observations pending, because they have ended with the device's TCP connection. Unlike
// after a Register, the device still has its attributes.
func (w Work) ConnectionReplaced() {
	observations := *w.record().Observations
	if len(observations) == 0 {
		return
	}
	for i := range observations {
		observations[i].Pending = true
	}
	w.resetMarks()
	w.host.RecordChanged()
}

// Deregistered forgets all observations, and the attributes that users have set. A device may keep its attributes
// through a De-register, so the server still remembers those of the plan, in order to remove them later. The caller
// saves both records.
func (w Work) Deregistered() {
	r := w.record()
	*r.Observations, *w.host.Marks() = nil, nil
	for i := range *r.Attributes {
		a := &(*r.Attributes)[i]
		a.set(Except(a.list(), a.manualList()), nil)
	}
	r.deleteEmptyAttributes()
}

// DropUnlisted is called before list replaces the device's object list. It forgets the observations and attributes of
// the instances that the new list lacks. The device has ended them, even if it creates such an instance again. A
// composite observation continues. The caller saves the registration record.
func (w Work) DropUnlisted(now time.Time, list *link.ObjectList) {
	r := w.record()
	isGone := func(p lwm2m.Path) bool { return p.Len() > 1 && r.hasPath(p) && !listsInstance(list, p) }
	for i := len(*r.Observations) - 1; i >= 0; i-- {
		if o := w.observation(i); !o.Composite && isGone(o.Paths[0]) {
			w.removeObservation(now, i)
		}
	}
	*r.Attributes = slices.DeleteFunc(*r.Attributes, func(a Attributes) bool { return isGone(a.Path) })
}

// ObjectsChanged is called after the device's object list has changed. The device may now accept requests that it has
// rejected before. The caller saves the registration record.
func (w Work) ObjectsChanged(now time.Time, fx *agenda.Effects) {
	w.history().Hasten()
	w.Replan(now, fx)
}

// removeObservation forgets observation i. The later observations move up, together with their marks.
func (w Work) removeObservation(now time.Time, i int) {
	w.host.DropBlocks(now, i)
	set, marks := w.record().Observations, w.host.Marks()
	*set = append((*set)[:i:i], (*set)[i+1:]...)
	if i < len(*marks) {
		*marks = append((*marks)[:i:i], (*marks)[i+1:]...)
	}
	w.host.Removed(i)
	w.host.RecordChanged()
}
