package command

import (
	"errors"
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/nodes"
)

// ErrTypes is returned where no definition tells the type of a value, and the device
// takes no format that would say it.
var ErrTypes = errors.New("command: no definition tells the types of the values, and TLV, all that the device takes, does not say them: write each value by itself, or upload the definition of the object")

// notation is how bare words of unknown type are taken. The first try is asTyped in
// text, which the device reads by the type that it knows, and byLook where the format
// says the types. A device that finds them malformed gets them the other way round:
// truth in text, which writes true as 1, and asTyped elsewhere.
type notation uint8

const (
	asTyped notation = iota // a String
	byLook                  // 5 is a number, true a Boolean, all else a String
	truth                   // true and false are Booleans, all else a String
)

// typed are the values of a line with the types that they have for a device.
type typed struct {
	nodes []lwm2m.Node
	// unknown: no definition tells the type of some. ambiguous: TLV, which says no
	// type, could give some of them to a resource of another one.
	unknown, ambiguous bool
}

func (t *typed) add(n lwm2m.Node, known, bare bool) {
	t.nodes = append(t.nodes, n)
	t.unknown = t.unknown || !known
	guessed := bare && n.Value.Kind() != lwm2m.KindString
	t.ambiguous = t.ambiguous || !known && (guessed || ambiguous(n.Value))
}

// ambiguous reports a value whose bytes in TLV are also those of another type: an
// integer and a Float of four or eight bytes, a text as long as a number. A Boolean is
// the integer that a device may have for it, and one or two bytes are no Float.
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

// typed gives the line's values the types of the device's model.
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

// guessed reports that the line writes values whose type no definition tells.
func (l *Line) guessed(d *Device) bool {
	t, err := l.typed(d, byLook)
	return err == nil && t.unknown
}

// holdsInstances reports a bare word that is the JSON object of a resource's instances:
// the model says that it has some, or does not know the resource, and all names are IDs.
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

// InstancesOf returns the instances that one of the line's values names, if its resource is a multiple
// one. A value that is no JSON object of instances is returned as it is.
func (l *Line) InstancesOf(v Value) []Value {
	if v.Path.IsResource() && v.Kind == lwm2m.KindNone && !v.Empty {
		if instances, err := l.expand(v); err == nil {
			return instances
		}
	}
	return []Value{v}
}

// expand reads a bare word as the JSON object of a resource's instances, which
// only the model shows it to be.
func (l *Line) expand(v Value) ([]Value, error) {
	s := scanner{text: l.Text, number: l.Number, pos: v.offset}
	members, err := s.object(1)
	if err != nil {
		return nil, err
	}
	if end := v.offset + len(v.Text); s.pos != end {
		return nil, l.fail(s.pos, "expected nothing behind the JSON object")
	}
	var out Line
	if err := s.instances(&out, v.Path, item{at: v.offset, object: true, members: members}); err != nil {
		return nil, err
	}
	return out.Values, nil
}

// node gives one value its type: that of the model, else what the notation says.
func (l *Line) node(d *Device, v Value, how notation) (n lwm2m.Node, known bool, err error) {
	n.Path = v.Path
	if v.Empty {
		return n, true, nil
	}
	kind := d.types().KindOf(v.Path)
	if known = kind != lwm2m.KindNone; !known {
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

// untyped is the value of a resource whose type nobody knows. A literal of JSON is what
// JSON calls it. A bare number is one only where nothing is lost if the device has a
// text there after all.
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
