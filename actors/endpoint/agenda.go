package endpoint

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/alarmrule/rulework"
	"dormouse/actors/campaign/campaignwork"
	"dormouse/actors/firmware/firmwarework"
	"dormouse/actors/gateway/gatewaywork"
)

// agenda returns the components that produce requests for the device, such as firmware updates and user operations.
// They are ordered by priority, highest first. ARCHITECTURE.md describes each of them.
func (e *Endpoint) agenda() [12]agenda.Work {
	a := adapter{Endpoint: e}
	return [...]agenda.Work{
		restWork{a},
		hosted(resumedJobHost{e}),
		hosted(observeHost{hostBase{e}}),
		hosted(directoryHost{e}),
		hosted(firmwareHost{hostBase{e}}),
		operationWork{a},
		hosted(gatewayHost{hostBase{e}}),
		hosted(campaignHost{hostBase{e}}),
		profileWork{a},
		basicsWork{a},
		postOperationWork{a},
		hosted(ruleHost{hostBase{e}}),
	}
}

// ownWork holds the in-memory state of the components that produce requests for a device, such as firmware updates and
// campaigns. Each component may access only its own field.
type ownWork struct {
	rest     *[]fetch // notifications whose remaining blocks must be fetched; nil for none
	firmware firmwarework.State
	campaign campaignwork.State
	profile  *keeping // nil if there is no kept profile or it has not been read yet; see kept
	rule     rulework.State
	gateway  gatewaywork.State
	basics   unread
}

// adapter is the embedded base of this package's agenda.Work implementations. It gives them access to the endpoint and
// provides default methods that do nothing.
type adapter struct {
	// Idle must be the first field. Go pads an empty last field, which would make the struct larger than a pointer, so
	// that converting it to an agenda.Work would allocate.
	agenda.Idle
	*Endpoint
}

// isDue reports whether the device has pending work of at least the given urgency.
func (e *Endpoint) isDue(now time.Time, least agenda.Due) bool {
	for _, w := range e.agenda() {
		if w.Due(now) >= least {
			return true
		}
	}
	return false
}

// startNextRequest sends the next request, if the device is awake and no request is in flight. It runs after every
// event, so responses to the device are sent before new requests.
func (e *Endpoint) startNextRequest(now time.Time, fx *Effects) {
	if e.backlog != nil {
		return
	}
	e.rests().recallAll(now)
	if len(e.shard.lostRests) > 0 {
		e.rests().addLost(fx)
	}
	e.giveWay(now)
	for e.task == nil && fx.Failed == nil && e.isDue(now, agenda.WhenAwake) && e.mayAsk(now) {
		if !e.conn().CheckProof(now, fx) || !e.startNext(now, fx) {
			break
		}
		e.summarize()
	}
	if e.at.Campaigns {
		e.campaigns().AskPermits(now, fx)
	}
	if e.task == nil && e.isDue(now, agenda.Awaited) {
		e.retrying = false
		e.setRetryTimer(now, fx)
	}
}

// mayAsk reports whether a request may be sent to the device now.
func (e *Endpoint) mayAsk(now time.Time) bool {
	if e.at.Gateway != 0 {
		return e.uplink().HasTurn() && e.isFree() && e.at.Registered && !e.at.Asleep && !e.Suspended()
	}
	return (e.awake(now) || e.retrying) && !e.isInReconnectPause(now) && !e.Suspended()
}

// isFree reports whether the device's connection can take a new request, because no other request is in flight. A
// device behind a gateway uses the gateway's connection. It must also wait until the gateway's device list is up to
// date.
func (e *Endpoint) isFree() bool {
	c := e.connOwner()
	return c.task == nil && (c == e || !e.uplink().IsOutdated())
}

// startNext advances the device's highest-priority pending work by one step, usually by sending a request. It returns
// false if nothing could be started or ended.
func (e *Endpoint) startNext(now time.Time, fx *Effects) bool {
	if e.firmware().IsPushing(now) {
		return e.firmware().Next(now, fx)
	}
	for _, w := range e.agenda() {
		if w.Next(now, fx) {
			return true
		}
	}
	return false
}
