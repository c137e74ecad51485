package endpoint

import (
	"fmt"
	"slices"
	"time"

	"dormouse/actors/observe"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/devicetype"
)

// unitChangeMissed is the type of the alarm about measurements that may have a wrong unit. Only a user clears it.
const unitChangeMissed = "dormouse_UnitChangeMissed"

// unitDelay is how much later than a value the notification of its unit can arrive. It is CoAP's MAX_TRANSMIT_WAIT.
const unitDelay = 93 * time.Second

// reportMissedUnit raises an alarm if a sensor's separately observed unit has changed, and values may have been stored
// with the old unit since. There is no alarm if the unit's own notification brings the change and no value has arrived
// within unitDelay. The function must be called before the value n is stored.
func reportMissedUnit(e *Endpoint, n *lwm2m.Node, from *origin, fx *Effects) {
	if n.Path.Resource() != devicetype.SensorUnits {
		return
	}
	observesUnit := func(o observe.Observation) bool { return o.Auto && o.Paths[0] == n.Path }
	if !slices.ContainsFunc(e.reg().Observations, observesUnit) {
		return
	}
	previous, isKnown := e.lastValue(n.Path)
	if !isKnown || previous == n.Value {
		return
	}
	isNotified := from.unprompted && slices.Contains(from.paths, n.Path)
	if isNotified && !hasValueSince(e, n.Path, from.storedAt.Add(-unitDelay)) {
		return
	}
	text := fmt.Sprintf("The unit of %s has changed from %.40s to %.40s, and the server may have learned that too late. "+
		"Measurements before this alarm may have the wrong unit. Check them, and then clear the alarm.", n.Path.Prefix(2), previous, n.Value)
	e.recordAlarm(from.storedAt, unitChangeMissed, devicetype.MappedAlarm{Status: "ACTIVE", Severity: "WARNING", Text: text}, fx)
}

// hasValueSince reports whether a value of the sensor with the given unit resource may have arrived after a time.
func hasValueSince(e *Endpoint, unit lwm2m.Path, since time.Time) bool {
	isRead := e.readValues()
	if !isRead {
		return true
	}
	for p, known := range e.values {
		if p != unit && unit.Prefix(2).Contains(p) && known.Arrival > since.UnixNano() {
			return true
		}
	}
	return false
}
