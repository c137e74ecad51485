package fleet

import (
	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/internal/present"
)

// activeAlarmsFragment names the fragment that counts an object's uncleared alarms. It is not
// stored: each read adds it to the objects that have such alarms.
const activeAlarmsFragment = present.AlarmCountsFragment

// addAlarmCounts sets the fragment activeAlarmsFragment of an object. For an LwM2M device, mark
// is the history.Mark from its contact record, which saves the read if it has no alarms.
func (v view) addAlarmCounts(m *platform.ManagedObject, tenant string, mark []byte, device bool) {
	counted := !v.skipsAlarms
	if counted && device {
		known, err := history.ParseMark(mark)
		counted = err == nil && known.Alarms > 0
	}
	var counts [4]int
	if counted {
		counts, _ = v.countAlarms(m.ID, tenant)
	}
	present.SetAlarmCounts(m, counts)
}

// countAlarms counts the uncleared alarms of an object by severity. found is false if there are
// none or they cannot be read; the object is then shown without counts.
func (v view) countAlarms(id ids.Object, tenant string) (counts [4]int, found bool) {
	shard := v.env.Shards.OfObject(id)
	if number, hasData, err := history.TenantOf(v.state, shard, tenant); err == nil && hasData {
		p := history.Place{State: v.state, Shard: shard, Tenant: number, Device: id}
		counts, _ = p.CountAlarms()
	}
	return counts, counts != [4]int{}
}
