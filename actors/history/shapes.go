package history

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"slices"

	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// MaxShapes is the maximum number of shapes per device that are stored once and referred to by number. A
// shape is a measurement's type and series names. Beyond this limit, each measurement with a new shape stores
// the shape itself.
const MaxShapes = 1000

// shapeKey returns the storage key of the device's measurement shape (type and series names) with the given number.
func (p *Place) shapeKey(number uint32) []byte {
	return binary.BigEndian.AppendUint32(p.prefix(), number)
}

// Shapes reads the device's shapes (measurement types with their series names) from the store. The shape with
// number n is at index n-1, and unused numbers have an empty Shape.
func (p *Place) Shapes() (shapes []series.Shape, err error) {
	prefix := p.prefix()
	scan := p.State.Scan(p.Shard, wire.ClassShape, prefix, wire.PrefixEnd(prefix), false, func(key, value []byte) bool {
		number := binary.BigEndian.Uint32(key[len(prefix):])
		if number == 0 { // number 0 holds a Mark; see Keeper.Open
			return true
		}
		if number > MaxShapes {
			err = series.ErrRecord
			return false
		}
		for len(shapes) < int(number) {
			shapes = append(shapes, series.Shape{})
		}
		shapes[number-1], err = series.ParseShape(value)
		return err == nil
	})
	if err = cmp.Or(err, scan); err != nil {
		return nil, fmt.Errorf("cannot read the measurement series definitions of device %s: %w", p.Device, err)
	}
	return shapes, nil
}

// shapeFingerprint returns a 48-bit fingerprint of an encoded measurement shape (type and series names). A [Mark] stores
// fingerprints to recognize recently used shapes.
func shapeFingerprint(stored []byte) uint64 {
	h := fnv.New64a()
	_, _ = h.Write(stored) // never fails
	return h.Sum64() >> 16
}

// Shapes returns the device's measurement shapes (types with their series names), including uncommitted ones. The
// caller must not modify the result.
func (r *Recorder) Shapes() ([]series.Shape, error) {
	if r.shapes == nil {
		shapes, err := r.view().Shapes()
		if err != nil {
			return nil, err
		}
		r.shapes = append(make([]series.Shape, 0, len(shapes)+1), shapes...)
	}
	return r.shapes, nil
}

// shapeNumber returns the number by which stored measurements refer to s, their type and series names. A new shape is
// given a number and written to b. It returns 0 for a new shape if the device already has [MaxShapes] shapes.
func (r *Recorder) shapeNumber(s *series.Shape, b *wire.Batch) (uint32, error) {
	r.scratch = s.Append(r.scratch[:0])
	fingerprint := shapeFingerprint(r.scratch)
	if number := r.knownNumber(fingerprint); number != 0 {
		return number, nil
	}
	if _, err := r.Shapes(); err != nil {
		return 0, err
	}
	for i := range r.shapes {
		if r.shapes[i].Equal(s) {
			r.remember(Known{uint32(i + 1), fingerprint})
			return uint32(i + 1), nil
		}
	}
	if len(r.shapes) >= MaxShapes {
		return 0, nil
	}
	r.shapes = append(r.shapes, series.Shape{Type: s.Type, Series: slices.Clone(s.Series), Other: s.Other})
	number := uint32(len(r.shapes))
	r.pending.put(b, wire.ClassShape, r.place.shapeKey(number), r.scratch)
	r.remember(Known{number, fingerprint})
	return number, nil
}
