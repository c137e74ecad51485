package history

import (
	"fmt"
	"maps"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// The second release kept a device's Mark when it moved the device to another tenant. The device then
// wrote rows for its new tenant with shape numbers that are defined only in its old tenant. Such a row
// "borrows" its shape. Readers look the shape up in the old tenant, and AdoptShapes copies it to the
// new tenant before any of the old tenant's data is deleted.

// ShapeTable looks up the shapes (measurement type and series names) of one device's stored
// measurements. It is not safe for concurrent use.
type ShapeTable struct {
	// Own lists the device's shapes in its current tenant, as Place.Shapes returns them.
	Own []series.Shape

	place    Place
	borrowed map[shapeUse]*series.Shape
}

// shapeUse is the cache key for looking up a measurement's shape (type and series names). It consists of the shape's
// number and the measurement's count of values.
type shapeUse struct {
	number uint32
	values int
}

// ShapeTable reads the device's shapes (measurement types with their series names) from the store, and
// returns a table for looking them up.
func (p *Place) ShapeTable() (*ShapeTable, error) {
	own, err := p.Shapes()
	return &ShapeTable{Own: own, place: *p}, err
}

// ShapeOf returns the shape (type and series names) of one stored measurement. It normally reads only that
// shape, so for a few measurements it is cheaper than loading a [ShapeTable].
func (p *Place) ShapeOf(row *series.Row) (*series.Shape, error) {
	if row.Shape != 0 {
		if s, err := p.shape(row.Shape); err != nil || s != nil && len(s.Series) == len(row.Values) {
			return s, err
		}
	}
	table, err := p.ShapeTable()
	if err != nil {
		return nil, err
	}
	return table.Of(row)
}

// IsOwn reports whether the measurement's shape (type and series names) is stored under the device's current
// tenant, as t.Own[row.Shape-1]. The result is false if the shape is embedded in the row or stored under
// another tenant.
func (t *ShapeTable) IsOwn(row *series.Row) bool {
	return hasShape(t.Own, row.Shape) && len(t.Own[row.Shape-1].Series) == len(row.Values)
}

func hasShape(shapes []series.Shape, number uint32) bool {
	return number > 0 && int(number) <= len(shapes) && shapes[number-1].Type != ""
}

// Of returns the shape (type and series names) of a stored measurement. It returns nil if the device's data
// was deleted or moved while the measurement was being read.
func (t *ShapeTable) Of(row *series.Row) (*series.Shape, error) {
	if row.Shape == 0 {
		inline, err := series.ParseShape(row.Inline)
		return &inline, err
	}
	if t.IsOwn(row) {
		return &t.Own[row.Shape-1], nil
	}
	use := shapeUse{row.Shape, len(row.Values)}
	if s, known := t.borrowed[use]; known {
		return s, nil
	}
	s, err := t.find(use)
	if err != nil {
		return nil, err
	}
	if t.borrowed == nil {
		t.borrowed = map[shapeUse]*series.Shape{}
	}
	t.borrowed[use] = s
	return s, nil
}

// find looks up a measurement shape (type and series names) that was not in t.Own when the table was loaded.
// It tries the shapes that the tenant has stored since, and then the device's shapes under other tenants. It
// returns nil if no shape matches.
func (t *ShapeTable) find(use shapeUse) (*series.Shape, error) {
	fits := func(s *series.Shape) bool { return len(s.Series) == use.values }
	if !hasShape(t.Own, use.number) {
		if s, err := t.place.shape(use.number); err != nil || s != nil && fits(s) {
			return s, err // the shape was written after Own was read
		}
		if adopted, err := ShapesAdopted(t.place.State, t.place.Shard); err != nil || adopted {
			return nil, err
		}
	}
	return t.place.borrow(use.number, fits)
}

// shape reads the device's measurement shape (type and series names) with the given number from the store. It returns
// nil if there is none.
func (p *Place) shape(number uint32) (*series.Shape, error) {
	value, found, err := p.State.Get(p.Shard, wire.ClassShape, p.shapeKey(number), nil)
	if err != nil || !found {
		return nil, err
	}
	s, err := series.ParseShape(value)
	return &s, err
}

// borrow looks up a measurement shape (type and series names) that the device left behind in a previous tenant. It
// returns the first shape with the given number that the callback accepts, or nil. The newest tenant is searched first.
func (p *Place) borrow(number uint32, fits func(*series.Shape) bool) (*series.Shape, error) {
	tenants, err := (&Keeper{State: p.State, Shard: p.Shard}).Tenants()
	if err != nil {
		return nil, err
	}
	for _, tenant := range slices.Backward(slices.Sorted(maps.Values(tenants))) {
		lender := Place{p.State, p.Shard, tenant, p.Device}
		if s, err := lender.shape(number); err != nil || tenant != p.Tenant && s != nil && fits(s) {
			return s, err
		}
	}
	return nil, nil
}

// BorrowedShapes returns the shapes (type and series names) that the device's measurements use but that only another
// tenant has stored. The map is keyed by shape number. Building it scans all of the device's measurements.
func (p *Place) BorrowedShapes() (map[uint32]*series.Shape, error) {
	table, err := p.ShapeTable()
	if err != nil {
		return nil, err
	}
	first, last, found, err := (&Everyone{State: p.State, Shard: p.Shard, Tenant: p.Tenant}).Span(wire.ClassMeasurement, wire.ClassChunk)
	if err != nil || !found {
		return nil, err
	}
	borrowed := map[uint32]*series.Shape{}
	for point, err := range p.Points(first.Start(), last.End(), false, noColumns) {
		var s *series.Shape
		// Numbers that the current tenant uses for its own shapes are omitted.
		if err == nil && point.Shape != 0 && !hasShape(table.Own, point.Shape) {
			s, err = table.Of(&point.Row)
		}
		if err != nil {
			return nil, err
		}
		if s != nil {
			borrowed[point.Shape] = s
		}
	}
	return borrowed, nil
}

// All returns all of the device's measurement shapes (types with their series names). The shapes in t.Own
// come first, followed by those that the measurements use but that are still stored only under another
// tenant.
func (t *ShapeTable) All() ([]series.Shape, error) {
	p := &t.place
	shapes := slices.Clone(t.Own)
	if adopted, err := ShapesAdopted(p.State, p.Shard); err != nil || adopted {
		return shapes, err
	}
	if lender, err := p.hasLender(); err != nil || !lender {
		return shapes, err
	}
	borrowed, err := p.BorrowedShapes()
	for _, number := range slices.Sorted(maps.Keys(borrowed)) {
		shapes = append(shapes, *borrowed[number])
	}
	return shapes, err
}

// hasLender reports whether another tenant in the shard has stored measurement shapes (types with their
// series names) for the device.
func (p *Place) hasLender() (bool, error) {
	s, err := p.borrow(1, func(*series.Shape) bool { return true })
	return s != nil, err
}

// AdoptShapes copies measurement shapes from another tenant (see [Place.BorrowedShapes]) to the device's
// current tenant, keeping their numbers. It skips numbers that are already in use.
func (r *Recorder) AdoptShapes(shapes map[uint32]*series.Shape, b *wire.Batch) error {
	if _, err := r.Shapes(); err != nil {
		return err
	}
	for number, s := range shapes {
		r.reserve(number)
		if !hasShape(r.shapes, number) {
			r.shapes[number-1] = *s
			b.Put(wire.ClassShape, r.place.shapeKey(number), s.Append(nil))
		}
	}
	return nil
}

// reserve marks the numbers up to and including the given one as taken, so that no new measurement shape (type and
// series names) gets them.
func (r *Recorder) reserve(number uint32) {
	for len(r.shapes) < int(number) {
		r.shapes = append(r.shapes, series.Shape{})
	}
}

// Borrowers returns the devices whose measurements may depend on shapes (type and series names) left behind in a
// previous tenant. The map is keyed by the stored name of the tenant that has the measurements.
func (k *Keeper) Borrowers() (map[string][]ids.Object, error) {
	tenants, err := k.Tenants()
	if err != nil || len(tenants) == 1 {
		return nil, err
	}
	lenders := map[ids.Object][]series.Tenant{}
	for _, tenant := range tenants {
		if err := k.eachDevice(wire.ClassShape, tenant, 2, func(device ids.Object) { lenders[device] = append(lenders[device], tenant) }); err != nil {
			return nil, err
		}
	}
	borrowers := map[string][]ids.Object{}
	for name, tenant := range tenants {
		found := map[ids.Object]bool{}
		for _, class := range []wire.Class{wire.ClassMeasurement, wire.ClassChunk} {
			err := k.eachDevice(class, tenant, 4, func(device ids.Object) {
				if slices.ContainsFunc(lenders[device], func(t series.Tenant) bool { return t != tenant }) {
					found[device] = true
				}
			})
			if err != nil {
				return nil, err
			}
		}
		borrowers[name] = slices.Sorted(maps.Keys(found))
	}
	return borrowers, nil
}

// eachDevice calls visit for each device that has records of the given class in the tenant. A device is visited once
// per time bucket that holds its records. The offset is the byte position of the device ID in the keys.
func (k *Keeper) eachDevice(class wire.Class, tenant series.Tenant, offset int, visit func(ids.Object)) error {
	from := tenantKey(tenant)
	for end := wire.PrefixEnd(from); from != nil; {
		key, err := firstKey(k.State, k.Shard, class, from, end)
		if err != nil || key == nil {
			return err
		}
		device, err := ids.ParseEndpoint(key[min(offset, len(key)):])
		if err != nil {
			return fmt.Errorf("cannot decode the stored records of type %c in shard %d: %w", class, k.Shard, series.ErrRecord)
		}
		visit(device.Object())
		from = wire.PrefixEnd(key[:offset+8])
	}
	return nil
}

// adoptedKey is the key of an empty record that marks a shard's migration of measurement shapes (type and series names)
// as finished. From then on, no measurement depends on a shape stored under another tenant.
var adoptedKey = []byte("shapes adopted")

// ShapesAdopted reports whether the shard has finished copying measurement shapes (types with their series
// names) between tenants, so that each tenant has all the shapes that its measurements use.
func ShapesAdopted(s wire.Reader, shard ids.Shard) (bool, error) {
	_, found, err := s.Get(shard, wire.ClassMeta, adoptedKey, nil)
	return found, err
}

// PutShapesAdopted records in b that the shard has finished copying measurement shapes (type and series names) to the
// tenants that use them.
func PutShapesAdopted(b *wire.Batch) { b.Put(wire.ClassMeta, adoptedKey, nil) }
