package endpoint

import (
	"cmp"
	"slices"
	"time"

	"dormouse/actors/observe"
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/reading"
)

// mappedDevice gives devicetype.Map the device state that it needs to turn resource values into measurements, events
// and alarms. Each shard reuses a single instance to avoid allocations for every message.
type mappedDevice struct {
	devicetype.Device
	e  *Endpoint
	fx *Effects

	arrival time.Time // when the values being mapped arrived
	from    origin    // how they arrived
	judged  resourceJudge
	judge   func(lwm2m.Path, lwm2m.Stamp) reading.Verdict
}

func newMappedDevice() *mappedDevice {
	d := new(mappedDevice)
	d.Named = func() string { return d.e.endpointName() }
	d.Version = func(object uint16) lwm2m.Version { return d.e.versionOf(object) }
	d.Last = func(p lwm2m.Path) (lwm2m.Value, bool) { return d.e.readLastValue(p, d.fx.Fail) }
	d.Judged = func(object uint16) bool { return rulesInForce(d.e, d.from.storedAt).Reads(object) }
	d.judge = func(p lwm2m.Path, s lwm2m.Stamp) reading.Verdict {
		return d.judged.judge(d.e, d.arrival, p, s, &d.from)
	}
	return d
}

// currentOwners returns the record of which object instances use series names without an instance suffix. The caller
// may modify the record, and must then call saveOwners.
func (e *Endpoint) currentOwners() *devicetype.Owners {
	r := e.common()
	if e.whole != nil {
		if r.owners() == nil {
			r.learn().owners = new(devicetype.Owners)
		}
		return r.owners()
	}
	if e.owners == nil {
		e.owners = new(cmp.Or(r.owners(), &devicetype.Owners{}).Clone())
	}
	return e.owners
}

func (e *Endpoint) endpointName() string { return e.reg().Name }

// mappedDevice returns the device state that is needed to turn resource values into measurements, events and alarms.
// The result is reused, so it is valid only until the next call in the same shard.
func (e *Endpoint) mappedDevice(fx *Effects) *devicetype.Device {
	if e.shard.device == nil {
		e.shard.device = newMappedDevice()
	}
	r := e.common()
	d := e.shard.device
	d.e = e
	d.fx = fx
	d.from = origin{}
	d.Device = devicetype.Device{
		Named: d.Named, Version: d.Version, Last: d.Last, Judged: d.Judged,
		Protocols:   e.protocols(),
		DeviceTime:  e.flag(deviceTimeSetting),
		BuiltInOff:  e.flag(builtInOffSetting),
		NoPosition:  !e.shard.flags.read(&r.Settings, positionFragment).given,
		Objects:     r.Objects.Objects,
		Owners:      e.currentOwners(),
		StatedUnits: r.StatedUnits(),
		Past:        d,
	}
	return &d.Device
}

// reportingDevice returns the context for turning one message into measurements, events and alarms: the device's state,
// and when and how the message arrived. The next call of reportingDevice or mappedDevice in the same shard overwrites
// the result.
func (e *Endpoint) reportingDevice(arrival time.Time, from *origin, fx *Effects) *devicetype.Device {
	d := e.mappedDevice(fx)
	e.shard.device.arrival, e.shard.device.from, e.shard.device.judged.path = arrival, *from, lwm2m.Path{}
	d.Cause = from.cause
	d.Asked = from.paths
	d.StampsOnlyOrder = from.stampsOnlyOrder
	d.Unreadable = from.unreadable
	d.Judge = e.shard.device.judge
	if from.isIdle {
		d.IsRecorded = e.isRecordedSinceRegister
	}
	if from.lists != nil {
		d.Gone = from.lists.gone
	}
	return d
}

// isRecordedSinceRegister implements devicetype.Device.IsRecorded for the server's own Reads. After a Register, the
// server observes resources and also reads their objects, and must not count both responses as readings.
func (e *Endpoint) isRecordedSinceRegister(p lwm2m.Path, v lwm2m.Value) bool {
	if !e.readValues() {
		return false
	}
	last, isKnown := e.values[p]
	if !isKnown || e.isBeforeRegister(last.Arrival) {
		return false
	}
	return last.has(v) || slices.ContainsFunc(e.reg().Observations, func(o observe.Observation) bool {
		return !o.Pending && slices.ContainsFunc(o.Paths, func(observed lwm2m.Path) bool { return observed.Contains(p) })
	})
}

// isBeforeRegister reports whether a value with the given arrival, in Unix nanoseconds, is older than the latest Register.
func (e *Endpoint) isBeforeRegister(arrival int64) bool {
	return arrival < e.reg().Since.Truncate(time.Millisecond).UnixNano() // stored times have whole milliseconds
}

// AppendPaths appends to dst the path of each resource that has a non-empty last known value. It implements
// devicetype.Past.
func (d *mappedDevice) AppendPaths(dst []lwm2m.Path) []lwm2m.Path {
	for p, empty := range d.e.resources() {
		if !empty {
			dst = append(dst, p)
		}
	}
	return dst
}

// Compare reports whether p has a last known value, and whether that value equals v. It implements devicetype.Past.
func (d *mappedDevice) Compare(p lwm2m.Path, v lwm2m.Value) (known, same bool) {
	if !d.e.readValues() {
		d.fx.Fail(errValues)
	}
	last, known := d.e.values[p]
	return known, known && last.has(v)
}

// Shapes returns the shapes (type and series) of the device's stored measurements. A read error fails the current
// event. It implements devicetype.Past.
func (d *mappedDevice) Shapes() []series.Shape {
	r, err := d.e.openRecorder(d.fx)
	d.fx.Fail(err)
	if err != nil {
		return nil
	}
	shapes, err := r.Shapes()
	d.fx.Fail(err)
	return shapes
}

// saveOwners schedules a write of the registration after the assignment of series names to object instances has
// changed.
func (e *Endpoint) saveOwners() {
	e.reg() // loading the registration moves e.owners into it
	e.saveRegistration = true
}

// keepOwners saves the assignment of series names to object instances, so that deleting the values at the given paths
// does not rename any series. It must be called before the deletion.
func (e *Endpoint) keepOwners(removed []lwm2m.Path, fx *Effects) {
	if len(removed) > 0 && devicetype.KeepOwners(e.mappedDevice(fx), removed) {
		e.saveOwners()
	}
}
