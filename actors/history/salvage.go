package history

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// Stored data refers to shapes and tenants by number. If the record of such a number is lost, the data is invisible,
// and the number is assigned again. The data would then appear under another name and unit, or in another tenant.

// salvagedType is the placeholder type and fragment name for measurements whose real names were lost from a damaged
// store.
const salvagedType = "salvaged"

// ShapeMender repairs a shard whose measurements refer to shapes (type and series names) that were lost from a damaged
// store. It writes placeholder shapes, which make the measurements readable again and keep their shape numbers from
// being reused.
type ShapeMender struct {
	Keeper *Keeper
	table  *ShapeTable // of the device of the last record
}

// Mend writes to b a placeholder for each missing shape (type and series names) that the measurements in w refer to. w
// must be a record of wire.ClassMeasurement or wire.ClassChunk.
func (m *ShapeMender) Mend(w wire.Write, b *wire.Batch) error {
	key, tenant, err := series.ParseKey(w.Key)
	if err != nil {
		return err
	}
	place := Place{m.Keeper.State, m.Keeper.Shard, tenant, key.Device}
	if m.table == nil || m.table.place.Tenant != tenant || m.table.place.Device != key.Device {
		m.table, err = place.ShapeTable()
		if err != nil {
			return err
		}
	}
	points, err := parsePointsOf(w, key.Time)
	if err != nil {
		return err
	}
	for _, p := range points {
		shape, err := m.table.Of(&p.Row)
		if err != nil {
			return err
		}
		if shape == nil && !hasShape(m.table.Own, p.Shape) {
			shape = placeholder(p.Row)
			m.table.borrowed[shapeUse{p.Shape, len(p.Values)}] = shape
			b.Put(wire.ClassShape, place.shapeKey(p.Shape), shape.Append(nil))
		}
	}
	return nil
}

func parsePointsOf(w wire.Write, first int64) (points []series.Point, err error) {
	if w.Class == wire.ClassChunk {
		return series.ParseChunk(w.Value, first, nil)
	}
	for _, row := range series.SplitRows(nil, w.Value) {
		var p series.Point
		err = series.ParseRow(row, &p.Row)
		if err != nil {
			return nil, err
		}
		points = append(points, p)
	}
	return points, nil
}

func placeholder(row series.Row) *series.Shape {
	shape := &series.Shape{Type: salvagedType}
	for i := range row.Values {
		shape.Series = append(shape.Series, series.Series{Fragment: salvagedType, Name: fmt.Sprintf("series_%d_%d", row.Shape, i+1)})
	}
	return shape
}

// ForgetShapes returns a copy of an encoded history summary ([Mark]) with its cache of measurement types and series
// names cleared. The next Recorder then reads those from the store.
func ForgetShapes(mark []byte) ([]byte, error) {
	m, err := ParseMark(mark)
	clear(m.Shapes[:])
	return m.Append(nil), err
}

// MendTenants recreates lost records that map tenant names to the numbers used in the shard's keys. It infers each name
// by calling ownerOf for the devices that have data under the number. If the owner is unclear, the number gets a
// placeholder name, so that it is never reused.
func (k *Keeper) MendTenants(ownerOf func(ids.Object) (tenant string, found bool, err error), b *wire.Batch) error {
	numbers, err := k.Tenants()
	if err != nil {
		return err
	}
	orphans, err := k.devicesOfOtherTenants(slices.Collect(maps.Values(numbers)))
	if err != nil {
		return err
	}
	for _, number := range slices.Sorted(maps.Keys(orphans)) {
		name := ""
		owners := map[string]bool{}
		for device := range orphans[number] {
			owner, found, err := ownerOf(device)
			if err != nil {
				return err
			}
			if found {
				name = owner
				owners[owner] = true
			}
		}
		// A tenant gets the number only if it owns all known devices and has no number yet.
		if _, hasNumber := numbers[name]; hasNumber || len(owners) != 1 {
			name = fmt.Sprintf("?%d", number) // no tenant can have this name
		}
		numbers[name] = number
		b.Put(wire.ClassMeta, []byte(tenantPrefix+name), tenantKey(number))
	}
	return nil
}

// devicesOfOtherTenants returns the devices that have data under tenant numbers missing from the given list, grouped by
// number. It looks at series definitions, alarms and events.
func (k *Keeper) devicesOfOtherTenants(known []series.Tenant) (map[series.Tenant]map[ids.Object]bool, error) {
	devices := map[series.Tenant]map[ids.Object]bool{}
	for class, offset := range map[wire.Class]int{wire.ClassShape: 2, wire.ClassAlarm: 2, wire.ClassReport: 4} {
		err := k.State.Scan(k.Shard, class, tenantKey(1), nil, false, func(key, _ []byte) bool {
			number := series.Tenant(binary.BigEndian.Uint16(key))
			if slices.Contains(known, number) {
				return true
			}
			if devices[number] == nil {
				devices[number] = map[ids.Object]bool{}
			}
			devices[number][ids.Object(binary.BigEndian.Uint64(key[offset:]))] = true
			return true
		})
		if err != nil {
			return nil, err
		}
	}
	return devices, nil
}
