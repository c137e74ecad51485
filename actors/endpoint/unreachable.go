package endpoint

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/internal/util/timing"
)

// setRetryTimer schedules the next attempt to send the device's pending requests. It is called when no request is in
// flight. For an always-online device, the delay grows with the time that the device has been silent.
func (e *Endpoint) setRetryTimer(now time.Time, fx *Effects) {
	if e.at.Restore {
		if at := e.observer().NextRequestAt(); at.After(now) {
			e.armFor(now, at, fx)
		}
	}
	if !e.connOwner().at.online(e.shard.Env.Settings()) || e.campaigns().WaitsOnlyForPermit(now) {
		return
	}
	if e.at.Gateway != 0 && !e.at.Asleep && e.tried == nil && e.asking == nil && e.at.Redelivered == 0 {
		return // the end device is only waiting for its turn on the gateway's connection
	}
	e.keyDelivery().armForBackup(now, fx)
	since := e.at.LastContact
	if queue := e.activeOperations(); len(queue) > 0 {
		since = timing.Max(since, queue[0].Created())
	}
	e.armFor(now, now.Add(agenda.RetryPause(now.Sub(since))), fx)
}

// retryUnreachable lets the endpoint try again to reach an always-on device that did not respond to the previous
// request. It does nothing if a request is in flight or no work is waiting for the device.
func (e *Endpoint) retryUnreachable(now time.Time) {
	if e.task == nil && e.isDue(now, agenda.Awaited) && e.connOwner().at.online(e.shard.Env.Settings()) {
		e.wakesUp()
		e.retrying = true
		if e.at.Gateway != 0 { // an end device's turn may come much later
			e.askAgain()
		}
	}
}
