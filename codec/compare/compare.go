// Package compare holds the values of a device against those of a reference: another device,
// or a profile that was saved from one. For each difference it makes the command that removes it.
//
// It works on the last known values and asks no device. It never shows or copies a secret, or
// a value that belongs to one device alone.
package compare

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/codec/protocol"
)

// State is the result for one resource.
type State string

// The states of a property.
const (
	Same        State = "same"
	Different   State = "different"
	Unknown     State = "unknown"     // the device has not reported this value
	Missing     State = "missing"     // the device has not registered this instance
	NoReference State = "noReference" // only the device has a value
)

// Counts are properties by their state.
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

// Result is a comparison, in the order of paths.
type Result struct {
	With    Reference `json:"with"`
	Refresh string    `json:"refresh,omitempty"` // commands that read the compared values anew
	Counts
	Instances []Instance `json:"instances"`
}

// Reference is what a device was compared with. The caller of Devices names it.
type Reference struct {
	Name    string `json:"name"`
	Device  string `json:"deviceId,omitempty"` // "" for a profile
	Refresh string `json:"refresh,omitempty"`
}

// Instance is an object instance with its properties.
type Instance struct {
	Path string `json:"path"`
	Name string `json:"name,omitempty"`
	Counts
	Properties []Property `json:"properties"`
}

// Property is a resource. The value of a multiple resource is a JSON object by instance ID.
type Property struct {
	Path          string          `json:"path"`
	Name          string          `json:"name,omitempty"`
	Unit          string          `json:"unit,omitempty"`
	State         State           `json:"state"`
	Value         json.RawMessage `json:"value,omitempty"`
	Time          time.Time       `json:"time,omitzero"` // when Value was received
	Reference     json.RawMessage `json:"reference,omitempty"`
	ReferenceTime time.Time       `json:"referenceTime,omitzero"`
	// Outdated and ReferenceOutdated say that a command may have changed the value since. It then
	// counts as not known.
	Outdated          bool `json:"outdated,omitempty"`
	ReferenceOutdated bool `json:"referenceOutdated,omitempty"`
	// Command writes the reference value and reads it back. It is "" where there is nothing
	// to write, or the value cannot be written.
	Command string `json:"command,omitempty"`
}

// Side is what is known of a device. A profile has values alone.
type Side struct {
	Objects []protocol.Listed
	Values  []platform.LastValue
}

// Devices compares the settings of a device with those of a reference; with readOnly also the
// resources that cannot be written.
func Devices(device, reference Side, readOnly bool) Result {
	known := definitions(slices.Concat(device.Objects, reference.Objects))
	own, wanted := device.resources(), reference.resources()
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
		p.Outdated, p.ReferenceOutdated = own[path].outdated(), wanted[path].outdated()
		if r != nil {
			p.Name, p.Unit = r.Name, r.Units
		}
		if writable(r) && (p.State == Different || p.State == Unknown) {
			p.Command = wanted[path].command(path, r != nil)
		}
		result.append(path.Parent().String(), object, p)
	}
	return result
}

// alignServer gives the Server instance of the reference the ID that the device has for it,
// where each has just one: factory settings and bootstrap number the same account differently.
func alignServer(wanted map[lwm2m.Path]resource, device Side) {
	const server = 1
	at := slices.IndexFunc(device.Objects, func(o protocol.Listed) bool { return o.Object == server && len(o.Instances) == 1 })
	paths := slices.DeleteFunc(slices.Collect(maps.Keys(wanted)), func(p lwm2m.Path) bool { return p.Object() != server })
	if at < 0 || slices.ContainsFunc(paths, func(p lwm2m.Path) bool { return p.Instance() != paths[0].Instance() }) {
		return
	}
	for _, from := range paths {
		values, to := wanted[from], lwm2m.NewPath(server, device.Objects[at].Instances[0], from.Resource())
		for i, v := range values {
			if values[i].Path = to; v.Path.IsResourceInstance() {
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

// has reports that the instance of a path may exist. Everything may in a device that has not
// registered yet, and in an object that it listed without instances.
func (s Side) has(path lwm2m.Path) bool {
	return len(s.Objects) == 0 || slices.ContainsFunc(s.Objects, func(o protocol.Listed) bool {
		return o.Object == path.Object() && (len(o.Instances) == 0 || slices.Contains(o.Instances, path.Instance()))
	})
}

// resources groups the values by resource, without blanked secrets and those of instances that are gone.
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
