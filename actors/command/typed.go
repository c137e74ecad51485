package command

import (
	"errors"
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/nodes"
)

// ErrTypes is returned if no object definition gives the type of a value, and the device accepts no
// content format that carries type information.
var ErrTypes = errors.New("no device type defines the data types of the values, and the device accepts only TLV, " +
	"which does not carry data types: write each value separately, or upload the definition of the object")

// notation selects how to interpret an unquoted value in a command when the resource's type is unknown. The
// choice depends on the content format and on the attempt. A second attempt is made if the device rejects the
// first as malformed.
//
//   - Plain text: first asTyped, which leaves parsing to the device, and then truth, which encodes true as 1.
//   - Formats that carry types: first byLook, which infers the type from the text, and then asTyped.
type notation uint8

const (
	asTyped notation = iota // every value is a String
	byLook                  // 5 is a number, true is a Boolean, and anything else is a String
	truth                   // true and false are Booleans, and anything else is a String
)

// typed holds the values of a line after conversion to the resource types of a device.
type typed struct {
	nodes []lwm2m.Node
	// unknown is true if no object definition gives the type of some value. ambiguous is true if the
	// device could also misread such a value in TLV, which carries no type information.
	unknown, ambiguous bool
}

func (t *typed) add(n lwm2m.Node, known, bare bool) {
	t.nodes = append(t.nodes, n)
	t.unknown = t.unknown || !known
	guessed := bare && n.Value.Kind() != lwm2m.KindString
	t.ambiguous = t.ambiguous || !known && (guessed || ambiguous(n.Value))
}

// ambiguous reports whether the TLV encoding of v could be mistaken for a value of another type. For
// example, an integer of four or eight bytes looks like a Float, and a string of 1, 2, 4 or 8 bytes
// looks like a number. Booleans are unambiguous because they are encoded like the equivalent integer,
// and integers of one or two bytes because no Float is that short.
func ambiguous(v lwm2m.Value) bool {
	switch v.Kind() {
	case lwm2m.KindNone, lwm2m.KindBoolean:
		return false
	case lwm2m.KindInteger:
		return v.Int() != int64(int16(v.Int()))
	case lwm2m.KindString:
		switch len(v.Text()) {
		case 1, 2, 4, 8:
			return true
		}
		return false
	}
	return true
}

// typed converts the line's values to the resource types in the device's object model. how selects the
// interpretation of unquoted values whose type is unknown.
func (l *Line) typed(d *Device, how notation) (t typed, err error) {
	for _, v := range l.Values {
		list := []Value{v}
		if l.holdsInstances(d, v) {
			if list, err = l.expand(v); err != nil {
				return t, err
			}
		}
		for _, v := range list {
			n, known, err := l.node(d, v, how)
			if err != nil {
				return t, err
			}
			t.add(n, known, v.Kind == lwm2m.KindNone)
		}
	}
	return t, nil
}

// guessed reports whether the line writes a value whose type is not given by any object definition.
func (l *Line) guessed(d *Device) bool {
	t, err := l.typed(d, byLook)
	return err == nil && t.unknown
}

// holdsInstances reports whether the unquoted value v is a JSON object that lists the instances of a
// resource. That is the case if the object model defines the resource as multi-instance, or if the
// resource is unknown and all field names are instance IDs.
func (l *Line) holdsInstances(d *Device, v Value) bool {
	switch {
	case v.Kind != lwm2m.KindNone || !strings.HasPrefix(v.Text, "{") || !v.Path.IsResource():
		return false
	case d.types().Multiple(v.Path):
		return true
	case d.types().KindOf(v.Path) != lwm2m.KindNone:
		return false
	}
	list, err := l.expand(v)
	return err == nil && !list[0].Empty
}

// InstancesOf expands v, one of the line's values, into one value for each instance of a multi-instance
// resource. If v is not a JSON object of instances, the result contains only v.
func (l *Line) InstancesOf(v Value) []Value {
	if v.Path.IsResource() && v.Kind == lwm2m.KindNone && !v.Empty {
		if instances, err := l.expand(v); err == nil {
			return instances
		}
	}
	return []Value{v}
}

// expand parses the unquoted value v as a JSON object of resource instances and returns one value for
// each instance. The parser cannot do this earlier, because only the object model shows whether the
// resource has instances.
func (l *Line) expand(v Value) ([]Value, error) {
	s := scanner{text: l.Text, number: l.Number, pos: v.offset}
	members, err := s.object(1)
	if err != nil {
		return nil, err
	}
	if end := v.offset + len(v.Text); s.pos != end {
		return nil, l.fail(s.pos, "expected the end of the value after the JSON object")
	}
	var out Line
	if err := s.instances(&out, v.Path, item{at: v.offset, object: true, members: members}); err != nil {
		return nil, err
	}
	return out.Values, nil
}

// node converts the command value v to the type that the device's object model defines for its resource. If
// the model does not define the resource, the result known is false, and the argument how determines the
// type.
func (l *Line) node(d *Device, v Value, how notation) (n lwm2m.Node, known bool, err error) {
	n.Path = v.Path
	if v.Empty {
		return n, true, nil
	}
	kind := d.types().KindOf(v.Path)
	known = kind != lwm2m.KindNone
	if !known {
		n.Value = v.untyped(how)
		return n, false, nil
	}
	value, expected, ok := parseValue(kind, v.Text)
	if !ok {
		if d.Model.Secret(v.Path) {
			v.Text = model.Blanked
		}
		return n, true, l.fail(v.offset, "expected %s for %s (%s), found %q", expected, v.Path, kind, shown(v.Text))
	}
	n.Value = value
	return n, true, nil
}

// untyped converts a command value whose resource type is unknown. A JSON literal keeps its JSON type. An
// unquoted value is interpreted as the argument how specifies. It becomes a number only if formatting that
// number gives the same text ("7" but not "007"), so that nothing is lost if the resource is really a string.
func (v *Value) untyped(how notation) lwm2m.Value {
	boolean := v.Text == "true" || v.Text == "false"
	switch {
	case v.Kind == lwm2m.KindBoolean, v.Kind == lwm2m.KindNone && boolean && how != asTyped:
		return lwm2m.Boolean(v.Text == "true")
	case v.Kind == lwm2m.KindString, v.Kind == lwm2m.KindNone && how != byLook:
		return lwm2m.String(v.Text)
	}
	number, err := nodes.ParseNumber(v.Text)
	if err != nil || v.Kind == lwm2m.KindNone && number.String() != v.Text {
		return lwm2m.String(v.Text)
	}
	return number
}
