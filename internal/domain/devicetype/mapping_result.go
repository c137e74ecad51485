package devicetype

import (
	"time"

	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/domain/reading"
	"dormouse/internal/domain/rule"
)

// Device holds what the function [Map] needs to know about a device to process its message: its settings, its
// device protocols (object definitions and mappings) and its earlier data.
type Device struct {
	Endpoint string
	// Named, if not nil, returns the endpoint name and is used instead of Endpoint. It lets the caller
	// load the name only when it is needed.
	Named     func() string
	Protocols *Set
	// Version returns the version of an object on the device (see link.VersionOf). It is nil if the
	// versions are unknown.
	Version func(object uint16) lwm2m.Version
	// Objects lists the objects and instances that the device has registered.
	Objects []link.Object
	// DeviceTime is the setting enableResourceLevelTimestamp. If it is true, measurements, events and
	// alarms also use the time that an object instance reports in its timestamp resources.
	DeviceTime bool
	// StampsOnlyOrder is true if the values have received their timestamps from those resources although DeviceTime is
	// false. The timestamps then show which value is the newest, but do not date the values.
	StampsOnlyOrder bool
	// BuiltInOff is the setting disableInternalObjectInstanceActions. If it is true, the Device,
	// Connectivity Monitoring and Location objects get no default handling, and only their mappings
	// apply.
	BuiltInOff bool
	// NoPosition is true if the managed object has no c8y_Position yet. In that case even an outdated
	// position sets the fragment.
	NoPosition bool
	// Oldest is the earliest time at which data can be stored. A value with an older device timestamp
	// is stored at the current time, and the device's timestamp is kept in Time.Device.
	Oldest time.Time
	// Last looks up a resource's last known value from before this message. It is nil if no values are
	// known.
	Last rule.Last
	// Old reports whether the resource p already has a value that is newer than the timestamp at. Such
	// late history does not raise or clear alarms and does not change fragments. Old is called only for
	// values with a timestamp. If it is nil, no value is old.
	Old func(p lwm2m.Path, at time.Time) bool
	// Judge determines whether a value of p with the timestamp s is new, old or a repeat. If it is not
	// nil, it is used instead of Old.
	Judge func(p lwm2m.Path, s lwm2m.Stamp) reading.Verdict
	// IsRecorded reports whether the history gets the reading from another message, such as a notification. The value
	// then creates no measurement, and no event unless it has changed. IsRecorded may be nil.
	IsRecorded func(p lwm2m.Path, v lwm2m.Value) bool
	// Whole holds the number of values for each path in a long message that is passed to Map in several
	// parts. It is nil if Map receives the whole message at once.
	Whole map[lwm2m.Path]int
	// Units holds the values of resource 5701 (Sensor Units) that have no timestamp in a message that
	// is passed in several parts.
	Units map[lwm2m.Path]lwm2m.Value
	// StatedUnits holds the units of the last known values from before this message.
	StatedUnits Units
	// Cause tells why the device sent the message.
	Cause Cause
	// Asked lists the paths that the server read or observed.
	Asked []lwm2m.Path
	// Unreadable lists the paths of the values in a notification that could not be decoded. If nothing
	// could be decoded, it holds the CommonPath of Asked.
	Unreadable []lwm2m.Path
	// Gone reports whether a resource or resource instance has been removed from the device, in which
	// case its alarms are cleared. It is nil if nothing has been removed.
	Gone func(lwm2m.Path) bool
	// Judged reports whether an alarm rule reads the given object, in which case its values need no
	// device type. It may be nil.
	Judged func(object uint16) bool

	// Owners records which instances use the plain series names, and Map adds entries to it. If it is
	// nil, the lowest instance in the message counts as the first.
	Owners *Owners
	// Past gives access to the data that the device reported before this message. It is nil if there is
	// none.
	Past Past
}

// Past gives access to the data that a device reported before the current message. Its methods must not
// block.
type Past interface {
	// AppendPaths appends the paths that have a last known value to dst, in any order.
	AppendPaths(dst []lwm2m.Path) []lwm2m.Path
	// Compare reports whether p has a last known value, and whether that value equals v.
	Compare(p lwm2m.Path, v lwm2m.Value) (known, same bool)
	// Shapes returns the shapes (types and series) of the device's stored measurements.
	Shapes() []series.Shape
}

// Time is the time assigned to a measurement, event, alarm or decoder job, with information about where
// that time came from.
type Time struct {
	At      time.Time
	Stamped bool // At is the device's timestamp, so the same time and value again is a duplicate
	// Device is the device's timestamp if At holds the server's time instead. It is zero otherwise, or
	// if the device sent no timestamp.
	Device time.Time
	// Unproven is true if the timestamp cannot distinguish readings, so that the same time and value
	// again may be a new reading rather than a duplicate.
	Unproven bool
}

