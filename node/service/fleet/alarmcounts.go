package fleet

import (
	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/core/present"
)

// activeAlarmsFragment is the name of the fragment that holds the counts of a managed object's
// uncleared alarms. The fragment is not stored; it is computed whenever an object with such alarms is
// read.
const activeAlarmsFragment = present.AlarmCountsFragment

// addAlarmCounts adds the counts of an object's uncleared alarms to m, as the JSON field
// [activeAlarmsFragment]. For an LwM2M device, the argument mark is the encoded history.Mark that is stored
// with the device's last contact. It tells whether the device has any alarms, so that the store need not be
// read for a device without alarms.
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

// countAlarms counts an object's uncleared alarms by severity. found is false if the object has no such
// alarms or they cannot be read; the object is then shown without counts.
func (v view) countAlarms(id ids.Object, tenant string) (counts [4]int, found bool) {
	shard := v.env.Shards.OfObject(id)
	if number, hasData, err := history.TenantOf(v.state, shard, tenant); err == nil && hasData {
		p := history.Place{State: v.state, Shard: shard, Tenant: number, Device: id}
		counts, _ = p.CountAlarms()
	}
	return counts, counts != [4]int{}
}
