package endpoint

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/overload"
)

// Idle requests are those for which no user is waiting, such as the Reads after a Register. The node's load alone
// decides when they are sent. A busy node postpones them, and returns to the device in one of three ways:
//
//   - Whoever runs the shard keeps a list of the devices, and sends them ResumeRequests when the load has fallen.
//   - The list is in memory only, so a device that always listens also gets a stored timer.
//   - A device that has fallen asleep in the meantime gets its requests at its next check-in.

// ResumeRequests is the event that lets a device send the idle requests that it has reported to Shard.Postponed.
type ResumeRequests struct{}

func (ResumeRequests) handle(e *Endpoint, _ time.Time, _ *Effects) { e.shard.resuming = e }

func (ResumeRequests) refuse(error) {}

// IsAdmittingDevices reports whether devices are waiting to connect to the node.
func (e *Env) IsAdmittingDevices() bool {
	return e.WaitingHandshakes != nil && e.WaitingHandshakes() > 0
}

// admitIdleRequest reports whether the node has time for an idle request. Otherwise it arranges a later attempt.
func (e *Endpoint) admitIdleRequest(now time.Time, fx *Effects) bool {
	env := e.shard.Env
	if e.shard.resuming == e || !env.behind(overload.PostponeReads) && !env.IsAdmittingDevices() {
		return true
	}
	if e.shard.Postponed != nil {
		e.shard.Postponed(e.id)
	}
	if e.isAlwaysOn() {
		e.armFor(now, now.Add(agenda.RetryPause(now.Sub(e.at.LastContact))), fx)
	}
	return false
}

// isAlwaysOn reports whether the device's connection is meant to take requests at any time.
func (e *Endpoint) isAlwaysOn() bool { return e.connOwner().at.online(e.shard.Env.Settings()) }
