package history

import (
	"cmp"
	"slices"
	"time"

	"dormouse/internal/domain/reading"
)

// MaxMisdated is the number of spans beyond which a Cutoff merges its oldest ones.
const MaxMisdated = 16

// MisdatedSpan has dates after a cut-off whose data an erasure has deleted too, because a fast clock had dated it ahead.
// Correct readings with the same dates can arrive afterwards. The span therefore applies only to data from before its erasure,
// which is data from a time when the device had an earlier cut-off.
type MisdatedSpan struct {
	reading.Span
	Until int64 `json:"until"` // the cut-off that the erasure has set, in Unix milliseconds
}

// Misdated lists spans in the order of their erasures.
type Misdated []MisdatedSpan

// Between returns the spans of the erasures that have raised the cut-off from one time up to another.
func (m Misdated) Between(earlier, later time.Time) Misdated {
	return slices.DeleteFunc(slices.Clone(m), func(s MisdatedSpan) bool {
		return s.Until <= earlier.UnixMilli() || s.Until > later.UnixMilli()
	})
}

// Covers reports whether a time in Unix milliseconds lies in one of the spans.
func (m Misdated) Covers(ms int64) bool {
	return slices.ContainsFunc(m, func(s MisdatedSpan) bool { return s.From <= ms && ms < s.To })
}

// With returns the spans of both lists, and modifies neither. Merging the oldest ones loses little, because a later cut-off has
// usually passed their dates.
func (m Misdated) With(more Misdated) Misdated {
	all := slices.Clone(m)
	for _, s := range more {
		contains := func(known MisdatedSpan) bool {
			return known.From <= s.From && known.To >= s.To && known.Until >= s.Until
		}
		if !slices.ContainsFunc(all, contains) {
			all = append(all, s)
		}
	}
	slices.SortStableFunc(all, func(a, b MisdatedSpan) int { return cmp.Compare(a.Until, b.Until) })
	for len(all) > MaxMisdated {
		all[1].From = min(all[0].From, all[1].From)
		all[1].To = max(all[0].To, all[1].To)
		all = all[1:]
	}
	return all
}