// MappedMeasurement holds the values from one message that have the same measurement type and time.
type MappedMeasurement struct {
	Time
	Path   lwm2m.Path // the path of the first value
	Shape  series.Shape
	Values []series.Number // one value for each series of Shape
	// Signal is true for a measurement created by the connectivity:updateRssi action. Such a
	// measurement has additional fields, which AppendOther writes.
	Signal bool

	from   []lwm2m.Path // the path of each entry of Values
	before int          // index of the previous measurement with the same type and time; -1 if there is none
}

// Paths returns the resource path of each of the measurement's values. The caller must not modify the
// result.
func (x *MappedMeasurement) Paths() []lwm2m.Path { return x.from }

// MappedEvent is an event to be stored for the device, created by a mapping, a position update or a decoder.
type MappedEvent struct {
	Time
	Path       lwm2m.Path
	Value      lwm2m.Value // the value that caused the event, if a mapping created it
	Type, Text string
	Position   []byte             // the c8y_Position JSON of a c8y_LocationUpdate event; otherwise nil
	Fresh      bool               // the time is Stamped, and Value is neither old nor a repeat
	Members    platform.Fragments // additional fields supplied by a decoder
}

// MappedAlarm is an instruction to raise an alarm of the device, or to clear it if Status is CLEARED.
type MappedAlarm struct {
	Time
	Path                         lwm2m.Path
	Type, Severity, Status, Text string  // Severity and Text are empty when clearing
	Count                        int     // added to the count of the one open alarm of this type; 0 only opens the alarm
	Latest                       Reading // the newest value that raised the alarm; zero when clearing or for a mapping problem
	// Lasting is set for an alarm that stands for a state, which a later reading or event would end. It is not set for
	// the alarms that the mappings of resources raise, because those are listed in MappingState.Raised.
	Lasting bool
	// Fragments holds the additional fields that an HTTP decoder has given the alarm, as a JSON object. It may be empty.
	Fragments string
}

// Reading is a resource value with its time, which is the device's timestamp if that is plausible, and
// otherwise the time of arrival.
type Reading struct {
	Path  lwm2m.Path
	Value lwm2m.Value
	At    time.Time
}

// MappedChange is an instruction to set a fragment of the device's managed object, or one field of a
// fragment.
type MappedChange struct {
	Fragment, Member string // an empty Member sets the whole fragment, such as "name"
	Raw              []byte // the new value as JSON
}

// DecoderJob is a value to be sent to a decoder service. Each resource instance gets a separate job.
type DecoderJob struct {
	Time
	Path    lwm2m.Path
	Decoder string
	Bytes   []byte
	Old     bool // the resource already has a newer value
	// HeldSince is when the payload arrived, if an earlier message brought it. Otherwise it is zero.
	HeldSince time.Time
}

// Value is the newest value that a message contains for one resource or resource instance.
type Value struct {
	Path  lwm2m.Path
	Value lwm2m.Value
	// Order is the time that decides which value of a resource is the last known value. It is the
	// device's timestamp, or the server's time if that timestamp is missing, in the future, before the
	// year 2001 or before Device.Oldest.
	Order  time.Time
	Device time.Time // the device's timestamp as received; zero if there was none
}

// MappingResult holds the measurements, events, alarms and other output that the function [Map] produces from one
// message. A MappingResult is meant to be reused: the next call of Map overwrites it and reuses its memory.
type MappingResult struct {
	Measurements []MappedMeasurement
	Events       []MappedEvent
	Alarms       []MappedAlarm
	Changes      []MappedChange
	Jobs         []DecoderJob
	Values       []Value
	// Units is the new value for Device.StatedUnits. It must be stored together with the last known values.
	Units Units
	// WithUnits holds the message's values, each with the unit that alarm rules must assume for it. It is empty if the
	// values already have those units.
	WithUnits []lwm2m.Node
	// Changed is true if the returned MappingState differs from the previous MappingState.
	Changed bool
	// OwnersChanged is true if the stored encoding of Device.Owners has changed.
	OwnersChanged bool

	mapper mapper // working memory, reused between calls
}

// maxKept is the largest capacity, in measurements or values, that a MappingResult keeps for the next message.
// Larger buffers are released.
const maxKept = 2000

func (r *MappingResult) reset() {
	if cap(r.Measurements) > maxKept || cap(r.Values) > maxKept || cap(r.mapper.known)+cap(r.mapper.reported) > maxKept {
		*r = MappingResult{}
		return
	}
	r.Measurements = r.Measurements[:0]
	r.Events = r.Events[:0]
	r.Alarms = r.Alarms[:0]
	r.Changes = r.Changes[:0]
	r.Jobs = r.Jobs[:0]
	r.Values = r.Values[:0]
	r.WithUnits = r.WithUnits[:0]
	r.Changed = false
	r.OwnersChanged = false
}
