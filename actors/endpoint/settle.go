package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/internal/domain/devicetype"
)

// settleAlarms clears alarms that were raised by resource values and whose cause no longer exists. That happens when
// the rule that raised them changes, or when the device removes the object instance. The optional predicate gone
// identifies removed paths.
func (e *Endpoint) settleAlarms(now time.Time, gone func(lwm2m.Path) bool, fx *Effects) {
	if !e.hasMappedAlarms() {
		return
	}
	d := e.mappedDevice(fx)
	out := &e.shard.mapped
	d.Gone = gone
	if state := devicetype.Settle(now, d, e.common().Mapped, out); out.Changed {
		e.reg().Mapped = state
		e.saveRegistration = true
	}
	fx.Fail(e.record(now, out, fx))
}

// adoptKeptAlarms takes over the open alarms left by an earlier device with the same name, so that this device's values
// can clear them. The predicate isEarlier selects them by creation time. The result is true only if the device
// certainly has no open alarms.
func (e *Endpoint) adoptKeptAlarms(tenant string, isEarlier func(created time.Time) bool) (none bool) {
	number, found, err := history.TenantOf(e.shard.state(), e.shard.ID, tenant)
	if err != nil || !found {
		return err == nil
	}
	place := history.Place{State: e.shard.state(), Shard: e.shard.ID, Tenant: number, Device: e.id.Object()}
	open, err := place.Alarms()
	if err != nil || !slices.ContainsFunc(open, func(a *series.Alarm) bool { return isEarlier(a.Created) }) {
		return err == nil && len(open) == 0
	}
	// It is unknown which values raised the alarms, so any value that does not meet an alarm's condition will clear it.
	e.reg().Mapped.Lost = true
	e.saveRegistration = true
	if len(e.at.Data) == 0 { // the managed object counts alarms only if the history mark says that there are some
		mark := history.Mark{Alarms: uint16(len(open))}
		e.at.Data = mark.Append(nil)
		e.saveContact = true
	}
	return false
}

func (e *Endpoint) hasMappedAlarms() bool {
	s := &e.common().Mapped
	return len(s.Raised)+len(s.Problems) > 0
}

// settleRelisted cleans up after the device's list of objects has changed. It clears the alarms and deletes the stored
// values of removed instances. It also clears alarms whose rule does not exist in an object's new version.
func (e *Endpoint) settleRelisted(now time.Time, old link.ObjectList, fx *Effects) {
	list := &e.reg().Objects
	gone := func(p lwm2m.Path) bool { return listed(&old, p.Prefix(2)) && !listed(list, p.Prefix(2)) }
	e.settleAlarms(now, gone, fx)
	e.rules().DropInstances(now, gone, fx)
	followObjectList(e, now, &old, fx)
}
