package devicetype

import (
	"cmp"
	"slices"
	"strings"

	"dormouse/codec/query"
	"dormouse/internal/domain/rule"
	"dormouse/internal/domain/search"
)

// Mapping specifies how the values of one resource are turned into measurements, alarms, events and
// actions. The zero Mapping explicitly does nothing, and overrides an inherited mapping.
type Mapping struct {
	Measurement *Measurement
	Alarm       *Alarm
	Event       *Event
	Actions     []Action
	IgnoreEmpty bool              // an empty value produces no measurement, alarm, event or action
	AutoObserve bool              // the server observes the resource automatically
	Attributes  []query.Attribute // the notification attributes of the automatic observation
	Validation  rule.Groups
	// UnitFromDevice takes the measurement's unit from the SensorUnits resource of the same object
	// instance. Measurement.Unit applies until the device has reported a unit.
	UnitFromDevice bool
	// ObserveAlone lets AutoObserve observe the resource instead of its instance or object, as long as nothing else of
	// the instance is needed.
	ObserveAlone bool
	// Groups maps the device group names used in decoder filters to group IDs. The server resolves the
	// names, and the IDs appear only in the stored form of the mapping.
	Groups search.Groups
	// Selections has the bindings of the decoder filters, and also appears only in the stored form.
	Selections search.Selections

	filters map[string]*search.Search // the parsed decoder filters, keyed by Action.Filter
}

// Maps reports whether the mapping produces a measurement, an alarm or an event, or has a custom
// action.
func (m *Mapping) Maps() bool {
	return m.Measurement != nil || m.Alarm != nil || m.Event != nil || len(m.Actions) > 0
}

// SensorUnits is the ID of the reusable resource in which a sensor reports the unit of its values.
const SensorUnits = 5701

// IsInSensorUnits reports whether the resource SensorUnits states the unit of the given reusable resource. That applies
// to the analog input, the measured and range limits, the sensor value and its axes, and the set point.
func IsInSensorUnits(resource uint16) bool {
	switch resource {
	case 5600, 5601, 5602, 5603, 5604, 5700, 5702, 5703, 5704, 5900:
		return true
	}
	return false
}

// Measurement specifies the measurement type, series and unit under which a resource's values are
// stored. Set.SeriesName derives a separate series name for each instance.
type Measurement struct {
	Type             string
	Fragment, Series string // written together in JSON, such as "c8y_Temperature.T"
	Unit             string // empty if there is no unit
}

// HasPlaceholder reports whether the fragment or series name contains an {instance} placeholder,
// escaped or not.
func (m *Measurement) HasPlaceholder() bool {
	return strings.Contains(m.Fragment, Placeholder) || strings.Contains(m.Series, Placeholder)
}

// Alarm specifies the alarm that a resource's values raise. Without a When rule, every value raises the
// alarm. With a rule, a matching value raises the alarm and a non-matching value clears it.
type Alarm struct {
	Severity string // CRITICAL, MAJOR, MINOR, WARNING
	Type     string
	Status   string // ACTIVE, ACKNOWLEDGED, CLEARED
	Text     string
	When     *rule.Rule // nil if every value raises the alarm
}

// Cleared is the alarm status with which a mapping clears an alarm instead of raising it.
const Cleared = "CLEARED"

var (
	severities = []string{"CRITICAL", "MAJOR", "MINOR", "WARNING"}
	statuses   = []string{"ACTIVE", "ACKNOWLEDGED", Cleared}
)

// Event specifies the type and text of the event that is created for each value of a resource.
type Event struct{ Type, Text string }

// Action is a custom action of a mapping: either a predefined action or a call to a decoder service.
type Action struct {
	Name    string // one of Predefined; empty for a decoder
	Decoder string // the name of the decoder service
	// Filter limits the decoder to the devices that it selects, such as "hw:PS-NB"; "" selects all.
	Filter string
	// DecodeEmpty also sends empty values to the decoder.
	DecodeEmpty bool
}

// The names of the predefined custom actions, which copy a value into the device's managed object or
// record its signal strength.
const (
	UpdateManufacturer    = "device:updateManufacturer"
	UpdateModelNumber     = "device:updateModelNumber"
	UpdateSerialNumber    = "device:updateSerialNumber"
	UpdateFirmwareVersion = "device:updateFirmwareVersion"
	UpdateCellID          = "connectivity:updateCellId"
	UpdateSmnc            = "connectivity:updateSmnc"
	UpdateSmcc            = "connectivity:updateSmcc"
	UpdateRssi            = "connectivity:updateRssi"
)

// Predefined lists the names of all predefined custom actions.
var Predefined = []string{
	UpdateManufacturer, UpdateModelNumber, UpdateSerialNumber, UpdateFirmwareVersion,
	UpdateCellID, UpdateSmnc, UpdateSmcc, UpdateRssi,
}

// Entry pairs a resource ID with the resource's mapping.
type Entry struct {
	Resource uint16
	Mapping  Mapping
}

// Mappings holds the resource mappings of one object, sorted by resource ID and with at most one entry
// per resource.
type Mappings []Entry

// Get returns the mapping of the given resource, or nil if m has no entry for it.
func (m Mappings) Get(resource uint16) *Mapping {
	i, ok := m.find(resource)
	if !ok {
		return nil
	}
	return &m[i].Mapping
}

func (m Mappings) find(resource uint16) (int, bool) {
	return slices.BinarySearchFunc(m, resource, func(e Entry, id uint16) int { return cmp.Compare(e.Resource, id) })
}

// Set returns a copy of m in which the resource's mapping is set to the given value. It does not modify m.
func (m Mappings) Set(resource uint16, to Mapping) Mappings {
	out := slices.Clone(m)
	i, ok := out.find(resource)
	if ok {
		out[i].Mapping = to
		return out
	}
	return slices.Insert(out, i, Entry{resource, to})
}
