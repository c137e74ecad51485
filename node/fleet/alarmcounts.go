package fleet

import (
	"encoding/json"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
)

// activeAlarmsFragment names the fragment that counts an object's uncleared alarms. It is not
// stored: each read adds it to the objects that have such alarms.
const activeAlarmsFragment = "c8y_ActiveAlarmsStatus"

type alarmCounts struct {
	Critical int `json:"critical"`
	Major    int `json:"major"`
	Minor    int `json:"minor"`
	Warning  int `json:"warning"`
}

// addAlarmCounts sets the fragment activeAlarmsFragment of an object. For an LwM2M device, mark
// is the history.Mark from its contact record, which saves the read if it has no alarms.
func (v view) addAlarmCounts(m *platform.ManagedObject, tenant string, mark []byte, device bool) {
	if m.Has(activeAlarmsFragment) { // a client has stored one, which must not show
		m.Fragments = m.Fragments.Without(activeAlarmsFragment)
	}
	if v.skipsAlarms {
		return
	}
	if device {
		if known, err := history.ParseMark(mark); err != nil || known.Alarms == 0 {
			return
		}
	}
	count, found := v.countAlarms(m.ID, tenant)
	if raw, err := json.Marshal(count); found && err == nil {
		m.Fragments = m.Fragments.With(activeAlarmsFragment, raw)
	}
}

// countAlarms counts the uncleared alarms of an object by severity. found is false if there are
// none or they cannot be read; the object is then shown without counts.
func (v view) countAlarms(id ids.Object, tenant string) (a alarmCounts, found bool) {
	p, found, err := v.locateHistory(id, tenant)
	if err != nil || !found {
		return a, false
	}
	alarms, err := p.Alarms()
	if err != nil {
		return a, false
	}
	for _, alarm := range alarms {
		switch alarm.Severity {
		case series.Critical:
			a.Critical++
		case series.Major:
			a.Major++
		case series.Minor:
			a.Minor++
		case series.Warning:
			a.Warning++
		}
	}
	return a, len(alarms) > 0
}

// locateHistory returns where an object's measurements, events and alarms are stored. found is
// false if its tenant has no such data in the shard.
func (v view) locateHistory(id ids.Object, tenant string) (p history.Place, found bool, err error) {
	shard := v.env.Shards.OfObject(id)
	number, found, err := history.TenantOf(v.state, shard, tenant)
	return history.Place{State: v.state, Shard: shard, Tenant: number, Device: id}, found, err
}
