package endpoint

import (
	"dormouse/codec/format"
	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/codec/series"
)

// mappedDevice is the endpoint as codec/mapping sees it during one event.
type mappedDevice struct {
	mapping.Device
	e  *Endpoint
	fx *Effects
}

// currentOwners returns the device's owners for a change.
func (e *Endpoint) currentOwners() *mapping.Owners {
	r := e.common()
	if e.whole != nil {
		return &r.learn().owners
	}
	if e.learned == nil {
		if e.learned = new(learned); r.learned != nil {
			e.learned.owners = r.learned.owners.Clone()
		}
	}
	return &e.learned.owners
}

func (e *Endpoint) endpointName() string { return e.reg().Name }

// mappedDevice describes the device to codec/mapping.
func (e *Endpoint) mappedDevice(fx *Effects) *mapping.Device {
	r := e.common()
	d := &mappedDevice{e: e, fx: fx}
	d.Device = mapping.Device{
		Named: e.endpointName, Protocols: e.protocols(),
		Version:    e.versionOf,
		DeviceTime: e.flag(deviceTimeSetting),
		BuiltInOff: e.flag(builtInOffSetting),
		NoPosition: !r.Settings.has(positionFragment),
		Last:       func(p lwm2m.Path) (lwm2m.Value, bool) { return e.readLastValue(p, fx.fail) },
		Objects:    r.Objects.Objects,
		Owners:     e.currentOwners(),
		Past:       d,
	}
	return &d.Device
}

// AppendPaths implements mapping.Past.
func (d *mappedDevice) AppendPaths(dst []lwm2m.Path) []lwm2m.Path {
	for p, empty := range d.e.resources() {
		if !empty {
			dst = append(dst, p)
		}
	}
	return dst
}

// Compare implements mapping.Past.
func (d *mappedDevice) Compare(p lwm2m.Path, v lwm2m.Value) (known, same bool) {
	if !d.e.readValues() {
		d.fx.fail(errValues)
	}
	last, known := d.e.values[p]
	return known, known && last == newKnownValue(last.moment, v)
}

// Shapes implements mapping.Past.
func (d *mappedDevice) Shapes() []series.Shape {
	r, err := d.e.recorder(d.fx)
	if d.fx.fail(err); err != nil {
		return nil
	}
	shapes, err := r.Shapes()
	d.fx.fail(err)
	return shapes
}

// saveOwners has the registration written after its Owners have changed. Below the third
// format level they stay in memory.
func (e *Endpoint) saveOwners() {
	e.reg() // takes them over
	e.saveRegistration = e.saveRegistration || e.shard.Env.level() >= format.Third
}

// keepOwners stores which instances own the series of last values that are about to go.
func (e *Endpoint) keepOwners(removed []lwm2m.Path, fx *Effects) {
	if len(removed) > 0 && e.shard.Env.level() >= format.Third && mapping.KeepOwners(e.mappedDevice(fx), removed) {
		e.saveOwners()
	}
}
