package records

import (
	"iter"
	"slices"

	"dormouse/codec/wire"
)

// Table is a list of rows, which must not be changed. The zero Table has the rows that this package declares, so that
// code which is given no table does what the product does.
type Table struct{ rows []Row }

// Declared is the table of the product.
var Declared Table

var declared = slices.Concat(deviceRows, workRows, historyRows, inventoryRows, tenantRows, shardRows, clusterRows, []Row{archiveRow})

// SealedClasses are the classes of the declared rows that are Sealed.
var SealedClasses = func() (classes []wire.Class) {
	for r := range Declared.Where(func(r *Row) bool { return r.Sealed }) {
		classes = append(classes, r.Class)
	}
	return classes
}()

// NewTable returns a table with the given rows.
func NewTable(rows []Row) Table { return Table{append([]Row{}, rows...)} }

// Rows returns all rows.
func (t Table) Rows() []Row {
	if t.rows == nil {
		return declared
	}
	return t.rows
}

// Where returns the rows for which isWanted is true.
func (t Table) Where(isWanted func(*Row) bool) iter.Seq[*Row] {
	return func(yield func(*Row) bool) {
		rows := t.Rows()
		for i := range rows {
			if isWanted(&rows[i]) && !yield(&rows[i]) {
				return
			}
		}
	}
}

// Generic returns the rows for which generic code must bring about a fate, Drop or Copy, in a life cycle.
func (t Table) Generic(c LifeCycle, f Fate) iter.Seq[*Row] {
	return t.Where(func(r *Row) bool { return r.On[c] == Action{Fate: f} })
}

// Hooked returns the rows that name a hook for a life cycle.
func (t Table) Hooked(c LifeCycle, hook string) iter.Seq[*Row] {
	return t.Where(func(r *Row) bool { return r.On[c].Hook == hook })
}

// Runs reports whether a row names a hook for a life cycle.
func (t Table) Runs(c LifeCycle, hook string) bool {
	for range t.Hooked(c, hook) {
		return true
	}
	return false
}

// Find returns the row of a stored record, or nil if the record is undeclared. The longest matching Kind counts.
func (t Table) Find(class wire.Class, key []byte) (found *Row) {
	for r := range t.Where(func(r *Row) bool { return r.Class == class }) {
		if r.HasKind(key) && (found == nil || len(r.Kind) > len(found.Kind)) {
			found = r
		}
	}
	return found
}

// Without returns a table in which a life cycle keeps the records of the named row instead of acting on them. If the row
// names a hook, that hook does not run for any row. The result ok is false if the row does not exist, or if neither generic
// code nor a hook acts on it.
func (t Table) Without(name string, c LifeCycle) (changed Table, ok bool) {
	rows := slices.Clone(t.Rows())
	at := slices.IndexFunc(rows, func(r Row) bool { return r.Name == name })
	if at < 0 {
		return t, false
	}
	action := rows[at].On[c]
	if action.Hook == "" && !action.IsGeneric() {
		return t, false
	}
	for i := range rows {
		if i == at || action.Hook != "" && rows[i].On[c].Hook == action.Hook {
			rows[i].On[c] = keep
		}
	}
	return Table{rows}, true
}
