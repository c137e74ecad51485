package provision

import (
	"bytes"
	"encoding/json"
	"strconv"
	"time"

	"dormouse/codec/jsontext"
	"dormouse/codec/platform"
)

// What holds for a device that has registered is a fragment of its managed object
// (Field.Object), where operators change it too. The object's value is the one that
// counts: the registration repeats it.

// requiredAvailability is the fragment that has the availability interval.
const requiredAvailability = "c8y_RequiredAvailability"

// Fragments are those that the managed object gets of the device: null for each that
// is not given, so that a merge takes it away.
func (d *Device) Fragments() platform.Fragments {
	f := platform.Fragments{{Name: requiredAvailability, Raw: d.interval()}}
	for i := range devices.columns {
		c := &devices.columns[i]
		if !c.Object {
			continue
		}
		raw := json.RawMessage("null")
		if s, given := c.text(d); given && (c.Kind == KindInteger || c.Kind == KindBoolean) {
			raw = json.RawMessage(s)
		} else if given {
			raw = jsontext.AppendString(nil, s)
		}
		f = append(f, platform.Fragment{Name: c.Name, Raw: raw})
	}
	return f
}

// UntouchedFragments returns the names of the Fragments that an edit from d to changed must not write, because it
// neither changes nor removes their fields. The managed object can have values that no field can express, such as the
// negative interval of maintenance mode. The argument request has the JSON fields of the edit.
func (d *Device) UntouchedFragments(changed *Device, request platform.Fragments) (names []string) {
	before := d.Fragments()
	for _, f := range changed.Fragments() {
		field := f.Name
		isSame := bytes.Equal(f.Raw, before.Get(f.Name))
		if f.Name == requiredAvailability {
			field = "availabilityRequiredInterval"
			isSame = d.AvailabilityInterval == changed.AvailabilityInterval &&
				d.AutoAvailabilityInterval.Value == changed.AutoAvailabilityInterval.Value
		}
		if isSame && !isAbsent(request.Get(field)) {
			names = append(names, f.Name)
		}
	}
	return names
}

// interval is the availability interval: null where it follows the lifetime. One that
// is given holds unless the device says that it is automatic.
func (d *Device) interval() json.RawMessage {
	if !d.AvailabilityInterval.Given || d.AutoAvailabilityInterval.Value {
		return json.RawMessage("null")
	}
	minutes := int64(d.AvailabilityInterval.Value / time.Minute)
	return json.RawMessage(`{"responseInterval":` + strconv.FormatInt(minutes, 10) + `}`)
}

// WithFragments is the device with what its managed object says. A fragment that the
// field's rule refuses is as if it were absent: the object takes any value.
func (d Device) WithFragments(f platform.Fragments) Device {
	for i := range devices.columns {
		c := &devices.columns[i]
		if !c.Object {
			continue
		}
		c.clear(&d)
		raw := f.Get(c.Name)
		if raw == nil || isAbsent(raw) {
			continue
		}
		s, reason := c.Field.scalar(raw)
		if reason != "" || s == "" || c.parse(check{&c.Field, Rules{}}, &d, s) != "" {
			c.clear(&d)
		}
	}
	required := f.Get(requiredAvailability)
	interval := intervalOf(required)
	isInMaintenance := required != nil && !isAbsent(required) && !interval.Given
	if !d.AutoAvailabilityInterval.Value || isInMaintenance {
		d.AvailabilityInterval = interval
	}
	return d
}

func intervalOf(raw json.RawMessage) (o Optional[time.Duration]) {
	var required struct {
		ResponseInterval int64 `json:"responseInterval"`
	}
	if raw != nil && json.Unmarshal(raw, &required) == nil && required.ResponseInterval > 0 && required.ResponseInterval <= maxInterval {
		o = Some(time.Duration(required.ResponseInterval) * time.Minute)
	}
	return o
}
