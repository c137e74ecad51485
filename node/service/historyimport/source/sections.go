package source

import (
	"cmp"
	"slices"
	"strings"

	"dormouse/codec/series"
	"dormouse/node/core/table"
)

// A repeated header begins a new section. Sections are usually pages or joined files. If the table does not name its devices,
// they can also belong to different meters, whose readings must not be mixed.

// maxSpans bounds the spans that are compared with each other.
const maxSpans = 1 << 18

const remedyForSections = "Import each device's section from a file of its own. If all rows belong to one device, remove the " +
	"titles and headers between them, and any rows that occur twice."

// sections follows the sections of a table whose rows all go to one device.
type sections struct {
	header     int             // the row at which the current section begins
	titles     map[string]bool // the rows above the first header
	otherTitle int             // the first row since the last reading that is neither a reading nor among titles, or 0

	current  map[series.Series]*span
	previous *span // of the previous reading
	spans    []*span
}

// span has the earliest and the latest reading of a series in one section.
type span struct {
	series      series.Series
	header      int
	first, last point
}

type point struct {
	time  int64
	value series.Number
}

func newSections(header int) *sections {
	return &sections{header: header, titles: map[string]bool{}, current: map[series.Series]*span{}}
}

// titleOf returns the beginning of a row's text.
func titleOf(cells []table.Value) string {
	const most = 1024
	var title strings.Builder
	for i := 0; i < len(cells) && title.Len() < most; i++ {
		title.WriteString(cells[i].Text[:min(len(cells[i].Text), most)])
	}
	return title.String()
}

// noteHeading notes a title above the first header, the first header or a repetition of it.
func (s *sections) noteHeading(number int, cells []table.Value) error {
	switch {
	case number < s.header && len(s.titles) < lastHeaderRow:
		s.titles[titleOf(cells)] = true
	case number <= s.header:
	case s.otherTitle != 0:
		return refuse("Row %d begins a section with another title than the first one has, so the sections may belong to different devices. %s",
			s.otherTitle, remedyForSections)
	default:
		s.header = number
		s.previous = nil
		clear(s.current)
	}
	return nil
}

// noteRow notes a row below the first header.
func (s *sections) noteRow(number int, cells []table.Value, isReading bool) {
	switch {
	case isReading:
		s.otherTitle = 0
	case s.otherTitle == 0 && len(s.titles) > 0 && !s.titles[titleOf(cells)]:
		s.otherTitle = number
	}
}

func (s *sections) noteReading(r *Reading) {
	at := point{r.Time, r.Value}
	if s.previous == nil || s.previous.series != r.Series {
		s.previous = s.current[r.Series]
	}
	one := s.previous
	switch {
	case one == nil && len(s.spans) < maxSpans && len(r.Series.Fragment)+len(r.Series.Name)+len(r.Series.Unit) <= 2*maxName:
		one = &span{series: r.Series, header: s.header, first: at, last: at}
		s.current[r.Series] = one
		s.spans = append(s.spans, one)
	case one == nil:
	case at.time < one.first.time:
		one.first = at
	case at.time >= one.last.time:
		one.last = at
	}
}

// checkOverlaps refuses a file in which two sections have a series for the same period. They may share the reading at which
// one ends and the other begins.
func (s *sections) checkOverlaps() error {
	slices.SortStableFunc(s.spans, func(a, b *span) int {
		return cmp.Or(cmp.Compare(a.first.time, b.first.time), cmp.Compare(a.last.time, b.last.time))
	})
	latest := map[series.Series]*span{}
	for _, one := range s.spans {
		earlier := latest[one.series]
		if earlier != nil && one.first.time <= earlier.last.time && one.first != earlier.last {
			return refuse("The sections below the headers in rows %d and %d have readings for the same period, so they may belong to different devices. %s",
				min(earlier.header, one.header), max(earlier.header, one.header), remedyForSections)
		}
		latest[one.series] = one
	}
	return nil
}
