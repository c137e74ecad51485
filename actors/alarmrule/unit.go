package alarmrule

import (
	"slices"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/devicetype"
)

// comparesUnits reports whether the rule's limits are in the unit of the resource that it reads.
func (r *Rule) comparesUnits() bool {
	return r.LabelOf != nil && r.Field == "" && r.Measure != OfSilence && r.Measure != OfDistance
}

// otherLimitUnit returns the unit of the rule's limits for the resource p if the stated unit contradicts it, and
// otherwise 0.
func (r *Rule) otherLimitUnit(p lwm2m.Path, stated lwm2m.Unit) lwm2m.Unit {
	if stated == 0 || !r.comparesUnits() {
		return 0
	}
	wanted := lwm2m.ParseUnit(r.LabelOf(p).Unit)
	if !stated.Contradicts(wanted) {
		return 0
	}
	return wanted
}

// convert converts the sample's number from the stated unit to the unit of the rule's limits. If there is no such
// conversion, the sample has no number.
func (r *Rule) convert(s *sample, stated lwm2m.Unit) {
	wanted := r.otherLimitUnit(s.path, stated)
	if wanted == 0 {
		return
	}
	converted, ok := stated.Convert(s.number, wanted)
	s.number = converted
	s.isConverted = ok
	s.hasOtherUnit = !ok
	if !ok {
		s.number = none
	}
}

// withSensorUnits gives the last known values that have no unit of their own the unit in resource 5701, which the
// device may have reported after them. It modifies and returns values.
func (r *Rule) withSensorUnits(values []Value) []Value {
	if !r.comparesUnits() {
		return values
	}
	for i := range values {
		v := &values[i]
		if v.Unit != 0 || !r.reads(v.Path) {
			continue
		}
		units := v.Path.Prefix(2).Child(devicetype.SensorUnits)
		k := slices.IndexFunc(values, func(other Value) bool { return other.Path == units })
		if k >= 0 && (devicetype.IsInSensorUnits(v.Path.Resource()) || r.LabelOf(v.Path).UnitFromDevice) {
			v.Unit = lwm2m.ParseUnit(devicetype.UnitText(values[k].Value))
		}
	}
	return values
}
