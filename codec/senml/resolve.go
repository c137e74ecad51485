package senml

import (
	"fmt"
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/codec/nodes"
)

// carrier provides the records of a pack one by one, each with what it inherits from the records before it.
type carrier struct {
	last  record // its memory serves each record
	count int
}

// next returns an empty record for the caller to fill in. It is valid until the next call.
func (c *carrier) next() (*record, error) {
	if c.count++; c.count > nodes.MaxNodes {
		return nil, fmt.Errorf("%w: more than %d records", ErrMalformed, nodes.MaxNodes)
	}
	c.last = record{base: c.last.base}
	return &c.last, nil
}

// reader calls each for every record of a payload.
type reader func(payload []byte, each func(record) error) error

// resolver turns the records of a pack into nodes at or below a base path.
type resolver struct {
	base    lwm2m.Path
	list    nodes.List
	names   nodes.Names
	gateway *nodes.Gateway

	last struct { // the records of a history have one name
		baseName, name string
		prefix         string
		path           lwm2m.Path
		known          bool
	}
}

func newResolver(base lwm2m.Path, root string, types lwm2m.Types) resolver {
	return resolver{base: base, list: *nodes.NewList(base, types), names: nodes.NewNames(base, root), gateway: nodes.GatewayOf(types)}
}

// add adds the node that a record describes, if there is one.
func (s *resolver) add(r record) (err error) {
	if !r.hasValue && (!r.hasName || r.hasSum) {
		return nil // sets the base only, or is a sum
	}
	last := &s.last
	if !last.known || last.name != r.name || last.baseName != r.base.name {
		if s.gateway != nil {
			last.prefix, last.path = s.names.CutPrefix(r.base.name, r.name)
		}
		if last.prefix == "" {
			if last.path, err = s.names.Resolve(r.base.name, r.name); err != nil {
				return err
			}
		}
		last.baseName, last.name, last.known = r.base.name, r.name, true
	}
	list := &s.list
	if last.prefix != "" {
		if list = s.gateway.ListOf(last.prefix); list == nil {
			return nil
		}
	}
	v, err := r.resolvedValue()
	if err != nil {
		return err
	}
	count := list.Len()
	err = list.Add(last.path, v, nodes.AddStamps(r.base.time, r.time))
	if list.Len() > count {
		list.SetUnit(r.resolvedUnit())
	}
	return err
}

// resolvedUnit returns the record's own unit if it has one, and otherwise the base unit.
func (r record) resolvedUnit() lwm2m.Unit {
	if r.hasUnit {
		return r.unit
	}
	return r.base.unit
}

// result returns the nodes, unless reading the pack has ended with the error err.
func (s *resolver) result(err error) ([]lwm2m.Node, error) {
	if err != nil {
		return nil, fmt.Errorf("cannot decode %s: %w", s.base, err)
	}
	return s.list.Nodes(), nil
}

// resolvedValue adds the base value to a number; a name alone has the base
// value where there is one (RFC 8428 section 4.3: the missing one is zero).
func (r record) resolvedValue() (lwm2m.Value, error) {
	switch {
	case r.base.value.Kind() == lwm2m.KindNone:
		return r.value, nil
	case !r.hasValue:
		return r.base.value, nil
	case scalar{value: r.value}.isNumber():
		return nodes.AddNumbers(r.base.value, r.value)
	}
	return r.value, nil
}

// paths resolves the list of a composite request. Values in it are ignored.
func paths(read reader, payload []byte, root string) ([]lwm2m.Path, error) {
	var list []lwm2m.Path
	names := nodes.NewNames(lwm2m.Path{}, root)
	err := read(payload, func(r record) error {
		if !r.hasName && (r.base.name == "" || len(r.base.name) > 1 && strings.HasSuffix(r.base.name, "/")) {
			return nil // sets the base only
		}
		p, err := names.Resolve(r.base.name, r.name)
		list = append(list, p)
		return err
	})
	if err == nil && len(list) == 0 {
		err = fmt.Errorf("%w: the pack contains no path", ErrMalformed)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot decode paths: %w", err)
	}
	return list, nil
}

// writable checks nodes that are to be written, and tells whether the pack is
// the empty one: a single empty container at the base.
func writable(at lwm2m.Path, list []lwm2m.Node) (empty bool, err error) {
	for _, n := range list {
		if err := nodes.Check(at, n); err != nil {
			return false, fmt.Errorf("cannot encode %s: %w", at, err)
		}
	}
	return len(list) == 0 || len(list) == 1 && list[0] == (lwm2m.Node{Path: at}), nil
}
