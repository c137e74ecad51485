package changelog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"dormouse/codec/wire"
)

// ErrNoLog says that the tenant has no log in the shard, because it has no reader there.
var ErrNoLog = errors.New("changelog: the tenant has no reader")

// maxScan bounds the bytes of rows that one Read looks at, also of those that it passes over.
const maxScan = 4 << 20

// Query says what Read is to return.
type Query struct {
	After   Cursor
	Kinds   Kinds
	Since   uint64 // as in Place
	Entries int    // at most so many
	Bytes   int    // no entry is added once their bodies have so many
}

// Entry is a change or, if Gap has kinds, a gap.
type Entry struct {
	Cursor Cursor
	Gap    Gap
	Change Change
}

// Page is a part of a log.
type Page struct {
	Entries []Entry
	Next    Cursor // where to go on; it also passes changes of other kinds
	More    bool   // the log goes on behind Next
}

// Read returns the entries behind a cursor.
//
// A cursor always names a row, and a trim spares the row of a reader who has had everything. So if
// that row is missing, the reader has lost changes, or the cursor is from another log, as after
// a restore. The page is then one gap, behind which reading goes on at the floor.
func (l Log) Read(q Query) (Page, error) {
	r := reading{Query: q, page: Page{Next: q.After}}
	found := false
	err := l.scan(q.After.Number, math.MaxUint64, false, func(row *Row) bool {
		found = found || row.Number == q.After.Number
		return found && r.addRow(row)
	})
	if err != nil || found {
		return r.page, errors.Join(err, r.err)
	}
	floor, err := l.After(0)
	if err != nil {
		return Page{}, err
	}
	if floor.Number == 0 {
		return Page{}, ErrNoLog
	}
	gap := Gap{q.Kinds, Trimmed, min(q.After.Number, floor.Number)}
	if floor.Gap.Cause == NotLogged && floor.Gap.Since == 0 || floor.Gap.Cause == Restored { // the log began there
		gap.Cause = floor.Gap.Cause
	}
	return Page{[]Entry{{Cursor: Behind(floor.Number), Gap: gap}}, Behind(floor.Number), true}, nil
}

// reading is a Read in progress.
type reading struct {
	Query
	page          Page
	bytes, passed int // of the entries, and of all rows
	err           error
}

// hasRoom reports that the page can take another entry. If not, it notes that there is more.
func (r *reading) hasRoom() bool {
	r.page.More = len(r.page.Entries) > 0 && (len(r.page.Entries) >= r.Entries || r.bytes >= r.Bytes)
	return !r.page.More
}

// addRow adds what the query wants of a row, and reports whether to go on.
func (r *reading) addRow(row *Row) bool {
	end := Behind(row.Number)
	if end == r.After {
		return true
	}
	if r.passed >= maxScan {
		r.page.More = true
		return false
	}
	r.passed += int(row.size())
	if gap := row.Gap; gap.Kinds&r.Kinds != 0 && (gap.Cause != NotLogged || row.Number > r.Since) {
		if !r.hasRoom() {
			return false
		}
		gap.Kinds &= r.Kinds
		r.page.Entries = append(r.page.Entries, Entry{Cursor: end, Gap: gap})
	}
	if row.Kinds&r.Kinds != 0 && !r.addChanges(row) {
		return false
	}
	r.page.Next = end
	return true
}

// addChanges reports whether it came to the end of the row.
func (r *reading) addChanges(row *Row) bool {
	f := wire.NewFields(row.changes)
	for at := (Cursor{row.Number, 1}); f.Len() > 0; at.Place++ {
		c := readChange(&f)
		if f.CutOff() {
			r.err = fmt.Errorf("changelog: row %d: %w", row.Number, wire.ErrFields)
			return false
		}
		if c.Kind&r.Kinds == 0 || at.Compare(r.After) <= 0 {
			continue
		}
		if !r.hasRoom() {
			return false
		}
		c.Body = bytes.Clone(c.Body)
		r.bytes += len(c.Body) + 8*len(c.Parents)
		r.page.Entries, r.page.Next = append(r.page.Entries, Entry{Cursor: at, Change: c}), at
	}
	return true
}

// Append appends the query as it travels between nodes.
func (q *Query) Append(dst []byte) []byte {
	dst = q.After.Append(dst)
	for _, n := range []uint64{uint64(q.Kinds), q.Since, uint64(q.Entries), uint64(q.Bytes)} {
		dst = binary.AppendUvarint(dst, n)
	}
	return dst
}

// ReadQuery reads what Query.Append wrote.
func ReadQuery(f *wire.Fields) Query {
	return Query{ReadCursor(f), Kinds(f.Uvarint()), f.Uvarint(), int(f.Uvarint()), int(f.Uvarint())}
}

// Append appends the page as it travels between nodes.
func (p *Page) Append(dst []byte) []byte {
	more := byte(0)
	if p.More {
		more = 1
	}
	dst = append(p.Next.Append(dst), more)
	for i := range p.Entries {
		e := &p.Entries[i]
		if dst = e.Gap.append(e.Cursor.Append(dst)); e.Gap.Kinds == 0 {
			dst = e.Change.append(dst)
		}
	}
	return dst
}

// ParsePage reads what Page.Append wrote. The page aliases b.
func ParsePage(b []byte) (Page, error) {
	f := wire.NewFields(b)
	p := Page{Next: ReadCursor(&f), More: f.Byte() == 1}
	for f.Len() > 0 {
		e := Entry{Cursor: ReadCursor(&f), Gap: readGap(&f)}
		if e.Gap.Kinds == 0 {
			e.Change = readChange(&f)
		}
		p.Entries = append(p.Entries, e)
	}
	return p, f.Err()
}
