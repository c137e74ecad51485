package endpoint

import (
	"time"

	"dormouse/actors/internal/agenda"
	"dormouse/internal/util/timing"
)

// A device that is always online may miss a request: its network was gone for a minute.
// It is asked again by itself, for it may say nothing for a day. The distance grows with
// its silence, between these two.
const (
	knockFirst = time.Minute
	knockLast  = time.Hour
)

// knockPause returns how long the server waits before it asks a device again that has been silent for the given time.
func knockPause(silence time.Duration) time.Duration { return min(max(silence, knockFirst), knockLast) }

// remind arms the timer for what is left when nothing is under way.
func (e *Endpoint) remind(now time.Time, fx *Effects) {
	if e.at.Restore {
		if at := e.observer().NextRequestAt(); at.After(now) {
			e.armFor(now, at, fx)
		}
	}
	if !e.carrier().at.online(e.shard.Env.Settings()) || e.campaigns().WaitsOnlyForPermit(now) {
		return
	}
	if e.at.Gateway != 0 && !e.at.Asleep && e.tried == nil && e.asking == nil && e.at.Redelivered == 0 {
		return // it only waits for its turn
	}
	since := e.at.LastContact
	if queue := e.activeOperations(); len(queue) > 0 {
		since = timing.Max(since, queue[0].Created())
	}
	e.armFor(now, now.Add(knockPause(now.Sub(since))), fx)
}

// knock begins a new wake-up of a device that is always online, and has it asked though
// it did not answer the last time.
func (e *Endpoint) knock(now time.Time) {
	if e.task == nil && e.isDue(now, agenda.Awaited) && e.carrier().at.online(e.shard.Env.Settings()) {
		e.wakesUp()
		if e.knocks = true; e.at.Gateway != 0 { // its turn may come much later
			e.askAgain()
		}
	}
}
