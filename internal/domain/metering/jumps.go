package metering

import "dormouse/internal/domain/counter"

// jumpMemory is the number of changes of a total after a reset in which a return to the old level is recognized.
const jumpMemory = 10

// change is the step between two consecutive accepted readings of a total that differ.
type change struct {
	from, to Amount
	at       int64 // the time of the later reading
	number   int   // counts the changes of the total, from 1
}

func (c *change) isRise() bool { return c.to.Compare(c.from) > 0 }

// jumpFinder finds the false jumps of a total. A false jump is a single rise that cancels a reset, or that a reset
// cancels. The readings between the two were probably wrong, so the rise is as doubtful as the reset:
//
//	5000, 90000, 5002, 5003   the reset undoes the rise to 90000
//	5000, 0, 3, 5003          the rise to 5003 undoes the reset
//	400, 999999, 0, 30        the reset follows a rise that is as steep as a spike
type jumpFinder struct {
	last   change
	resets []change // the resets among the last jumpMemory changes, oldest first
}

// add processes the next change of the total. If that reveals a false jump, add returns the time of the jump.
func (j *jumpFinder) add(from, to Amount, at int64, isReset bool) (jumpAt int64, found bool) {
	before := j.last
	j.last = change{from, to, at, before.number + 1}
	if len(j.resets) > 0 && j.last.number-j.resets[0].number > jumpMemory {
		j.resets = j.resets[1:]
	}
	if isReset {
		j.resets = append(j.resets, j.last)
		// A meter that starts at 0 and is then replaced also falls back to where it began.
		isUndone := to.Compare(before.from) >= 0 && isInLowestTenth(to, before.from, before.to)
		isSpike := counter.IsSpike(before.from.Float64(), before.to.Float64())
		return before.at, before.isRise() && !before.from.IsZero() && (isUndone || isSpike)
	}
	for _, reset := range j.resets {
		if to.Compare(reset.from) >= 0 && isInLowestTenth(from, reset.to, reset.from) {
			return at, true
		}
	}
	return 0, false
}

// mayUndo reports whether the next change could show that a rise in the time range (start, end] was a false jump.
func (j *jumpFinder) mayUndo(start, end int64) bool {
	return j.last.isRise() && j.last.at > start && j.last.at <= end
}

// isInLowestTenth reports whether a exceeds low by at most a tenth of the distance from low to high.
func isInLowestTenth(a, low, high Amount) bool {
	return a.Compare(low) <= 0 || a.Minus(low).withDigit('0').Compare(high.Minus(low)) <= 0
}
