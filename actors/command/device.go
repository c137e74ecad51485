package command

import (
	"slices"
	"strings"
	"time"

	"dormouse/codec/content"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
)

// Device is what a request depends on besides the line.
type Device struct {
	Version lwm2m.Version  // of the enabler; zero counts as 1.0
	Root    string         // link.ObjectList.Root: "" or "/lwm2m"
	Prefix  string         // of an end device behind a gateway; Root ends with it
	Formats []lwm2m.Format // listed by ct, nil: not given

	// Preferred is the format that the device's setting or a Serialization
	// asks for; FormatNone for no preference (the zero Format is text).
	Preferred lwm2m.Format
	// Binaries is the device's setting binaryDeliveryEncoding, by which bytes are
	// written: OPAQUE, TLV, JSON or TEXT; "" is OPAQUE.
	Binaries string
	// Refused reports formats that the client answered with 4.06 or 4.15
	// since it registered; nil: none.
	Refused func(lwm2m.Format) bool
	// Dialect is how values are written first.
	Dialect Dialect

	Types  lwm2m.Types     // nil: Untyped
	Model  *model.Registry // names of resources; nil: no names
	Listed []link.Object   // of the registration, for the objects' versions

	// BlankSecrets has Decode blank the secrets of Model, so that no result, last value,
	// mapping or decoder gets one.
	BlankSecrets bool

	// Accepted is the format that the client was asked for, of an answer that names
	// none. The zero Format is no help.
	Accepted lwm2m.Format

	// Received is when the answer came, for values that carry a time relative
	// to it. Zero: such times are left out of results.
	Received time.Time

	untyped bool // what is shown came in TLV, which does not say the types
}

func (d *Device) types() lwm2m.Types {
	if d.Types == nil {
		return lwm2m.Untyped{}
	}
	return d.Types
}

// options are what the content formats must know of the device.
func (d *Device) options() content.Options {
	return content.Options{Types: d.types(), Root: d.Root, Prefix: d.Prefix, Answer: true, TagTimes: d.Dialect&TaggedTimes != 0}
}

// uri is a path below the device's root, as exchange.Request has it.
func (d *Device) uri(p lwm2m.Path) string {
	root := strings.Trim(d.Root, "/")
	if p.IsRoot() {
		return root
	}
	return strings.TrimPrefix(root+p.String(), "/")
}

// name is the resource's name in the model, "" where it has none.
func (d *Device) name(p lwm2m.Path) string {
	if d.Model == nil || p.Len() < 3 {
		return ""
	}
	version := link.VersionOf(p.Object(), d.listed(p.Object()), d.Version)
	if r := d.Model.Resource(p.Object(), version, p.Resource()); r != nil {
		return r.Name
	}
	return ""
}

// lists reports whether the object list has the path.
func (d *Device) lists(p lwm2m.Path) bool {
	return slices.ContainsFunc(d.Listed, func(o link.Object) bool { return o.Path == p })
}

// listed is the version that the registration gave the object, on its own
// link or on that of an instance; zero for none.
func (d *Device) listed(object uint16) lwm2m.Version {
	return link.ObjectList{Objects: d.Listed}.Version(object)
}
