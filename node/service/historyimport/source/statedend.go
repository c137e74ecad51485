package source

import (
	"fmt"
	"regexp"

	"dormouse/node/core/table"
)

// namesEnd matches the plain name of a column that holds the ends of intervals. It leaves out names such as "Valid to",
// which can be about something else.
var namesEnd = regexp.MustCompile(`^(intervall?|period|perioden|mess|liefer|zeit|zeitraum|datum|date|datede|time|hour)?` +
	`(to|until|end|ende|bis|do|tot|fin|fine|hasta)(date|time|zeit|datum|utc|local)*$`)

func (h *headerReader) findEnds() {
	for i, name := range h.bare {
		if h.uses[i] == "" && namesEnd.MatchString(name) {
			h.ends = append(h.ends, i)
		}
	}
}

// checkStatedEnd returns a cause if a row has the end of its interval, and that is not the end which the options give.
// Of several such columns, which may be in different zones, one must agree.
func (r *Reader) checkStatedEnd(cells []table.Value, end int64) (cause string) {
	l := r.layout
	for _, column := range l.ends {
		if column >= len(cells) {
			break
		}
		text := l.timeText(&cells[column])
		s, ok := parseStamp(text)
		if !ok {
			continue
		}
		if r.mayBeEnd(&s, text, end) {
			return ""
		}
		cause = fmt.Sprintf("the column %s says that the interval does not last %s: correct the option startOfInterval, or import "+
			"the rows of other lengths from a file of their own, with their ends as the times", quote(l.columnName(column)), l.StartOfInterval)
	}
	return cause
}

// mayBeEnd reports whether a stamp can stand for the time end. Files also write the last day or the last minute of an
// interval, and write an end at a change of the clocks in either time.
func (r *Reader) mayBeEnd(s *stamp, text string, end int64) bool {
	const minute = 60_000
	zone := r.layout.zone
	offset := int64(s.offset) * 1000
	margin := int64(minute)
	if !s.hasOffset || s.isNickname {
		if zone == nil {
			return true
		}
		offset = offsetAt(end, zone)
		before, after := r.offsets.around(end+offset, zone)
		margin += max(before-after, after-before)
	}
	late := end + offset - s.clock // by how much end lies after the stamp
	if s.possible == 0 {
		return (late+margin)%millisPerDay <= 2*margin
	}
	day, cause := r.resolveDay(s, text)
	late -= day
	isLastDay := s.clock == 0 && late >= 0 && late < 2*millisPerDay
	return cause != "" || isLastDay || max(late, -late) <= margin
}
