package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/format"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/codec/series"
)

// settleAlarms clears the alarms raised by mappings whose cause has disappeared without a new value: either the
// mappings have changed, or gone reports that the device no longer has the instance. gone may be nil.
func (e *Endpoint) settleAlarms(now time.Time, gone func(lwm2m.Path) bool, fx *Effects) {
	if !e.hasMappedAlarms() {
		return
	}
	d := e.mappedDevice(fx)
	out := &e.shard.mapped
	d.Gone = gone
	if state := mapping.Settle(now, d, e.common().Mapped, out); out.Changed {
		e.reg().Mapped = state
		e.saveRegistration = true
	}
	fx.Fail(e.record(now, out, fx))
}

// adoptKeptAlarms takes over the open alarms that an earlier device with the same name has left in the tenant, so that
// this device's values can clear them. isEarlier identifies these alarms by their creation time. It is unknown which
// values raised them, so any value that does not meet an alarm's condition will clear it.
//
// The result is true only if the store could be read and has no open alarm for the device.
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
	return len(s.Raised)+len(s.Problems) > 0 && e.shard.Env.level() >= format.Second
}

// settleRelisted handles a new object list. It clears the alarms of removed instances, and the alarms for which the new
// version of an object has no rule.
func (e *Endpoint) settleRelisted(now time.Time, old link.ObjectList, fx *Effects) {
	list := &e.reg().Objects
	gone := func(p lwm2m.Path) bool { return listed(&old, p.Prefix(2)) && !listed(list, p.Prefix(2)) }
	e.settleAlarms(now, gone, fx)
	e.rules().DropInstances(now, gone, fx)
	followObjectList(e, now, &old, fx)
}
