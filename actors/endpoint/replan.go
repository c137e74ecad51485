package endpoint

import "time"

// Replan applies the current device types to a device at once if it is awake, instead of at its next check-in.
type Replan struct{}

func (Replan) handle(e *Endpoint, now time.Time, fx *Effects) {
	if e.awake(now) {
		e.replan(now, fx)
	}
}

func (Replan) refuse(error) {}

// replan recomputes which observations and notification attributes the device should have, schedules the necessary
// requests, and updates the alarms about resources that cannot be observed.
func (e *Endpoint) replan(now time.Time, fx *Effects) { e.observer().Replan(now, fx) }

// followProtocols applies the tenant's device types at the device's first check-in after they have changed. heard is
// the time of the device's last message before the current event.
func followProtocols(e *Endpoint, now, heard time.Time, fx *Effects) {
	changed := e.shard.Env.ProtocolsChanged
	if changed != nil && e.at.Registered && e.at.LastContact.After(heard) && heard.Before(changed(now)) {
		if !e.templateFollowsProtocols(now, fx) { // a node that has just started considers all device types changed
			e.replan(now, fx)
		}
		e.settleAlarms(now, nil, fx)
	}
}
