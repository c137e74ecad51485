// Package suggest proposes mappings for an object from its definition alone: which resources are
// worth a chart, what their series are called, and where their unit comes from. It also declares
// the paths and the JSON by which the API stores such mappings. It stores nothing itself.
package suggest

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/protocol"
)

// MaxResources limits the resources of one object that get a series.
const MaxResources = 8

// sensorValue is the reusable resource that holds the reading of a sensor.
const sensorValue = 5700

// chosen lists the resources of the objects for which the general rule chooses badly. Most of
// these objects configure the device, or hold keys. Of the Device object only the battery is
// observed, because an observation of the whole instance would report each tick of its clock.
var chosen = map[uint16][]uint16{
	0: nil, 1: nil, 2: nil, 5: nil, 21: nil, 23: nil, 24: nil,
	3: {9}, 4: {3, 11}, 6: {2, 6}, 7: {0, 1, 2, 3}, 11: {13, 14},
}

// outputs are the reusable resources that a server may write, and that still show the state of an
// actuator.
var outputs = []uint16{5536, 5544, 5548, 5550, 5650, 5850, 5851, 5900}

// inSensorUnits are the reusable resources whose unit a device states in resource 5701.
var inSensorUnits = []uint16{sensorValue, 5702, 5703, 5704, 5900}

// notMeasured matches the names of numbers that describe a sensor or identify something.
var notMeasured = regexp.MustCompile(`(?i:^m(in|ax)(imum)?\b|threshold|\brange\b|\blimit\b|calibration|accuracy|fractional time|measurement quality|framenumber)|ID\b`)

// Resources returns the resources of an object that are worth a chart, ascending. A sensor has its
// value. Other objects have their numbers that only the device changes, and the state of their
// outputs. If there are too many, mandatory ones and those with a unit win.
func Resources(o *model.Object) []*model.Resource {
	ids, fixed := chosen[o.ID]
	if !fixed && IsNumber(o.Resource(sensorValue)) {
		ids, fixed = []uint16{sensorValue}, true
	}
	var list []*model.Resource
	for i := range o.Resources {
		if r := &o.Resources[i]; fixed && slices.Contains(ids, r.ID) && IsNumber(r) || !fixed && isMeasured(r) {
			list = append(list, r)
		}
	}
	slices.SortStableFunc(list, func(a, b *model.Resource) int { return weight(b) - weight(a) })
	list = list[:min(len(list), MaxResources)]
	slices.SortFunc(list, func(a, b *model.Resource) int { return int(a.ID) - int(b.ID) })
	return list
}

// IsNumber reports whether r is a number that a server may read. r may be nil.
func IsNumber(r *model.Resource) bool {
	return r != nil && r.Operations&model.Read != 0 && (r.Type == lwm2m.KindInteger || r.Type == lwm2m.KindUnsigned || r.Type == lwm2m.KindFloat)
}

// isMeasured reports whether a resource changes with the world. A Boolean counts as 0 or 1, if it
// is what the object is for.
func isMeasured(r *model.Resource) bool {
	isOutput := slices.Contains(outputs, r.ID)
	if r.Operations != model.Read && !(isOutput && r.Operations&model.Read != 0) || r.Multiple || notMeasured.MatchString(r.Name) {
		return false
	}
	return IsNumber(r) || r.Type == lwm2m.KindBoolean && r.Mandatory
}

func weight(r *model.Resource) (w int) {
	if r.Mandatory {
		w += 2
	}
	if Unit(r.Units) != "" {
		w++
	}
	return w
}

// Mapping returns the mapping that records a resource: a measurement, and an observation. If taken
// reports that another resource has the series, the name gets the IDs of object and resource.
func Mapping(o *model.Object, r *model.Resource, taken func(series string) bool) protocol.Mapping {
	fragment, series := Names(o.ID, o.Name, r.ID, r.Name)
	if taken(fragment + "." + series) {
		series += "_of_" + strconv.Itoa(int(o.ID)) + "_" + strconv.Itoa(int(r.ID))
	}
	return protocol.Mapping{
		Measurement: &protocol.Measurement{Type: fragment, Fragment: fragment, Series: series, Unit: Unit(r.Units)},
		AutoObserve: true, UnitFromDevice: HasSensorUnits(r.ID) && o.Resource(protocol.SensorUnits) != nil,
	}
}

// HasSensorUnits reports whether resource 5701 states the unit of the resource with that ID.
func HasSensorUnits(resource uint16) bool { return slices.Contains(inSensorUnits, resource) }

// Names returns the fragment and the series for a resource, such as Temperature and SensorValue.
func Names(object uint16, objectName string, resource uint16, resourceName string) (fragment, series string) {
	return camelCase(objectName, "Object", object), camelCase(resourceName, "Resource", resource)
}

// maxName limits a fragment or a series that is made from a name, in bytes.
const maxName = 60

// camelCase joins the words of a name. A name without letters or digits becomes kind and id.
func camelCase(name, kind string, id uint16) string {
	var b strings.Builder
	start := true
	for _, r := range name {
		if !unicode.IsLetter(r) && !unicode.IsDigit(r) {
			start = true
			continue
		}
		if start {
			r, start = unicode.ToUpper(r), false
		}
		if b.WriteRune(r); b.Len() >= maxName {
			break
		}
	}
	if b.Len() == 0 {
		return kind + strconv.Itoa(int(id))
	}
	return b.String()
}

// notAUnit matches what definitions write in place of a unit, such as `Defined by "Units"
// resource.`: a sentence, a pointer to another resource, or a word for none.
var notAUnit = regexp.MustCompile(`(?i)\S+\s+\S+\s+\S+\s+\S|\b(defined|resource|see|depends|5701)\b|^(n/a|none|-+)$`)

// Unit returns the unit that the Units of a definition name, or "" if they name none.
func Unit(units string) string {
	units = strings.TrimSpace(units)
	switch {
	case notAUnit.MatchString(units) || len(units) > 32:
		return ""
	case units == "/100":
		return "%"
	}
	return units
}
