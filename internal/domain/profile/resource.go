package profile

import (
	"encoding/json"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"dormouse/codec/jsontext"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
)

// resource holds the last known value of a single-instance resource, or the values of all instances of
// a multiple-instance resource in order of their IDs.
type resource []platform.LastValue

// outdated reports whether a command may have changed one of the values since it was received.
func (r resource) outdated() bool {
	return slices.ContainsFunc(r, func(v platform.LastValue) bool { return v.Outdated })
}

// shown returns the resource's value as JSON and the time when it was received. A multiple-instance
// resource becomes an object keyed by instance ID. A nil resource returns nil and the zero time.
func (r resource) shown() (json.RawMessage, time.Time) {
	switch {
	case r == nil:
		return nil, time.Time{}
	case r[0].Path.IsResource():
		return platform.AppendValue(nil, r[0].Value), r[0].Time
	}
	text := []byte("{")
	for _, v := range r {
		text = platform.AppendValue(jsontext.AppendMember(text, strconv.Itoa(int(v.Path.ResourceInstance()))), v.Value)
	}
	return append(text, '}'), r[0].Time
}

// sameValue reports whether a and b have the same path and an equivalent value. It ignores differences
// caused by payload formats: only some formats distinguish 5 from 5.0, and floats may have 32 or 64
// bits.
func sameValue(a, b platform.LastValue) bool {
	if a.Path != b.Path || a.Untyped != b.Untyped {
		return false
	}
	if a.Value.String() == b.Value.String() {
		return true
	}
	if a.Value.Kind() != lwm2m.KindFloat || b.Value.Kind() != lwm2m.KindFloat {
		return false
	}
	x, y := a.Value.Float64(), b.Value.Float64()
	return float64(float32(x)) == y || x == float64(float32(y))
}

// command returns the command text that writes the values in r to the resource at path and reads them back.
// It returns "" if the command could not transmit the values unchanged. For example, if the resource has no
// definition (the argument defined is false), Opaque, Time and Objlnk values would be sent as Strings.
func (r resource) command(path lwm2m.Path, defined bool) string {
	quoted := []lwm2m.Kind{lwm2m.KindOpaque, lwm2m.KindTime, lwm2m.KindObjlnk}
	for _, v := range r {
		if !copyable(v) || !defined && slices.Contains(quoted, v.Value.Kind()) {
			return ""
		}
	}
	text, _ := r.shown()
	verb := "write "
	if r[0].Path.IsResourceInstance() {
		verb = "write -r " // without -r, the device merges these instances with its existing ones
	}
	return verb + path.String() + " " + string(text) + "\nread " + path.String()
}

// copyable reports whether v can be represented in JSON and in a write command without changing its
// value.
func copyable(v platform.LastValue) bool {
	if v.Value.Kind() == lwm2m.KindFloat {
		return !math.IsNaN(v.Value.Float64()) && !math.IsInf(v.Value.Float64(), 0)
	}
	return !v.Untyped && v.Value.Kind() != lwm2m.KindNone && utf8.ValidString(v.Value.String())
}

// definitions lists LwM2M objects with their resource definitions. If several entries define the same
// resource, the first entry is used.
type definitions []devicetype.Listed

// find returns the name of the object and the definition of the resource that path refers to. The name
// is empty if the object is unknown, and r is nil if the resource is unknown.
func (d definitions) find(path lwm2m.Path) (object string, r *model.Resource) {
	for _, o := range d {
		if o.Object != path.Object() || o.Definition == nil {
			continue
		}
		object = o.Definition.Name
		if i := slices.IndexFunc(o.Resources, func(r model.Resource) bool { return r.ID == path.Resource() }); i >= 0 {
			return object, &o.Resources[i]
		}
	}
	return object, nil
}

// writable reports whether the resource supports the Write operation. A resource without a definition
// (nil) is assumed to be writable.
func writable(r *model.Resource) bool {
	return r == nil || r.Operations&model.Write != 0
}

// Excluded reports whether the resource at path must never be compared or copied, because it is secret,
// is device-specific or starts a download. registry holds the tenant's object definitions.
func Excluded(path lwm2m.Path, registry *model.Registry) bool {
	if path.Len() < 3 {
		return false
	}
	return registry.Secret(path) || private(path, registry.Resource(path.Object(), lwm2m.Version{}, path.Resource()))
}

// privateResources maps object IDs to the IDs of the resources that are never compared or copied.
var privateResources = map[uint16][]uint16{
	3:     {2, 13},      // Device: Serial Number, Current Time
	5:     {0, 1},       // Firmware Update: Package, Package URI
	9:     {2, 3},       // Software Management: Package, Package URI
	505:   {3, 4},       // SIM Provisioning: Profile Package, Profile URI
	3333:  {5506, 5507}, // Time: Current Time, Fractional Time
	10354: {5},          // APP: Package URI
	33629: {0, 1},       // Advanced Firmware Update: Package, Package URI
}

// privateName matches the resource names that other objects, such as vendor objects, use for a clock, a
// firmware image or a download URI.
var privateName = regexp.MustCompile(`(?i)^(current time|package)$|(package|firmware|image|download)[ _-]?ur[il]`)

// private reports whether the resource at path must never be compared: it holds a secret or a
// device-specific value, or writing it starts a download. r is the resource's definition, or nil if the
// definition is unknown.
func private(path lwm2m.Path, r *model.Resource) bool {
	switch path.Object() {
	case 0, 2, 21, 23: // Security, Access Control, OSCORE, COSE
		return true
	}
	return slices.Contains(privateResources[path.Object()], path.Resource()) || model.Core().Secret(path) ||
		r != nil && (r.Secret() || privateName.MatchString(r.Name))
}

// refresh returns read commands, one per line, for the object instances whose resources Devices
// compares. It returns "" if there is nothing to read.
func (s Side) refresh(readOnly bool) string {
	var lines []string
	for _, o := range s.Objects {
		compared := func(r model.Resource) bool {
			return (readOnly || writable(&r)) && !private(lwm2m.NewPath(o.Object, 0, r.ID), &r)
		}
		if slices.ContainsFunc(o.Resources, compared) || o.Definition == nil && compared(model.Resource{Operations: model.Write}) {
			for _, instance := range o.Instances {
				lines = append(lines, "read "+lwm2m.NewPath(o.Object, instance).String())
			}
		}
	}
	return strings.Join(lines, "\n")
}
