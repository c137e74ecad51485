package records

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"dormouse/codec/wire"
)

// Hook describes a hook that a program provides. It can run in each of the given life cycles.
type Hook struct {
	Name string
	In   []LifeCycle
}

// CheckHooks verifies that each hook that the table names is provided, and that this package declares each provided hook.
// The error lists all violations.
func (t Table) CheckHooks(provided []Hook) error {
	var faults []error
	for _, r := range t.Rows() {
		for c := range LifeCycles {
			name := r.On[c].Hook
			isIt := func(h Hook) bool { return h.Name == name && slices.Contains(h.In, c) }
			if name != "" && !slices.ContainsFunc(provided, isIt) {
				faults = append(faults, fmt.Errorf("the records %q name the hook %q for %v, which does not exist", r.Name, name, c))
			}
		}
	}
	for _, h := range provided {
		if !slices.ContainsFunc(h.In, func(c LifeCycle) bool { return Declared.Runs(c, h.Name) }) {
			faults = append(faults, fmt.Errorf("no row of package records names the hook %q for %v", h.Name, h.In))
		}
	}
	return errors.Join(faults...)
}

// Check verifies that each class of wire.StateClasses has a row, and that each row is complete and can be carried out. The
// error lists all violations.
func (t Table) Check() error {
	var faults []error
	rows := t.Rows()
	for i := range rows {
		r := &rows[i]
		for _, fault := range r.faults() {
			faults = append(faults, fmt.Errorf("the records %q %s", r.Name, fault))
		}
		isTwin := func(other Row) bool { return other.Name == r.Name || other.Class == r.Class && other.Kind == r.Kind }
		if slices.ContainsFunc(rows[:i], isTwin) {
			faults = append(faults, fmt.Errorf("the records %q have the name or the keys of an earlier row", r.Name))
		}
		// Generic code works on ranges of keys, and would also reach the records of a kind with a longer prefix.
		isInside := func(other Row) bool {
			return other.Class == r.Class && other.InSystem == r.InSystem && other.Kind != r.Kind && strings.HasPrefix(other.Kind, r.Kind)
		}
		if r.Key != Other && slices.ContainsFunc(rows, isInside) {
			faults = append(faults, fmt.Errorf("the records %q have a Kind with which another Kind begins", r.Name))
		}
	}
	for _, class := range wire.StateClasses {
		if !slices.ContainsFunc(rows, func(r Row) bool { return r.Class == class }) {
			faults = append(faults, fmt.Errorf("the class %q has no row in package records", class))
		}
	}
	return errors.Join(faults...)
}

// faults returns what is wrong with a row, each as the end of a sentence.
func (r *Row) faults() (faults []string) {
	need := func(isMet bool, format string, args ...any) {
		if !isMet {
			faults = append(faults, fmt.Sprintf(format, args...))
		}
	}
	need(r.Name != "", "need a Name")
	need(r.Class == Outside || slices.Contains(wire.StateClasses, r.Class), "have a Class that is not in wire.StateClasses")
	need(r.Key != 0, "need a Key")
	need(r.Quota != 0, "need a Quota")
	need(r.Quota == Uncounted || r.Key != Other, "cannot be counted, because their Key does not show the tenant")
	need(r.Quota == Uncounted || r.InSystem == (r.Quota == Definitions), "have a Quota that is counted in other shards")
	need(r.Label.Text != "", "need a Label")
	need(r.Bound.Growth != 0 && r.Bound.Rule != "", "need a Bound, which says what limits their number")
	need(!r.Sealed || r.IsByDevice() && r.Kind == "", "can be Sealed only as a class of their own whose Key begins with a device")
	for c := range LifeCycles {
		action := r.On[c]
		need(action.Fate != 0, "must say what %v does with them", c)
		need(action != custom, "need a hook or a package for %v", c)
		need(!action.IsGeneric() || r.allowsGeneric(c), "need a hook or a package for %v, because generic code cannot do that", c)
	}
	if r.IsByDevice() && r.On[Delete] == drop {
		need(r.On[Takeover].Fate == Drop, "must be dropped by Takeover too, or the next tenant would get them")
	}
	return faults
}

// allowsGeneric reports whether generic code exists for the row's plain Drop or Copy in a life cycle.
func (r *Row) allowsGeneric(c LifeCycle) bool {
	isDrop := r.On[c].Fate == Drop
	isOfDevice := r.IsByDevice() && !r.InSystem
	switch c {
	case Delete, Release, Takeover, Move:
		return isDrop && isOfDevice
	case Recover:
		return !isDrop && isOfDevice && !r.Sealed
	case Restore:
		return isDrop && r.Class != Outside
	case RemoveTenant:
		return isDrop && r.Key == TenantFirst && !r.InSystem
	}
	return false
}
