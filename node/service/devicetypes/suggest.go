package devicetypes

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/internal/domain/devicetype"
)

// MaxSuggestedResources is the maximum number of resources per object for which a measurement series is
// suggested.
const MaxSuggestedResources = 8

// sensorValue is the ID of the reusable resource Sensor Value, which holds a sensor's reading.
const sensorValue = 5700

// handPickedResources maps an LwM2M object ID to a hand-picked list of resources to record, for the objects where the
// automatic selection in [SuggestResources] gives poor results. Most of these objects configure the device or hold
// keys. In the Device object only the battery level is observed, because observing the whole instance would
// report every tick of the device's clock.
var handPickedResources = map[uint16][]uint16{
	0: nil, 1: nil, 2: nil, 5: nil, 21: nil, 23: nil, 24: nil,
	3: {9}, 4: {3, 11}, 6: {2, 6}, 7: {0, 1, 2, 3}, 11: {13, 14},
}

// outputs lists the reusable resources that are writable but still worth recording, because they show
// the state of an actuator.
var outputs = []uint16{5536, 5544, 5548, 5550, 5650, 5850, 5851, 5900}

// inSensorUnits lists the reusable resources whose unit a device reports in resource 5701 (Sensor
// Units).
var inSensorUnits = []uint16{sensorValue, 5702, 5703, 5704, 5900}

// notMeasured matches the names of numeric resources that are not measurements, such as limits,
// thresholds and identifiers.
var notMeasured = regexp.MustCompile(`(?i:^m(in|ax)(imum)?\b|threshold|\brange\b|\blimit\b|calibration|accuracy|fractional time|measurement quality|framenumber)|ID\b`)

// SuggestResources returns the resources of an LwM2M object that are worth charting, in ascending order of ID.
// For a sensor object, that is its Sensor Value. For other objects, these are the read-only numbers and
// the states of outputs. If there are more than MaxSuggestedResources, mandatory resources and resources with a
// unit are preferred.
func SuggestResources(o *model.Object) []*model.Resource {
	ids, fixed := handPickedResources[o.ID]
	if !fixed && IsNumber(o.Resource(sensorValue)) {
		ids = []uint16{sensorValue}
		fixed = true
	}
	var list []*model.Resource
	for i := range o.Resources {
		if r := &o.Resources[i]; fixed && slices.Contains(ids, r.ID) && IsNumber(r) || !fixed && isMeasured(r) {
			list = append(list, r)
		}
	}
	slices.SortStableFunc(list, func(a, b *model.Resource) int { return weight(b) - weight(a) })
	list = list[:min(len(list), MaxSuggestedResources)]
	slices.SortFunc(list, func(a, b *model.Resource) int { return int(a.ID) - int(b.ID) })
	return list
}

// IsNumber reports whether r is a readable resource with an integer or floating-point type. It returns
// false if r is nil.
func IsNumber(r *model.Resource) bool {
	return r != nil && r.Operations&model.Read != 0 && (r.Type == lwm2m.KindInteger || r.Type == lwm2m.KindUnsigned || r.Type == lwm2m.KindFloat)
}

// isMeasured reports whether a resource holds a measurement or an actuator's state rather than a
// setting. A Boolean resource qualifies only if it is mandatory, and is recorded as 0 or 1.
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
	if SuggestUnit(r.Units) != "" {
		w++
	}
	return w
}

// SuggestMapping returns the mapping that observes a resource and stores its values as measurements. If the callback
// taken reports that another resource already uses the series name, the IDs of the object and the resource
// are appended to the name.
func SuggestMapping(o *model.Object, r *model.Resource, taken func(series string) bool) devicetype.Mapping {
	fragment, series := SuggestNames(o.ID, o.Name, r.ID, r.Name)
	if taken(fragment + "." + series) {
		series += "_of_" + strconv.Itoa(int(o.ID)) + "_" + strconv.Itoa(int(r.ID))
	}
	return devicetype.Mapping{
		Measurement: &devicetype.Measurement{Type: fragment, Fragment: fragment, Series: series, Unit: SuggestUnit(r.Units)},
		AutoObserve: true, UnitFromDevice: HasSensorUnits(r.ID) && o.Resource(devicetype.SensorUnits) != nil,
	}
}

// HasSensorUnits reports whether devices report the unit of the given resource in resource 5701 (Sensor
// Units).
func HasSensorUnits(resource uint16) bool { return slices.Contains(inSensorUnits, resource) }

// SuggestNames derives the measurement fragment and series for a resource from the names of the object and the
// resource, such as Temperature and SensorValue.
func SuggestNames(object uint16, objectName string, resource uint16, resourceName string) (fragment, series string) {
	return camelCase(objectName, "Object", object), camelCase(resourceName, "Resource", resource)
}

// maxName is the length in bytes at which a generated fragment or series name is truncated.
const maxName = 60

// camelCase converts a name to CamelCase, and drops all characters other than letters and digits. If
// nothing remains, it returns kind followed by id.
func camelCase(name, kind string, id uint16) string {
	var b strings.Builder
	start := true
	for _, r := range name {
		if !unicode.IsLetter(r) && !unicode.IsDigit(r) {
			start = true
			continue
		}
		if start {
			r = unicode.ToUpper(r)
			start = false
		}
		b.WriteRune(r)
		if b.Len() >= maxName {
			break
		}
	}
	if b.Len() == 0 {
		return kind + strconv.Itoa(int(id))
	}
	return b.String()
}

// notAUnit matches texts that object definitions contain instead of a unit, such as `Defined by "Units"
// resource.`. It matches a whole sentence, a reference to another resource, or a word that means "no
// unit".
var notAUnit = regexp.MustCompile(`(?i)\S+\s+\S+\s+\S+\s+\S|\b(defined|resource|see|depends|5701)\b|^(n/a|none|-+)$`)

// SuggestUnit converts the Units text of a resource definition to a measurement unit. It returns "" if the
// text does not name a unit.
func SuggestUnit(units string) string {
	units = strings.TrimSpace(units)
	switch {
	case notAUnit.MatchString(units) || len(units) > 32:
		return ""
	case units == "/100":
		return "%"
	}
	return units
}
