package overload

import "slices"

// Warmed ends the disadvantage of the cold devices (see WaitingEntry.Cold) that the predicate selects. Each of them
// gets the position in its tenant's usual line that it would have had from the start.
func (r *WaitingRoom) Warmed(which func(handle uint32) bool) {
	for _, t := range r.byIndex {
		var warmed []ticket
		t.lines[cold].tickets = slices.DeleteFunc(t.lines[cold].tickets, func(one ticket) bool {
			isWarm := which(one.handle)
			if isWarm {
				warmed = append(warmed, one)
			}
			return isWarm
		})
		if l := &t.lines[usual]; len(warmed) > 0 {
			l.tickets = mergeTickets(warmed, l.tickets)
			t.enlist(l)
		}
	}
}

// HasWarm reports whether any device that is neither cold nor held may be waiting.
func (r *WaitingRoom) HasWarm() bool {
	return slices.ContainsFunc(r.byIndex, func(t *tenant) bool { return len(t.order) > 0 })
}

// mergeTickets merges two lists of tickets that are in the order in which their slots were created.
func mergeTickets(a, b []ticket) []ticket {
	merged := make([]ticket, 0, len(a)+len(b))
	for len(a) > 0 && len(b) > 0 {
		if int32(b[0].serial-a[0].serial) < 0 { // serial numbers wrap around
			a, b = b, a
		}
		merged = append(merged, a[0])
		a = a[1:]
	}
	return append(append(merged, a...), b...)
}
