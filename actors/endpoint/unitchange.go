package endpoint

import (
	"fmt"
	"slices"

	"dormouse/actors/observe"
	"dormouse/codec/format"
	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/codec/protocol"
)

// unitChangeMissed is the type of the alarm about measurements that may have a wrong unit. Only a user clears it.
const unitChangeMissed = "dormouse_UnitChangeMissed"

// reportMissedUnit raises an alarm if a response shows that a sensor's observed unit has changed without a
// notification. Recent measurements may then have been stored with the wrong unit. It must be called before the value n
// is stored.
func reportMissedUnit(e *Endpoint, n *lwm2m.Node, from *origin, fx *Effects) {
	isResponse := len(from.paths) > 0 && !from.unprompted
	if n.Path.Resource() != protocol.SensorUnits || !isResponse || e.shard.Env.level() < format.Seventh {
		return
	}
	previous, isKnown := e.lastValue(n.Path)
	observesUnit := func(o observe.Observation) bool { return o.Auto && o.Paths[0] == n.Path }
	if !isKnown || previous == n.Value || !slices.ContainsFunc(e.reg().Observations, observesUnit) {
		return
	}
	text := fmt.Sprintf("The unit of %s has changed from %.40s to %.40s without a notification. "+
		"Measurements before this alarm may have the wrong unit. Check them, and then clear the alarm.", n.Path.Prefix(2), previous, n.Value)
	e.recordAlarm(from.storedAt, unitChangeMissed, mapping.Alarm{Status: "ACTIVE", Severity: "WARNING", Text: text}, fx)
}
