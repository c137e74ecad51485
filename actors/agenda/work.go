package agenda

import (
	"time"

	"dormouse/actors/firmware"
)

// Work is one kind of thing that the server does for a device on its own initiative, usually by sending it requests. An
// endpoint has a list of all kinds in order of priority, its agenda, and calls each method on each kind in that order.
type Work interface {
	// Due reports how urgently the work wants to send a request. It runs for every message, so it must decide by the
	// flags of the contact record and by memory. It may read a record only if such a flag points to one.
	Due(now time.Time) Due
	// Next starts a request or ends something, and reports whether it has. It is called when no request is in progress,
	// the device is listening, and any kind of work is due, so it must check again that it has something to do.
	Next(now time.Time, fx *Effects) bool

	// Registered is called at the end of a Register.
	Registered(now time.Time, ev firmware.Registered, fx *Effects)
	// Updated is called at the end of an Update. The endpoint may have left memory since the work's last request.
	Updated(now time.Time, fx *Effects)
	// TimerFired is called when the endpoint's stored timer fires, whoever has set it.
	TimerFired(now time.Time, fx *Effects)

	// Commit is called at the end of each event. It writes what has changed, and sets the timer.
	Commit(now time.Time, fx *Effects)
}

// Idle is a Work that does nothing. A kind of work embeds it, and defines only the methods that it needs.
type Idle struct{}

// Due implements Work.
func (Idle) Due(time.Time) Due { return Nothing }

// Next implements Work.
func (Idle) Next(time.Time, *Effects) bool { return false }

// Registered implements Work.
func (Idle) Registered(time.Time, firmware.Registered, *Effects) {}

// Updated implements Work.
func (Idle) Updated(time.Time, *Effects) {}

// TimerFired implements Work.
func (Idle) TimerFired(time.Time, *Effects) {}

// Commit implements Work.
func (Idle) Commit(time.Time, *Effects) {}
