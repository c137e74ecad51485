// Package profile compares the resource values of a device with those of a reference, which is either
// another device or a profile saved from a device. For each difference, it builds the command that
// writes the reference value to the device.
//
// The package works on last known values and never contacts a device. It never shows or copies a
// secret, or a value that is specific to one device, such as a serial number.
package profile

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
)

// State is the result of comparing one resource of a device with the reference.
type State string

// The possible results of comparing a resource.
const (
	Same        State = "same"
	Different   State = "different"
	Unknown     State = "unknown"     // the device has not reported this value
	Missing     State = "missing"     // the device has not registered this instance
	NoReference State = "noReference" // only the device has a value
)

// Counts holds the number of compared resources in each State.
type Counts struct {
	Same        int `json:"same"`
	Different   int `json:"different"`
	Unknown     int `json:"unknown"`
	Missing     int `json:"missing"`
	NoReference int `json:"noReference"`
}

func (c *Counts) add(s State) {
	switch s {
	case Same:
		c.Same++
	case Different:
		c.Different++
	case Unknown:
		c.Unknown++
	case Missing:
		c.Missing++
	case NoReference:
		c.NoReference++
	}
}

// Result is the outcome of comparing a device with a reference. Its object instances and resources are
// sorted by path.
type Result struct {
	With    Reference `json:"with"`
	Refresh string    `json:"refresh,omitempty"` // commands that read the compared values from the device again
	Counts
	Instances []Instance `json:"instances"`
}

// Reference identifies the device or profile that a device was compared with. The caller of Devices
// fills in Name and Device.
type Reference struct {
	Name    string `json:"name"`
	Device  string `json:"deviceId,omitempty"` // empty if the reference is a profile
	Refresh string `json:"refresh,omitempty"`
}

// Instance holds the comparison results for the resources of one LwM2M object instance.
type Instance struct {
	Path string `json:"path"`
	Name string `json:"name,omitempty"`
	Counts
	Properties []Property `json:"properties"`
}

// Property is the comparison result for one resource, with the device's value and the reference value.
// The value of a multiple-instance resource is a JSON object keyed by resource instance ID.
type Property struct {
	Path          string          `json:"path"`
	Name          string          `json:"name,omitempty"`
	Unit          string          `json:"unit,omitempty"`
	State         State           `json:"state"`
	Value         json.RawMessage `json:"value,omitempty"`
	Time          time.Time       `json:"time,omitzero"` // when Value was received
	Reference     json.RawMessage `json:"reference,omitempty"`
	ReferenceTime time.Time       `json:"referenceTime,omitzero"`
	// Outdated and ReferenceOutdated are true if a command may have changed the respective value since
	// it was received. An outdated value is treated as unknown.
	Outdated          bool `json:"outdated,omitempty"`
	ReferenceOutdated bool `json:"referenceOutdated,omitempty"`
	// Command is the command text that writes the reference value to the device and reads it back. It
	// is empty if there is nothing to write or the value cannot be written.
	Command string `json:"command,omitempty"`
}

// Side is one side of a comparison: the registered objects and last known values of a device. The Side
// of a profile has values but no objects.
type Side struct {
	Objects []devicetype.Listed
	Values  []platform.LastValue
}

// Devices compares the writable resources of a device with those of a reference. If readOnly is true,
// it also compares the resources that cannot be written.
func Devices(device, reference Side, readOnly bool) Result {
	known := definitions(slices.Concat(device.Objects, reference.Objects))
	own := device.resources()
	wanted := reference.resources()
	alignServer(wanted, device)
	both := maps.Clone(own)
	maps.Copy(both, wanted)
	result := Result{With: Reference{Refresh: reference.refresh(readOnly)}, Refresh: device.refresh(readOnly), Instances: []Instance{}}
	for _, path := range slices.SortedFunc(maps.Keys(both), lwm2m.Path.Compare) {
		object, r := known.find(path)
		if private(path, r) || !readOnly && !writable(r) {
			continue
		}
		p := Property{Path: path.String(), State: stateOf(own[path], wanted[path], device.has(path))}
		p.Value, p.Time = own[path].shown()
		p.Reference, p.ReferenceTime = wanted[path].shown()
		p.Outdated = own[path].outdated()
		p.ReferenceOutdated = wanted[path].outdated()
		if r != nil {
			p.Name = r.Name
			p.Unit = r.Units
		}
		if writable(r) && (p.State == Different || p.State == Unknown) {
			p.Command = wanted[path].command(path, r != nil)
		}
		result.append(path.Parent().String(), object, p)
	}
	return result
}

// alignServer renumbers the reference's instance of the LwM2M Server object (1) in wanted to match the
// device's instance ID, provided that each side has exactly one instance. This is needed because
// factory settings and bootstrap give the same server account different instance IDs.
func alignServer(wanted map[lwm2m.Path]resource, device Side) {
	const server = 1
	at := slices.IndexFunc(device.Objects, func(o devicetype.Listed) bool { return o.Object == server && len(o.Instances) == 1 })
	paths := slices.DeleteFunc(slices.Collect(maps.Keys(wanted)), func(p lwm2m.Path) bool { return p.Object() != server })
	if at < 0 || slices.ContainsFunc(paths, func(p lwm2m.Path) bool { return p.Instance() != paths[0].Instance() }) {
		return
	}
	for _, from := range paths {
		values := wanted[from]
		to := lwm2m.NewPath(server, device.Objects[at].Instances[0], from.Resource())
		for i, v := range values {
			values[i].Path = to
			if v.Path.IsResourceInstance() {
				values[i].Path = to.Child(v.Path.ResourceInstance())
			}
		}
		delete(wanted, from)
		wanted[to] = values
	}
}

func (r *Result) append(instance, name string, p Property) {
	if n := len(r.Instances); n == 0 || r.Instances[n-1].Path != instance {
		r.Instances = append(r.Instances, Instance{Path: instance, Name: name})
	}
	last := &r.Instances[len(r.Instances)-1]
	last.Properties = append(last.Properties, p)
	last.add(p.State)
	r.add(p.State)
}

// stateOf compares the device's value of a resource (own) with the reference value (wanted). registered
// tells whether the device may have the resource's object instance.
func stateOf(own, wanted resource, registered bool) State {
	switch {
	case wanted == nil || wanted.outdated():
		return NoReference
	case !registered:
		return Missing
	case own == nil || own.outdated():
		return Unknown
	case slices.EqualFunc(own, wanted, sameValue):
		return Same
	}
	return Different
}

// has reports whether the object instance of path may exist on the device. Any instance may exist if
// the device has not registered yet, or if it listed the object without instances.
func (s Side) has(path lwm2m.Path) bool {
	return len(s.Objects) == 0 || slices.ContainsFunc(s.Objects, func(o devicetype.Listed) bool {
		return o.Object == path.Object() && (len(o.Instances) == 0 || slices.Contains(o.Instances, path.Instance()))
	})
}

// resources groups the last known values by resource path. It omits redacted secrets and the values of
// object instances that the device no longer has.
func (s Side) resources() map[lwm2m.Path]resource {
	all := map[lwm2m.Path]resource{}
	byPath := func(a, b platform.LastValue) int { return a.Path.Compare(b.Path) }
	for _, v := range slices.SortedFunc(slices.Values(s.Values), byPath) {
		path := v.Path
		if path.IsResourceInstance() {
			path = path.Parent()
		}
		if path.IsResource() && v.Value.Kind() != lwm2m.KindNone && v.Value.String() != model.Blanked && s.has(path) {
			all[path] = append(all[path], v)
		}
	}
	return all
}
