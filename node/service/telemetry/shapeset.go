package telemetry

import (
	"cmp"
	"context"
	"encoding/binary"
	"sync"
	"sync/atomic"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// maxShapeSetBytes limits the total encoded size of the shapes in a shapeSet. It is enough for about a thousand shapes.
const maxShapeSetBytes = 64 << 10

// shapeSet has the distinct shapes (type and list of series) of the measurements in one shard. Similar devices have
// equal shapes, so its size does not depend on the size of the fleet. It may still have shapes that have been deleted.
//
// It has the shapes of all tenants, because a measurement can refer to a shape that its device has left with an earlier
// tenant.
type shapeSet struct {
	isFilled atomic.Bool // the stored shapes have been added

	mu      sync.Mutex               // never held while the store is read
	shapes  map[string]*series.Shape // by their encoding
	size    int
	hasGaps bool // the shard may have shapes that the set cannot hold
}

// prepareShapes adds the stored shapes of a shard to its set, unless that has been done.
func (x *HeadIndex) prepareShapes(ctx context.Context, shard ids.Shard) error {
	s := &x.shards[shard]
	if s.shapes.isFilled.Load() {
		return nil
	}
	s.followed.Store(true) // commits add what the scan misses
	err := scanShapes(ctx, x.state, shard, func(key, stored []byte) bool {
		s.shapes.add(key, stored)
		return true
	})
	s.shapes.isFilled.Store(err == nil)
	return err
}

// scanShapes calls visit for the shard's records of wire.ClassShape, until visit returns false.
func scanShapes(ctx context.Context, state wire.Reader, shard ids.Shard, visit func(key, stored []byte) bool) error {
	err := state.Scan(shard, wire.ClassShape, nil, nil, false, func(key, stored []byte) bool {
		return visit(key, stored) && ctx.Err() == nil
	})
	return cmp.Or(err, ctx.Err())
}

// classifyShapeKey reports whether a key of wire.ClassShape is that of a shape rather than a history.Mark, and whether
// this shape is the last one that its device can store. Further shapes of that device are stored inside the rows.
func classifyShapeKey(key []byte) (isShape, isLast bool) {
	if len(key) < 4 {
		return false, false
	}
	number := binary.BigEndian.Uint32(key[len(key)-4:])
	return number != 0, number >= history.MaxShapes
}

// add takes note of a record of wire.ClassShape.
func (s *shapeSet) add(key, stored []byte) {
	isShape, isLast := classifyShapeKey(key)
	if !isShape {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.hasGaps || !isLast && s.shapes[string(stored)] != nil {
		return
	}
	shape, err := series.ParseShape(stored) // a list that needs a damaged shape reports it
	s.size += len(stored)
	if isLast || err != nil || s.size > maxShapeSetBytes {
		s.hasGaps = true
		s.shapes = nil
		return
	}
	if s.shapes == nil {
		s.shapes = map[string]*series.Shape{}
	}
	s.shapes[string(stored)] = &shape
}

// mayHave reports whether the shard may have a shape that matches.
func (s *shapeSet) mayHave(matches func(*series.Shape) bool) bool {
	if !s.isFilled.Load() {
		return true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, shape := range s.shapes {
		if matches(shape) {
			return true
		}
	}
	return s.hasGaps
}
