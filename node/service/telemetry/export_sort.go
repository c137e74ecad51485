package telemetry

import "slices"

// sortCollected sorts measurements in list order. A scan yields them by device, so ordering them by time without
// comparisons, and without changing the order of equal times, does nearly all the work. It overwrites spare, which must
// be as long as all.
func sortCollected(all, spare []collected, revert bool) {
	inOrder := func(a, b collected) int { return compareKeys(a.key, b.key, revert) }
	if slices.IsSortedFunc(all, inOrder) {
		return
	}
	sortByTime(all, spare)
	if revert {
		slices.Reverse(all)
	}
	for len(all) > 0 {
		same := 1
		for same < len(all) && all[same].key.Time == all[0].key.Time {
			same++
		}
		slices.SortFunc(all[:same], inOrder)
		all = all[same:]
	}
}

// sortByTime is a stable radix sort by ascending time. The slice must not be empty.
func sortByTime(all, spare []collected) {
	const digitBits = 10 // three digits cover a time bucket
	const digitMask = 1<<digitBits - 1
	first, last := all[0].key.Time, all[0].key.Time
	for i := range all {
		first = min(first, all[i].key.Time)
		last = max(last, all[i].key.Time)
	}
	from, to := all, spare
	for shift := 0; (last-first)>>shift > 0; shift += digitBits {
		var places [digitMask + 1]int
		for i := range from {
			places[(from[i].key.Time-first)>>shift&digitMask]++
		}
		next := 0
		for digit, count := range places {
			places[digit] = next
			next += count
		}
		for i := range from {
			digit := (from[i].key.Time - first) >> shift & digitMask
			to[places[digit]] = from[i]
			places[digit]++
		}
		from, to = to, from
	}
	copy(all, from)
}
