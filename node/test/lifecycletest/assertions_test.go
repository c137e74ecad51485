package lifecycletest

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"dormouse/internal/domain/records"
)

// This file has the parts from which the calls of expect are made.

// isRewritten checks that all records are still there, and that at least one has changed.
func isRewritten(c change) error {
	return errors.Join(losesNone(c), changesSome(c))
}

// allOf combines assertions.
func allOf(assertions ...assertion) assertion {
	return func(c change) error {
		var faults []error
		for _, assert := range assertions {
			faults = append(faults, assert(c))
		}
		return errors.Join(faults...)
	}
}

// mayChange is for the part of a split about which the expectation says nothing.
func mayChange(change) error { return nil }

// keepsMarkers is like isCopied, but compares only the markers in the values.
func keepsMarkers(c change) error {
	reduce := func(s snapshot) snapshot {
		s = slices.Clone(s)
		for i := range s {
			s[i].value = strings.Join(markerPattern.FindAllString(s[i].value, -1), " ")
		}
		return s
	}
	return isCopied(change{c.outcome, reduce(c.from), reduce(c.to)})
}

func losesNone(c change) error {
	after := c.to.byAddress()
	for _, r := range c.from {
		_, isLeft := after[r.address]
		if !isLeft {
			return fmt.Errorf("this record is gone: %v", r)
		}
	}
	return nil
}

func changesSome(c change) error {
	after := c.to.byAddress()
	if !slices.ContainsFunc(c.from, func(r record) bool { return after[r.address].row == nil || after[r.address].value != r.value }) {
		return errors.New("no record has changed")
	}
	return nil
}

func addsSome(c change) error {
	if len(c.to) <= len(c.from) {
		return errors.New("no record was added")
	}
	return nil
}

// each checks that there are records after the life cycle, and that a statement is true of all of them.
func each(statement string, holds func(record) bool) assertion {
	return func(c change) error {
		wrong := c.to.where(func(r record) bool { return !holds(r) })
		switch {
		case len(c.to) == 0:
			return errors.New("no record is left")
		case len(wrong) > 0:
			return fmt.Errorf("%s is not true of this record: %v", statement, wrong[0])
		}
		return nil
	}
}

func (s snapshot) count(text string) int {
	return len(s.where(func(r record) bool { return strings.Contains(r.text(), text) }))
}

// gains checks that more records have a text than before.
func gains(text string) assertion {
	return func(c change) error {
		if c.to.count(text) <= c.from.count(text) {
			return fmt.Errorf("no further record has %q", text)
		}
		return nil
	}
}

// loses checks that a text was in a record, and is in none any more.
func loses(text string) assertion {
	return func(c change) error {
		if c.from.count(text) == 0 || c.to.count(text) > 0 {
			return fmt.Errorf("%d records had %q, and %d still have it", c.from.count(text), text, c.to.count(text))
		}
		return nil
	}
}

// retains checks that a text was in a record, and is still in one.
func retains(text string) assertion {
	return func(c change) error {
		if c.from.count(text) == 0 || c.to.count(text) == 0 {
			return fmt.Errorf("%d records had %q, and %d still have it", c.from.count(text), text, c.to.count(text))
		}
		return nil
	}
}

// split applies one assertion to the records that a function selects, of which there must be some, and another one to
// all other records.
func split(isSelected func(change, record) bool, selected, others assertion) assertion {
	return func(c change) error {
		part := func(wanted bool) change {
			isInPart := func(r record) bool { return isSelected(c, r) == wanted }
			return change{c.outcome, c.from.where(isInPart), c.to.where(isInPart)}
		}
		if len(part(true).from)+len(part(true).to) == 0 {
			return errors.New("the fixtures have no record for the special case")
		}
		return errors.Join(selected(part(true)), others(part(false)))
	}
}

// having selects the records with a text.
func having(text string) func(change, record) bool {
	return func(_ change, r record) bool { return strings.Contains(r.text(), text) }
}

// ofDevice selects the records whose keys name the subject's device with one of the roles.
func ofDevice(roles ...string) func(change, record) bool {
	return func(c change, r record) bool {
		return slices.ContainsFunc(roles, func(role string) bool { return strings.Contains(r.key, c.Subject.device(role).key()) })
	}
}

// inRow applies an assertion to all records of a row, including those of bystanders.
func inRow(name string, assert assertion) assertion {
	return func(c change) error { return assert(change{c.outcome, c.idle.ofRow(name), c.after.ofRow(name)}) }
}

// expectInEach is expect for several life cycles.
func expectInEach(row string, cycles []records.LifeCycle, assertions ...assertion) bool {
	for _, cycle := range cycles {
		expect(row, cycle, assertions...)
	}
	return true
}
