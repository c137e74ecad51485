package lwm2mcbor

import (
	"errors"
	"fmt"

	"dormouse/codec/cbor"
	"dormouse/codec/lwm2m"
	"dormouse/codec/nodes"
)

// Sentinels: ErrMalformed is wrapped by errors about a payload.
var (
	ErrMalformed = errors.New("malformed payload")
	ErrGateway   = errors.New("a key has an unexpected gateway prefix")
)

// Decode reads values at or below base, in the order of the payload. Both
// styles of keys may be mixed, lengths may be indefinite. null is KindNone.
func Decode(base lwm2m.Path, payload []byte, types lwm2m.Types) ([]lwm2m.Node, error) {
	return DecodeUnder("", base, payload, types)
}

// DecodeUnder is Decode for the end device of a gateway. Keys may begin with its prefix.
func DecodeUnder(prefix string, base lwm2m.Path, payload []byte, types lwm2m.Types) ([]lwm2m.Node, error) {
	values := 0
	d := decoder{r: cbor.NewReader(payload), list: nodes.NewList(base, types), gateway: nodes.GatewayOf(types), prefix: prefix, values: &values}
	root, err := d.r.Next()
	if err == nil && root.Kind != cbor.KindMap {
		err = fmt.Errorf("%w: the payload must be a CBOR map", ErrMalformed)
	}
	if err == nil {
		err = d.pairs(root, lwm2m.Path{})
	}
	if err == nil {
		err = d.r.End()
	}
	if err != nil {
		return nil, fmt.Errorf("cannot decode %s: %w", base, err)
	}
	return d.list.Distinct()
}

type decoder struct {
	r    *cbor.Reader
	list *nodes.List
	// A prefix is an error unless it is this one, or there is a gateway.
	prefix  string
	gateway *nodes.Gateway
	values  *int // in all lists
}

// pairs reads the map m, whose keys continue the path at. Each level adds the prefix or an
// ID at least, so the recursion ends with the fifth.
func (d decoder) pairs(m cbor.Item, at lwm2m.Path) error {
	for {
		more, err := d.r.More(&m)
		if err != nil || !more {
			return err
		}
		p, below, err := d.key(at)
		switch {
		case err != nil:
		case below.list == nil:
			err = d.r.Skip()
		default:
			err = below.value(p)
		}
		if err != nil {
			return err
		}
	}
}

// key reads an ID, or an array of at least one. A prefix may stand for the first. below reads the
// key's value, and has no list if that is left out.
func (d decoder) key(at lwm2m.Path) (p lwm2m.Path, below decoder, err error) {
	item, err := d.r.Next()
	if err != nil {
		return at, d, err
	}
	if item.Kind != cbor.KindArray {
		return d.step(at, item)
	}
	for n := 0; ; n++ {
		more, err := d.r.More(&item)
		if err == nil && !more && n == 0 {
			err = fmt.Errorf("%w: a key is an empty array", ErrMalformed)
		}
		if err != nil || !more {
			return at, d, err
		}
		id, err := d.r.Next()
		if err == nil {
			at, d, err = d.step(at, id)
		}
		if err != nil {
			return at, d, err
		}
	}
}

// step takes one ID of a key, or its prefix.
func (d decoder) step(at lwm2m.Path, id cbor.Item) (lwm2m.Path, decoder, error) {
	isPrefix := id.Kind == cbor.KindText && at.IsRoot() && nodes.IsPrefix(string(id.Data))
	switch {
	case isPrefix && d.gateway != nil:
		d.list, d.gateway = d.gateway.ListOf(string(id.Data)), nil
	case isPrefix && d.prefix == string(id.Data):
		d.prefix = ""
	default:
		p, err := child(at, id)
		return p, d, err
	}
	return at, d, nil
}

func child(p lwm2m.Path, id cbor.Item) (lwm2m.Path, error) {
	n, ok := id.Int64()
	switch {
	case id.Kind == cbor.KindText:
		return p, fmt.Errorf("%w: %q", ErrGateway, id.Data)
	case !ok || n < 0 || n > lwm2m.MaxID:
		return p, fmt.Errorf("%w: a key is not a valid ID", ErrMalformed)
	case p.IsResourceInstance():
		return p, fmt.Errorf("%w: a path has more than four IDs", ErrMalformed)
	}
	return p.Child(uint16(n)), nil
}

// value reads what the key p stands for.
func (d decoder) value(p lwm2m.Path) error {
	item, err := d.r.Next()
	if err != nil {
		return err
	}
	if item.Kind == cbor.KindMap {
		before := d.list.Len()
		if err := d.pairs(item, p); err != nil {
			return err
		}
		if d.list.Len() > before {
			return nil
		}
		return d.add(p, lwm2m.Value{})
	}
	v, err := item.Value()
	if err != nil {
		return err
	}
	return d.add(p, v)
}

func (d decoder) add(p lwm2m.Path, v lwm2m.Value) error {
	if *d.values++; *d.values > nodes.MaxNodes {
		return fmt.Errorf("%w: the limit is %d", nodes.ErrTooMany, nodes.MaxNodes)
	}
	return d.list.Add(p, v, 0)
}
