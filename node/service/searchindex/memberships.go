package searchindex

import "dormouse/codec/ids"

// Memberships looks up the groups of devices during one pass over a Table. It is faster than Entry.Groups,
// because it advances through the table's memberships instead of searching them for each device.
type Memberships struct {
	rest []link
}

// Memberships starts a pass over the table's group memberships, which are empty unless the table has the
// Groups column.
func (t *Table) Memberships() Memberships { return Memberships{t.links} }

// HasAny reports whether the device is directly in a group for which wanted returns true. Successive calls
// must pass ascending IDs, as Table.All yields them.
func (m *Memberships) HasAny(device ids.Object, wanted func(group ids.Object) bool) (found bool) {
	for ; len(m.rest) > 0 && m.rest[0].id <= device; m.rest = m.rest[1:] {
		found = found || m.rest[0].id == device && wanted(m.rest[0].value)
	}
	return found
}
