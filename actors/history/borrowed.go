package history

import (
	"fmt"
	"maps"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// The second release kept a device's mark when it moved the device. The device then wrote rows
// for its new tenant with numbers of shapes that only its old tenant has. Such a row borrows
// its shape. Readers find that shape at the old tenant, and AdoptShapes copies it before
// anything of the old tenant is deleted.

// ShapeTable finds the shapes of one device's rows. One goroutine owns it.
type ShapeTable struct {
	// Own are the shapes that the tenant has of the device, as Place.Shapes has them.
	Own []series.Shape

	place    Place
	borrowed map[shapeUse]*series.Shape
}

// shapeUse is what a row says of its shape.
type shapeUse struct {
	number uint32
	values int
}

// ShapeTable reads the shapes of the device.
func (p *Place) ShapeTable() (*ShapeTable, error) {
	own, err := p.Shapes()
	return &ShapeTable{Own: own, place: *p}, err
}

// ShapeOf is ShapeTable.Of for a reader of few rows: it reads only that shape.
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

// IsOwn reports that the shape of the row is Own[row.Shape-1].
func (t *ShapeTable) IsOwn(row *series.Row) bool {
	return hasShape(t.Own, row.Shape) && len(t.Own[row.Shape-1].Series) == len(row.Values)
}

func hasShape(shapes []series.Shape, number uint32) bool {
	return number > 0 && int(number) <= len(shapes) && shapes[number-1].Type != ""
}

// Of is the shape of a row. It is nil for a row that was deleted or moved with all its
// device's data while it was read.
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

func (t *ShapeTable) find(use shapeUse) (*series.Shape, error) {
	fits := func(s *series.Shape) bool { return len(s.Series) == use.values }
	if !hasShape(t.Own, use.number) {
		if s, err := t.place.shape(use.number); err != nil || s != nil && fits(s) {
			return s, err // it was written after Own was read
		}
		if adopted, err := ShapesAdopted(t.place.State, t.place.Shard); err != nil || adopted {
			return nil, err
		}
	}
	return t.place.borrow(use.number, fits)
}

// shape reads the shape of a number, nil for none.
func (p *Place) shape(number uint32) (*series.Shape, error) {
	value, found, err := p.State.Get(p.Shard, wire.ClassShape, p.shapeKey(number), nil)
	if err != nil || !found {
		return nil, err
	}
	s, err := series.ParseShape(value)
	return &s, err
}

// borrow finds a shape of the device at another tenant, the youngest tenant first.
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

// BorrowedShapes reads all measurements of the device, and returns the borrowed shapes whose
// numbers the tenant has not given to others.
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

// All are the shapes of Own, and the borrowed ones that are not adopted yet.
func (t *ShapeTable) All() ([]series.Shape, error) {
	p, shapes := &t.place, slices.Clone(t.Own)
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

// hasLender reports that another tenant has shapes of the device.
func (p *Place) hasLender() (bool, error) {
	s, err := p.borrow(1, func(*series.Shape) bool { return true })
	return s != nil, err
}

// AdoptShapes stores shapes under their numbers, where those are free.
func (r *Recorder) AdoptShapes(shapes map[uint32]*series.Shape, b *wire.Batch) error {
	if _, err := r.Shapes(); err != nil {
		return err
	}
	for number, s := range shapes {
		if r.reserve(number); !hasShape(r.shapes, number) {
			r.shapes[number-1] = *s
			b.Put(wire.ClassShape, r.place.shapeKey(number), s.Append(nil))
		}
	}
	return nil
}

// reserve keeps a number from being given to a new shape.
func (r *Recorder) reserve(number uint32) {
	for len(r.shapes) < int(number) {
		r.shapes = append(r.shapes, series.Shape{})
	}
}

// Borrowers finds the devices that may borrow shapes: a tenant has measurements of them, and
// another tenant has shapes. It returns them by the name that records have for the first.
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

// eachDevice seeks from device to device in a tenant's keys of a class, which have the device
// at an offset. A device comes once for each bucket.
func (k *Keeper) eachDevice(class wire.Class, tenant series.Tenant, offset int, visit func(ids.Object)) error {
	from := tenantKey(tenant)
	for end := wire.PrefixEnd(from); from != nil; {
		key, err := firstKey(k.State, k.Shard, class, from, end)
		if err != nil || key == nil {
			return err
		}
		device, err := ids.ParseEndpoint(key[min(offset, len(key)):])
		if err != nil {
			return fmt.Errorf("history: %c records of shard %d: %w", class, k.Shard, series.ErrRecord)
		}
		visit(device.Object())
		from = wire.PrefixEnd(key[:offset+8])
	}
	return nil
}

// adoptedKey names the record (wire.ClassMeta) of a shard whose borrowed shapes are adopted.
// It is empty, and written from format level 3 on.
var adoptedKey = []byte("shapes adopted")

// ShapesAdopted reports that the shard has that record.
func ShapesAdopted(s State, shard ids.Shard) (bool, error) {
	_, found, err := s.Get(shard, wire.ClassMeta, adoptedKey, nil)
	return found, err
}

// PutShapesAdopted writes it.
func PutShapesAdopted(b *wire.Batch) { b.Put(wire.ClassMeta, adoptedKey, nil) }
