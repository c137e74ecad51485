package devicepast

import (
	"cmp"
	"slices"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/timing"
	"dormouse/node/api/access"
)

// builder collects the entries and gaps of one timeline.
type builder struct {
	Query
	now     time.Time
	entries []platform.TimelineEntry
	gaps    []platform.TimelineGap
}

// span is a period of time. An instant has the same begin and end.
type span struct{ begin, end time.Time }

func (s span) length() time.Duration { return s.end.Sub(s.begin) }

// overlaps reports whether a span lies at least partly in the query's range.
func (q *Query) overlaps(s span) bool {
	return s.begin.Before(q.To) && (s.end.After(q.From) || !s.begin.Before(q.From))
}

// add adds an entry for a span, if that is in the range. The entry keeps its real times.
func (b *builder) add(s span, e platform.TimelineEntry) {
	if !b.overlaps(s) {
		return
	}
	e.Time = platform.Stamp(s.begin)
	if s.end.After(s.begin) {
		e.Until = platform.Stamp(s.end)
	}
	b.entries = append(b.entries, e)
}

// addGap adds a gap for the part of a span that is in the range.
func (b *builder) addGap(s span, reason, text string) {
	if b.overlaps(s) {
		from := platform.Stamp(timing.Max(s.begin, b.From))
		to := platform.Stamp(timing.Min(s.end, b.To))
		b.gaps = append(b.gaps, platform.TimelineGap{From: from, To: to, Reason: reason, Text: text})
	}
}

// permits reports whether a user has a permission. If not, it adds a gap for the entries that need the permission.
func (b *builder) permits(user *access.Principal, needed access.Permissions, entries string) bool {
	text := entries + " are not shown, because they require the permission " + needed.String() + "."
	switch {
	case needed == access.AuditRead && user.Scope.Limited():
		text = entries + " are not shown to users who are limited to device groups."
	case user.Must(needed) == nil:
		return true
	}
	b.addGap(span{b.From, b.To}, platform.GapForbidden, text)
	return false
}

func (b *builder) timeline() platform.DeviceTimeline {
	slices.SortStableFunc(b.entries, func(x, y platform.TimelineEntry) int { return x.Time.Compare(y.Time.Time) })
	slices.SortStableFunc(b.gaps, func(x, y platform.TimelineGap) int {
		return cmp.Or(x.From.Compare(y.From.Time), x.To.Compare(y.To.Time))
	})
	return platform.DeviceTimeline{
		From: platform.Stamp(b.From), To: platform.Stamp(b.To),
		Entries: append([]platform.TimelineEntry{}, b.entries...), Gaps: append([]platform.TimelineGap{}, b.gaps...),
	}
}
