package history

import (
	"fmt"

	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// maxSharedShapeBytes is the encoded size of the shapes at which a SharedShapes forgets them.
const maxSharedShapeBytes = 1 << 20

// SharedShapes parses encoded shapes, and returns the same pointer for equal ones as far as its memory allows. Similar
// devices have equal shapes, so a caller can keep what it derives from a shape by that pointer. The zero value is ready
// to use.
type SharedShapes struct {
	shapes map[string]*series.Shape
	size   int
}

// Parse returns the shape with the given encoding. The caller must not change it.
func (s *SharedShapes) Parse(stored []byte) (*series.Shape, error) {
	if known := s.shapes[string(stored)]; known != nil {
		return known, nil
	}
	shape, err := series.ParseShape(stored)
	if err != nil {
		return nil, err
	}
	if s.shapes == nil || s.size > maxSharedShapeBytes {
		*s = SharedShapes{shapes: map[string]*series.Shape{}}
	}
	s.shapes[string(stored)] = &shape
	s.size += len(stored)
	return &shape, nil
}

// ShapeFinder finds the shapes of the measurements in batches, and reads each shape of a device once. The zero value is
// ready to use. It is not safe for concurrent use.
type ShapeFinder struct {
	shared SharedShapes
	place  Place
	known  map[shapeUse]*series.Shape // of the device in place
	stored []byte
}

// Find returns the shape of a device's measurements with the given layout. It returns nil if the shape has been deleted or
// moved, or does not have a series for each value.
func (f *ShapeFinder) Find(p *Place, l *series.Layout) (shape *series.Shape, err error) {
	if l.Shape == 0 {
		shape, err = f.shared.Parse(l.Inline)
	} else {
		shape, err = f.findNumbered(p, shapeUse{l.Shape, l.Values})
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the measurement series definitions of device %s: %w", p.Device, err)
	}
	if shape == nil || len(shape.Series) != l.Values {
		return nil, nil
	}
	return shape, nil
}

func (f *ShapeFinder) findNumbered(p *Place, use shapeUse) (shape *series.Shape, err error) {
	if f.known == nil {
		f.known = map[shapeUse]*series.Shape{}
	}
	if f.place.Device != p.Device || f.place.Tenant != p.Tenant {
		f.place = *p
		clear(f.known)
	}
	shape, isKnown := f.known[use]
	if isKnown {
		return shape, nil
	}
	var isStored bool
	f.stored, isStored, err = p.State.Get(p.Shard, wire.ClassShape, p.shapeKey(use.number), f.stored[:0])
	if err == nil && isStored {
		shape, err = f.shared.Parse(f.stored)
	}
	if err == nil && (shape == nil || len(shape.Series) != use.values) { // it may be borrowed from an earlier tenant
		shape, err = p.ShapeOf(&series.Row{Shape: use.number, Values: make([]series.Number, use.values)})
	}
	if err == nil {
		f.known[use] = shape
	}
	return shape, err
}
