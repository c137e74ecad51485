package pki

import (
	"slices"
	"time"

	"dormouse/internal/util/timing"
)

// period is a time interval during which a certificate is valid. Both of its ends are inclusive.
type period struct{ from, until time.Time }

// periods is a sorted list of validity intervals that neither overlap nor touch.
type periods []period

// Continues reports whether there is no gap between one certificate's expiry (the argument end) and the start
// of the next certificate's validity (the argument begin). Certificate times have a resolution of one second,
// so a difference of one second is not a gap.
func Continues(begin, end time.Time) bool { return !begin.After(end.Add(time.Second)) }

// join returns the union of two lists of validity intervals.
func (list periods) join(other periods) (joined periods) {
	all := slices.Concat(list, other)
	slices.SortFunc(all, func(a, b period) int { return a.from.Compare(b.from) })
	for _, p := range all {
		if last := len(joined) - 1; last < 0 || !Continues(p.from, joined[last].until) {
			joined = append(joined, p)
		} else if p.until.After(joined[last].until) {
			joined[last].until = p.until
		}
	}
	return joined
}

// within returns the intersection of the list with the interval [from, until].
func (list periods) within(from, until time.Time) (cut periods) {
	for _, p := range list {
		p.from = timing.Max(p.from, from)
		p.until = timing.Min(p.until, until)
		if !p.from.After(p.until) {
			cut = append(cut, p)
		}
	}
	return cut
}

// lastBegun returns the period that contains now, or otherwise the latest period before now. found is
// false if no period has started yet.
func (list periods) lastBegun(now time.Time) (last period, found bool) {
	for _, p := range list {
		if !now.Before(p.from) {
			last = p
			found = true
		}
	}
	return last, found
}

func (list periods) has(now time.Time) bool {
	p, found := list.lastBegun(now)
	return found && !now.After(p.until)
}

// findPeriods computes, for each trusted certificate and each CA, the time intervals in which the devices
// under it are accepted. A certificate must be valid itself. If the tenant also trusts its issuer, one of the
// issuer's enabled certificates must be valid at the same time. The computation only ever shortens intervals,
// so it terminates.
func (t *tenantTrust) findPeriods() {
	for _, a := range t.authorities {
		if a.disabledBy == nil && !a.revoked {
			a.valid = periods{{a.cert.NotBefore, a.cert.NotAfter}}
		}
	}
	for changed := true; changed; {
		changed = false
		for _, a := range t.authorities {
			if len(a.parents) == 0 || len(a.valid) == 0 {
				continue
			}
			var above periods
			for _, parent := range a.parents {
				above = above.join(parent.valid)
			}
			left := above.within(a.cert.NotBefore, a.cert.NotAfter)
			if !slices.EqualFunc(left, a.valid, func(p, q period) bool { return p.from.Equal(q.from) && p.until.Equal(q.until) }) {
				a.valid = left
				changed = true
			}
		}
	}
	t.valid = map[CAID]periods{}
	for _, a := range t.authorities {
		t.valid[a.id()] = t.valid[a.id()].join(a.valid)
	}
}

// isEarly reports whether a CA's first validity period starts after now, so that the CA does not admit
// devices yet.
func (t *tenantTrust) isEarly(ca CAID, now time.Time) bool {
	return len(t.valid[ca]) > 0 && now.Before(t.valid[ca][0].from)
}
