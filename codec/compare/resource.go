package compare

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
	"dormouse/codec/protocol"
)

// resource is the value of a single resource, or the values of its instances in their order.
type resource []platform.LastValue

// outdated reports whether a command may have changed one of the values since it was received.
func (r resource) outdated() bool {
	return slices.ContainsFunc(r, func(v platform.LastValue) bool { return v.Outdated })
}

// shown is the value as JSON, and when it was received.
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

// sameValue allows for payload formats: one tells 5 from 5.0 and another does not, one has
// floats of 32 bits and another of 64.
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

// command replaces a resource by r, and reads it back. It is "" where the device would get
// another value than r: without a definition, a quoted value is sent as a String.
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
		verb = "write -r " // without it, the device merges these instances with those that it has
	}
	return verb + path.String() + " " + string(text) + "\nread " + path.String()
}

// copyable reports a value that JSON and commands carry unchanged.
func copyable(v platform.LastValue) bool {
	if v.Value.Kind() == lwm2m.KindFloat {
		return !math.IsNaN(v.Value.Float64()) && !math.IsInf(v.Value.Float64(), 0)
	}
	return !v.Untyped && v.Value.Kind() != lwm2m.KindNone && utf8.ValidString(v.Value.String())
}

// definitions are objects with their resources. The first that knows a resource counts.
type definitions []protocol.Listed

// find returns the name of the object of a path and its resource, as far as they are known.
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

// writable reports a setting. A resource without a definition may be one.
func writable(r *model.Resource) bool {
	return r == nil || r.Operations&model.Write != 0
}

// Excluded reports a resource that is never compared or copied, by the definitions of a tenant.
func Excluded(path lwm2m.Path, registry *model.Registry) bool {
	if path.Len() < 3 {
		return false
	}
	return registry.Secret(path) || private(path, registry.Resource(path.Object(), lwm2m.Version{}, path.Resource()))
}

// privateResources are never compared, by object.
var privateResources = map[uint16][]uint16{
	3:     {2, 13},      // Device: Serial Number, Current Time
	5:     {0, 1},       // Firmware Update: Package, Package URI
	9:     {2, 3},       // Software Management: the same
	505:   {3, 4},       // SIM Provisioning: Profile Package, Profile URI
	3333:  {5506, 5507}, // Time: Current Time, Fractional Time
	10354: {5},          // APP: Package URI
	33629: {0, 1},       // Advanced Firmware Update: Package, Package URI
}

// privateName matches what other objects, such as those of vendors, call a clock or an image.
var privateName = regexp.MustCompile(`(?i)^(current time|package)$|(package|firmware|image|download)[ _-]?ur[il]`)

// private reports a resource that is never compared: a secret, a value of one device alone, or
// one whose Write starts a download. r is nil where no definition is known.
func private(path lwm2m.Path, r *model.Resource) bool {
	switch path.Object() {
	case 0, 2, 21, 23: // Security, Access Control, OSCORE, COSE
		return true
	}
	return slices.Contains(privateResources[path.Object()], path.Resource()) || model.Core().Secret(path) ||
		r != nil && (r.Secret() || privateName.MatchString(r.Name))
}

// refresh is the text of commands that reads what Devices compares of a device, "" for nothing.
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
