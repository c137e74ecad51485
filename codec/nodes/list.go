package nodes

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"dormouse/codec/lwm2m"
)

// MaxNodes bounds the values of one payload. A body of 1 MiB could otherwise
// name half a million of them, each forty times its size in memory.
const MaxNodes = 1 << 16

// Sentinels of List.Add and Sorted.
var (
	ErrOutside   = errors.New("a value lies outside the requested path")
	ErrTooMany   = errors.New("too many values in one payload")
	ErrLevel     = errors.New("a value has a path that is not a resource")
	ErrDuplicate = errors.New("duplicate path")
)

// List gathers the values of one payload in the order of their arrival.
type List struct {
	base  lwm2m.Path
	types lwm2m.Types
	nodes []lwm2m.Node

	path lwm2m.Path // of the last value
	kind lwm2m.Kind // of that path
}

// NewList gathers values at or below base. A nil types knows no resource.
func NewList(base lwm2m.Path, types lwm2m.Types) *List {
	if types == nil {
		types = lwm2m.Untyped{}
	}
	return &List{base: base, types: types}
}

// Len is the number of values added so far.
func (l *List) Len() int { return len(l.nodes) }

// KindOf is the data type of the resource at p, KindNone where p is none.
func (l *List) KindOf(p lwm2m.Path) lwm2m.Kind { return kindOf(l.types, p) }

// Multiple reports whether the model gives the resource at p instances.
func (l *List) Multiple(p lwm2m.Path) bool { return p.Len() >= 3 && l.types.Multiple(p) }

// Add appends one value, converted to the type of its resource. KindNone is an
// empty container and may stand at any path of the base.
func (l *List) Add(p lwm2m.Path, v lwm2m.Value, at lwm2m.Stamp) error {
	if !l.base.Contains(p) {
		return fmt.Errorf("%w: %s is not in %s", ErrOutside, p, l.base)
	}
	if len(l.nodes) == MaxNodes {
		return fmt.Errorf("%w: the limit is %d", ErrTooMany, MaxNodes)
	}
	if p.Len() < 3 && v.Kind() != lwm2m.KindNone {
		return fmt.Errorf("%w: %s", ErrLevel, p)
	}
	if p != l.path { // a history has the same one again and again
		l.path, l.kind = p, l.KindOf(p)
	}
	v, err := Convert(repair(v), l.kind)
	if err != nil {
		return l.AddUnreadable(p, at, fmt.Errorf("cannot decode %s: %w", p, err))
	}
	if len(l.nodes) == cap(l.nodes) && len(l.nodes) >= 256 { // append would grow it in small steps
		l.nodes = slices.Grow(l.nodes, min(3*len(l.nodes), MaxNodes-len(l.nodes)))
	}
	l.nodes = append(l.nodes, lwm2m.Node{Path: p, Value: v, At: at})
	return nil
}

// SetUnit sets the unit of the value that was added last, which must exist.
func (l *List) SetUnit(u lwm2m.Unit) { l.nodes[len(l.nodes)-1].Unit = u }

// Nodes returns what was added, and one empty container at the base where
// nothing was.
func (l *List) Nodes() []lwm2m.Node {
	if len(l.nodes) == 0 {
		return []lwm2m.Node{{Path: l.base}}
	}
	return l.nodes
}

// Distinct is Nodes for the formats that form a tree: a path that is given
// twice, or beside paths below it, is an error.
func (l *List) Distinct() ([]lwm2m.Node, error) {
	if _, err := Sorted(l.base, l.nodes); err != nil {
		return nil, err
	}
	return l.Nodes(), nil
}

// repair drops the zeros that end a text of C, and replaces what is no UTF-8: a
// device's Latin-1 name must not spoil the JSON of those who read it later.
func repair(v lwm2m.Value) lwm2m.Value {
	kind := v.Kind()
	if kind != lwm2m.KindString && kind != lwm2m.KindCorelnk {
		return v
	}
	text := v.Text()
	if utf8.ValidString(text) && !strings.HasSuffix(text, "\x00") {
		return v
	}
	text = strings.ToValidUTF8(strings.TrimRight(text, "\x00"), "\uFFFD")
	if kind == lwm2m.KindCorelnk {
		return lwm2m.Corelnk(text)
	}
	return lwm2m.String(text)
}

// Expect reserves memory for about n nodes. The number may come from a payload, so it is believed only up to a limit.
func (l *List) Expect(n int) { l.nodes = slices.Grow(l.nodes, min(n, 256)) }
