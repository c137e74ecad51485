package endpoint

import "time"

// Replan is the event that updates a device's observations to match the current object definitions. It has no effect on
// a sleeping device, which is updated when it wakes up.
type Replan struct{}

func (Replan) handle(e *Endpoint, now time.Time, fx *Effects) {
	if e.awake(now) {
		e.replan(now, fx)
	}
}

func (Replan) refuse(error) {}

// replan schedules the requests that bring the device's observations and notification attributes up to date. It also
// updates the alarms about resources that cannot be observed.
func (e *Endpoint) replan(now time.Time, fx *Effects) { e.observer().Replan(now, fx) }

// followProtocols updates the device's observations and alarms if the tenant's object definitions have changed since
// its previous message. The parameter heard is the time of that message.
func followProtocols(e *Endpoint, now, heard time.Time, fx *Effects) {
	changed := e.shard.Env.ProtocolsChanged
	if changed != nil && e.at.Registered && e.at.LastContact.After(heard) && heard.Before(changed(now)) {
		if !e.templateFollowsProtocols(now, fx) { // a node that has just started considers all device types changed
			e.replan(now, fx)
		}
		e.settleAlarms(now, nil, fx)
	}
}
