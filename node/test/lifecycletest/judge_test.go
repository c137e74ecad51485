package lifecycletest

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"dormouse/internal/domain/records"
)

// outcome has the records around one run of a life cycle.
type outcome struct {
	*world
	cycle records.LifeCycle
	// start is the state on which the life cycle has run. idle is what the same time makes of it without the life cycle.
	start, idle, after snapshot
	// isConcerned reports whether a record belongs to what the life cycle acts on. All others are bystanders.
	isConcerned func(record) bool
}

// change is what a life cycle has made of those records of one row that it concerns.
type change struct {
	*outcome
	// from has the records before the life cycle. For a recovery, it has those in the backup.
	from, to snapshot
}

func (c change) String() string {
	after := c.to.byAddress()
	var same, changed int
	for _, r := range c.from {
		now, found := after[r.address]
		if now.value == r.value && found {
			same++
		} else if found {
			changed++
		}
	}
	return fmt.Sprintf("%d unchanged, %d changed, %d deleted, %d added", same, changed, len(c.from)-same-changed, len(c.to)-same-changed)
}

// assertion checks the change of one row.
type assertion func(change) error

type cell struct {
	cycle records.LifeCycle
	row   string
}

var expectations = map[cell]assertion{}

// expect says what a life cycle makes of a row. It is required for the fate Custom. For any other fate, it replaces the
// usual assertion, and needs a comment with the reason.
func expect(row string, cycle records.LifeCycle, assertions ...assertion) bool {
	expectations[cell{cycle, row}] = allOf(assertions...)
	return true
}

var expiries = map[cell]bool{}

// expectExpiry says that a sweep must delete whatever a life cycle leaves of a row, as if its fate were Expire.
func expectExpiry(row string, cycle records.LifeCycle) bool {
	expiries[cell{cycle, row}] = true
	return true
}

// judge compares the outcome with the table, and returns the faults by the names of their rows.
func (o *outcome) judge() map[string]error {
	faults := map[string]error{}
	start, idle, after := groupByRow(o.start), groupByRow(o.idle), groupByRow(o.after)
	for _, row := range storedRows() {
		c := change{outcome: o, from: idle[row.Name].where(o.isConcerned), to: after[row.Name].where(o.isConcerned)}
		if o.cycle == records.Recover && row.On[o.cycle].Fate != records.Keep && row.On[o.cycle].Fate != records.Unrelated {
			c.from = o.populated.ofRow(row.Name).where(o.isConcerned)
		}
		bystanders := idle[row.Name].where(func(r record) bool { return !o.isConcerned(r) })
		err := checkUntouched(bystanders, start[row.Name], after[row.Name])
		if err != nil {
			err = fmt.Errorf("it has reached a bystander: %w", err)
		}
		err = errors.Join(err, assertionOf(row, o.cycle)(c))
		if err != nil {
			faults[row.Name] = fmt.Errorf("%v does not do what the row %q declares (%v): %w", o.cycle, row.Name, c, err)
		}
	}
	return faults
}

func groupByRow(s snapshot) map[string]snapshot {
	rows := map[string]snapshot{}
	for _, r := range s {
		if r.row != nil {
			rows[r.row.Name] = append(rows[r.row.Name], r)
		}
	}
	return rows
}

func assertionOf(row *records.Row, cycle records.LifeCycle) assertion {
	own, hasOwn := expectations[cell{cycle, row.Name}]
	if hasOwn {
		return own
	}
	switch row.On[cycle].Fate {
	case records.Unrelated, records.Keep:
		return isKept
	case records.Drop:
		return isDropped
	case records.Copy:
		return isCopied
	case records.Expire:
		return func(change) error { return nil } // checkExpiry advances the clock first
	}
	return func(change) error {
		return fmt.Errorf("the action is Custom, so say what becomes of the records: var _ = expect(%q, records.%v, …)", row.Name, cycle)
	}
}

// checkUntouched checks that the records of a run without the life cycle are also there after it. It does not compare
// the values that time alone has changed since the start, because they have random parts.
func checkUntouched(idle, start, after snapshot) error {
	started, now := start.byAddress(), after.byAddress()
	for _, r := range idle {
		first, isOld := started[r.address]
		last, isLeft := now[r.address]
		switch {
		case !isOld:
		case !isLeft:
			return fmt.Errorf("this record is gone: %v", r)
		case first.value == r.value && last.value != r.value:
			return fmt.Errorf("this record has changed: %v\nto %.240q", r, last.value)
		}
	}
	return nil
}

func isKept(c change) error {
	if c.cycle == records.Recover && len(c.to) > len(c.from) {
		return fmt.Errorf("records have returned, such as %v", c.to[0])
	}
	return keepsOldOnes(c)
}

func keepsOldOnes(c change) error { return checkUntouched(c.from, c.start, c.to) }

// isDropped checks that no record is left. After a takeover, the new tenant's device has records at the same addresses.
func isDropped(c change) error {
	before := c.from.byAddress()
	for _, r := range c.to {
		old, isOld := before[r.address]
		if c.cycle != records.Takeover || isOld && old.value == r.value {
			return fmt.Errorf("this record is left: %v", r)
		}
	}
	return nil
}

// isCopied checks that each record has a counterpart with the same content, which belongs to the right tenant.
func isCopied(c change) error {
	tenant := homeTenant
	if c.cycle == records.Move {
		tenant = otherTenant
	}
	copies := map[string]record{}
	for _, r := range c.to {
		if r.tenant != "" && r.tenant != tenant {
			return fmt.Errorf("this record is left with the tenant %s: %v", r.tenant, r)
		}
		copies[keyWithoutTenant(r)] = r
	}
	for _, r := range c.from {
		counterpart, found := copies[keyWithoutTenant(r)]
		if !found {
			return fmt.Errorf("this record has no copy: %v", r)
		}
		want, got := strings.ReplaceAll(r.value, homeTenant, tenant), counterpart.value
		if c.cycle == records.Move && hasConfidential(want) { // it has been redacted
			want, got = followingMarkers(want), followingMarkers(got)
		}
		if got != want {
			return fmt.Errorf("this record has changed: %v\nto %.240q", r, counterpart.value)
		}
	}
	return nil
}

func keyWithoutTenant(r record) string {
	rest := r.key[len(r.row.Kind):]
	switch r.row.Key {
	case records.TenantNumber, records.Series:
		return rest[2:]
	case records.TenantFirst:
		return rest[len(r.tenant):]
	}
	return rest
}

// hasConfidential reports whether a text has a marker that must not follow a device to another tenant.
func hasConfidential(text string) bool {
	return slices.ContainsFunc(markerPattern.FindAllString(text, -1), func(marker string) bool { return !follows(marker) })
}

// followingMarkers returns the markers of a text that are meant to follow the subject's devices.
func followingMarkers(text string) string {
	return strings.Join(slices.DeleteFunc(markerPattern.FindAllString(text, -1), func(marker string) bool { return !follows(marker) }), " ")
}

func follows(marker string) bool {
	return strings.HasPrefix(marker, "data-subject-") || strings.HasPrefix(marker, "label-subject-")
}
