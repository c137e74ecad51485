package endpoint

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/firmware"
)

// A kind of work that has a package of its own cannot import this package. It declares a Host interface with what it
// needs of the endpoint, and a small type in this package implements that interface. The kind's state is a field of
// ownWork, whose contents only the kind's package can access.

// host creates the component W, such as the firmware update logic from another package, for one endpoint. An
// implementation must contain only the pointer to its endpoint, so that converting it to an interface does not
// allocate.
type host[W agenda.Work] interface {
	// work returns the kind of work, bound to this host and to the kind's state.
	work() W
}

// hosted returns an agenda.Work that forwards each method call to h.work(). It calls h.work() every time, because
// storing the result in an interface would cost an allocation for every event.
func hosted[W agenda.Work, H host[W]](h H) agenda.Work { return hostedWork[W, H]{h} }

type hostedWork[W agenda.Work, H host[W]] struct{ host H }

func (w hostedWork[W, H]) Due(now time.Time) agenda.Due          { return w.host.work().Due(now) }
func (w hostedWork[W, H]) Next(now time.Time, fx *Effects) bool  { return w.host.work().Next(now, fx) }
func (w hostedWork[W, H]) Updated(now time.Time, fx *Effects)    { w.host.work().Updated(now, fx) }
func (w hostedWork[W, H]) TimerFired(now time.Time, fx *Effects) { w.host.work().TimerFired(now, fx) }
func (w hostedWork[W, H]) Commit(now time.Time, fx *Effects)     { w.host.work().Commit(now, fx) }

func (w hostedWork[W, H]) Registered(now time.Time, ev firmware.Registered, fx *Effects) {
	w.host.work().Registered(now, ev, fx)
}
