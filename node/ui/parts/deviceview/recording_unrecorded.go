package deviceview

import (
	"slices"
	"strconv"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/web/words"
)

// sensorUnits is the reusable resource in which a sensor names the unit of its value.
const sensorUnits = "/5701"

// UnrecordedReading returns the name and the unit of the resource at path, if that is the main reading of an
// application object that has no measurement mapping. Otherwise the name is "". The argument values holds the
// device's last known values.
func (s *SeriesSources) UnrecordedReading(path string, values []platform.LastValueJSON) (name, unit string) {
	p, err := lwm2m.ParsePath(path)
	i := slices.IndexFunc(s.types, func(t objectview.ObjectType) bool { return t.Object == int(p.Object()) })
	if err != nil || i < 0 || p.Object() < FirstApplicationObject {
		return "", ""
	}
	t := &s.types[i]
	r := mainReading(t)
	instance := p.Prefix(2).String()
	if r == nil || path != instance+"/"+strconv.Itoa(int(r.ID)) {
		return "", ""
	}
	name = t.Title(r)
	unit = r.Units
	if len(t.Instances) > 1 {
		name += " " + instance
	}
	if i := slices.IndexFunc(values, func(v platform.LastValueJSON) bool { return v.Path == instance+sensorUnits }); i >= 0 {
		unit = words.ResourceText(values[i].Value)
	}
	return name, objectview.FormatUnit(unit)
}

// mainReading returns an object's resource Sensor Value, or else its first read-only number. It returns nil if there is
// no such resource, or if the object is recorded.
func mainReading(t *objectview.ObjectType) (main *objectview.TypeResource) {
	for i := range t.Resources {
		switch r := &t.Resources[i]; {
		case r.IsMeasured():
			return nil
		case r.ID == objectview.SensorValue, main == nil && r.CanBecomeSeries() && r.Operations == "R":
			main = r
		}
	}
	return main
}
