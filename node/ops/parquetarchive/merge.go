package parquetarchive

import (
	"cmp"
	"errors"
	"io"
	"slices"
	"strings"

	"dormouse/codec/series"
	"dormouse/node/core/readingfile"
)

type row = readingfile.Row

var errUnsorted = errors.New("its rows are not sorted by time and source")

// input is one side of a merge. Its rows are sorted by time and then by the number of their source.
type input struct {
	read  func(*row) error // returns io.EOF at the end; nil means no rows
	skips func(*row) bool  // selects the rows that count as absent; may be nil
	blame func(error) error
}

// merged counts what a merge has done.
type merged struct {
	rows           int64 // in the result
	added, removed int64
	withheld       int64 // new rows of the server that the gate has not admitted
}

func (m merged) isChanged() bool { return m.added > 0 || m.removed > 0 }

// mergeRules say which rows a merge replaces, and which of the server's rows it takes. The zero value takes all.
type mergeRules struct {
	gate        gate
	corrections marks
	isForeign   bool       // the file belongs to another tenant, and takes only the rows that replace its own
	superseded  marks      // the rows whose replacement has been archived with another time
	onArchived  func(*row) // is called for each row of the server that the archive has after the merge; may be nil
}

// takesAllOf reports whether the rules have no effect on a day of which no file has any rows yet.
func (rules *mergeRules) takesAllOf(d day) bool {
	mayWithhold := d.Start() < rules.gate.takenOver && len(rules.gate.undone) > 0
	return !mayWithhold && !rules.isForeign && rules.onArchived == nil
}

// merge writes the new content of an archived day: the rows of own that are not skipped, and the rows of the server that
// neither own nor the files of related tenants have yet. Equal readings are counted, so a reading that the server has
// twice is archived twice. Memory is needed only for the rows of one source and one millisecond.
func merge(own input, related []input, server input, rules mergeRules, write func(*row) error) (m merged, err error) {
	cursors := []*cursor{{input: own}, {input: server}}
	for _, in := range related {
		cursors = append(cursors, &cursor{input: in})
	}
	for _, c := range cursors {
		if err := c.advance(); err != nil {
			return m, err
		}
	}
	var before, kept, offered, elsewhere []row
	for {
		first, found := earliest(cursors)
		if !found {
			return m, nil
		}
		before, err = cursors[0].take(&first, before[:0], nil)
		if err == nil {
			offered, err = cursors[1].take(&first, offered[:0], server.skips)
		}
		elsewhere = elsewhere[:0]
		for i := 2; i < len(cursors) && err == nil; i++ {
			elsewhere, err = cursors[i].take(&first, elsewhere, cursors[i].skips)
		}
		if err != nil {
			return m, err
		}
		kept = kept[:0]
		for i := range before {
			isSkipped := own.skips != nil && own.skips(&before[i])
			if !isSkipped && !rules.superseded.selects(&before[i]) {
				kept = append(kept, before[i])
			}
		}
		if len(rules.corrections) > 0 {
			kept, offered = rules.exchange(kept, offered)
		}
		after := mergeMoment(kept, elsewhere, offered)
		if first.Time < rules.gate.takenOver && len(after) > len(kept) {
			admitted := mergeMoment(kept, elsewhere, rules.gate.admit(before, kept, elsewhere, offered))
			m.withheld += int64(len(after) - len(admitted))
			after = admitted
		}
		rules.reportArchived(offered, after, elsewhere)
		m.rows += int64(len(after))
		if !slices.Equal(before, after) {
			m.added += int64(len(after) - len(kept))
			m.removed += int64(len(before) - len(kept))
		}
		for i := range after {
			if err := write(&after[i]); err != nil {
				return m, err
			}
		}
	}
}

func (rules *mergeRules) reportArchived(offered, after, elsewhere []row) {
	if rules.onArchived == nil {
		return
	}
	isArchived := map[reading]bool{}
	for _, r := range slices.Concat(after, elsewhere) {
		isArchived[reading{r.Series, r.Value}] = true
	}
	for i, r := range offered {
		if isArchived[reading{r.Series, r.Value}] {
			rules.onArchived(&offered[i])
		}
	}
}

// reading identifies a row among those of one source and time. Names are left out, because they can change.
type reading struct {
	series string
	value  series.Number
}

func isSameReading(a, b row) bool { return a.Series == b.Series && a.Value == b.Value }

// mergeMoment combines the rows of one source and time. Of several values of a series the last one counts, so a new row
// goes before the first kept row that follows it on the server.
func mergeMoment(kept, elsewhere, offered []row) []row {
	switch {
	case len(kept) == 0 && len(elsewhere) == 0:
		return offered
	case len(offered) <= len(kept) && slices.EqualFunc(kept[:len(offered)], offered, isSameReading):
		return kept
	}
	places := map[reading][]int{} // indexes of kept, followed by -1 for each row that is elsewhere
	for i, r := range slices.Concat(kept, elsewhere) {
		if i >= len(kept) {
			i = -1
		}
		places[reading{r.Series, r.Value}] = append(places[reading{r.Series, r.Value}], i)
	}
	inserted := make([][]row, len(kept)) // before each kept row
	var fresh []row
	for _, r := range offered {
		unmatched := places[reading{r.Series, r.Value}]
		if len(unmatched) == 0 {
			fresh = append(fresh, r)
			continue
		}
		places[reading{r.Series, r.Value}] = unmatched[1:]
		if i := unmatched[0]; i >= 0 {
			inserted[i] = fresh
			fresh = nil
		}
	}
	var all []row
	for i, r := range kept {
		all = append(append(all, inserted[i]...), r)
	}
	return append(all, fresh...)
}

// compareMoments orders rows by time and source. A source is a decimal number without leading zeros.
func compareMoments(a, b *row) int {
	if a.Time != b.Time {
		return cmp.Compare(a.Time, b.Time)
	}
	return cmp.Or(cmp.Compare(len(a.Source), len(b.Source)), strings.Compare(a.Source, b.Source))
}

// cursor is an input with its next row.
type cursor struct {
	input
	next     row
	hasNext  bool
	previous row // has only the time and the source
}

func (c *cursor) advance() error {
	if c.read == nil {
		return nil
	}
	c.previous.Time = c.next.Time
	c.previous.Source = c.next.Source
	err := c.read(&c.next)
	c.hasNext = err == nil
	if err == nil && compareMoments(&c.previous, &c.next) > 0 {
		err = errUnsorted
	}
	if err == nil || err == io.EOF {
		return nil
	}
	return c.blame(err)
}

// take appends the rows that have the time and the source of moment to dst, except those that skips selects.
func (c *cursor) take(moment *row, dst []row, skips func(*row) bool) ([]row, error) {
	for c.hasNext && compareMoments(&c.next, moment) == 0 {
		if skips == nil || !skips(&c.next) {
			dst = append(dst, c.next)
		}
		if err := c.advance(); err != nil {
			return nil, err
		}
	}
	return dst, nil
}

// earliest returns the first of the cursors' next rows.
func earliest(cursors []*cursor) (first row, found bool) {
	for _, c := range cursors {
		if c.hasNext && (!found || compareMoments(&c.next, &first) < 0) {
			first = c.next
			found = true
		}
	}
	return first, found
}
