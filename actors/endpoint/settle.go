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

// settleAlarms clears the alarms of values whose cause has gone without a new value: the
// mappings have changed, or gone says that the device has lost the instance. gone may be nil.
func (e *Endpoint) settleAlarms(now time.Time, gone func(lwm2m.Path) bool, fx *Effects) {
	if !e.hasMappedAlarms() {
		return
	}
	d, out := e.mappedDevice(fx), &e.shard.mapped
	d.Gone = gone
	if state := mapping.Settle(now, d, e.common().Mapped, out); out.Changed {
		e.reg().Mapped, e.saveRegistration = state, true
	}
	fx.Fail(e.record(now, out, fx))
}

// adoptKeptAlarms looks for open alarms that a tenant has kept from an earlier device of this
// name. The mapping does not know which values raised them, so from then on any value outside of
// its rule clears. If the store fails, they stay open. none: it has no open alarm of the device at all.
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
	e.reg().Mapped.Lost, e.saveRegistration = true, true
	if len(e.at.Data) == 0 { // the managed object counts alarms only if the mark has some
		mark := history.Mark{Alarms: uint16(len(open))}
		e.at.Data, e.saveContact = mark.Append(nil), true
	}
	return false
}

func (e *Endpoint) hasMappedAlarms() bool {
	s := &e.common().Mapped
	return len(s.Raised)+len(s.Problems) > 0 && e.shard.Env.level() >= format.Second
}

// settleRelisted follows a new object list. It clears the alarms of the instances that are gone, and
// those that the new version of an object has no rule for.
func (e *Endpoint) settleRelisted(now time.Time, old link.ObjectList, fx *Effects) {
	list := &e.reg().Objects
	gone := func(p lwm2m.Path) bool { return listed(&old, p.Prefix(2)) && !listed(list, p.Prefix(2)) }
	e.settleAlarms(now, gone, fx)
	e.rules().DropInstances(now, gone, fx)
	followObjectList(e, now, &old, fx)
}
