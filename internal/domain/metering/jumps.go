package metering

import (
	"slices"

	"dormouse/internal/domain/counter"
)

// jumpMemory is the number of changes of a total after a fall in which a return to the old level is recognized.
const jumpMemory = 10

// change is the step between two consecutive accepted readings of a total that differ.
type change struct {
	from, to   Amount
	at         int64 // the time of the later reading
	number     int   // counts the changes of the total, from 1
	isRollover bool
}

func (c *change) isRise() bool { return c.to.Compare(c.from) > 0 }

// jumpFinder finds the false jumps of a total. A false jump is a single rise that cancels a fall, or that a fall
// cancels. The readings between the two were probably wrong, so both changes are doubtful, even if the fall looks like a
// rollover:
//
//	5000, 90000, 5002, 5003   the fall undoes the rise to 90000
//	5000, 0, 3, 5003          the rise to 5003 undoes the fall
//	400, 999999, 0, 30        the fall follows a rise that is as steep as a spike
type jumpFinder struct {
	last  change
	falls []change // the falls among the last jumpMemory changes, oldest first
}

// add processes the next change of the total. If that change and an earlier one form a false jump, add returns the times
// of all such earlier changes.
func (j *jumpFinder) add(from, to Amount, at int64, isRollover bool) (earlier []int64) {
	before := j.last
	j.last = change{from, to, at, before.number + 1, isRollover}
	if len(j.falls) > 0 && j.last.number-j.falls[0].number > jumpMemory {
		j.falls = j.falls[1:]
	}
	if j.last.isRise() {
		for _, fall := range j.falls {
			if to.Compare(fall.from) >= 0 && isInLowestTenth(from, fall.to, fall.from) {
				earlier = append(earlier, fall.at)
			}
		}
		return earlier
	}
	j.falls = append(j.falls, j.last)
	isUndone := to.Compare(before.from) >= 0 && isInLowestTenth(to, before.from, before.to)
	isSpike := counter.IsSpike(before.from.Float64(), before.to.Float64())
	// A meter that starts at 0 and is then replaced also falls back to where it began.
	if before.isRise() && !before.from.IsZero() && (isUndone || isSpike) {
		return []int64{before.at}
	}
	return nil
}

// mayUndo reports whether further changes could show that a rise or a rollover in the time range (start, end] belongs
// to a false jump.
func (j *jumpFinder) mayUndo(start, end int64) bool {
	isInRange := func(c change) bool { return c.at > start && c.at <= end }
	return j.last.isRise() && isInRange(j.last) ||
		slices.ContainsFunc(j.falls, func(fall change) bool { return fall.isRollover && isInRange(fall) })
}

// isInLowestTenth reports whether a exceeds low by at most a tenth of the distance from low to high.
func isInLowestTenth(a, low, high Amount) bool {
	return a.Compare(low) <= 0 || a.Minus(low).withDigit('0').Compare(high.Minus(low)) <= 0
}
