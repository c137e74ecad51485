package changelog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"dormouse/codec/wire"
)

// ErrNoLog is returned when a tenant has no change log in the shard, because the tenant has no reader
// there.
var ErrNoLog = errors.New("the tenant has no change log, because nothing subscribes to its changes")

// maxScan limits the bytes of rows that one call of Log.Read scans, including rows that it skips.
const maxScan = 4 << 20

// Query selects the change log entries that [Log.Read] returns. The field Kinds selects the kinds of changes,
// and the field After is the cursor after which reading starts.
type Query struct {
	After   Cursor
	Kinds   Kinds
	Since   uint64 // the reader's Place.Since
	Entries int    // the maximum number of entries
	Bytes   int    // no more entries are added once their bodies reach this total size
}

// Entry is one result of reading a change log: either a change, or a gap, which signals that changes may be
// missing. It is a gap if Gap.Kinds is not zero.
type Entry struct {
	Cursor Cursor
	Gap    Gap
	Change Change
}

// Page is the result of one call of Log.Read.
type Page struct {
	Entries []Entry
	Next    Cursor // the cursor for the next read; it also skips changes of other kinds
	More    bool   // the log has more rows after Next
}

// Read returns the change log entries that follow the cursor q.After. It returns ErrNoLog if the tenant has
// no log in the shard.
//
// Normally the row that the cursor refers to still exists, because trimming never deletes the row of a reader
// that is fully caught up. If that row is missing, either the reader has lost changes, or the cursor belongs
// to another log, for example after a restore. The page then holds only a gap entry, which signals the loss,
// and the next read continues after the log's first row.
func (l Log) Read(q Query) (Page, error) {
	if q.After.HasSkipped() {
		return q.skippedPage(), nil
	}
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
	if floor.Gap.Cause == NotLogged && floor.Gap.Since == 0 || floor.Gap.Cause == Restored { // the log was started at this row
		gap.Cause = floor.Gap.Cause
	}
	return Page{[]Entry{{Cursor: Behind(floor.Number), Gap: gap}}, Behind(floor.Number), true}, nil
}

// skippedPage returns the gap with which a reader continues after it has skipped changes.
func (q *Query) skippedPage() Page {
	gap := Gap{Kinds: q.Kinds, Cause: Skipped}
	if q.Since < q.After.Number { // otherwise the reader has added kinds since
		gap.Since = q.Since
	}
	end := Behind(q.After.Number)
	return Page{[]Entry{{Cursor: end, Gap: gap}}, end, true}
}

// reading is the state of a call of Log.Read.
type reading struct {
	Query
	page          Page
	bytes, passed int // the size of the returned entries, and of all scanned rows
	err           error
}

// hasRoom reports whether the page can take another entry. If it cannot, hasRoom sets the page's More
// flag.
func (r *reading) hasRoom() bool {
	r.page.More = len(r.page.Entries) > 0 && (len(r.page.Entries) >= r.Entries || r.bytes >= r.Bytes)
	return !r.page.More
}

// addRow adds the matching entries of one change log row to the result page. An entry is a change, or a gap
// that signals missing changes. It reports whether the scan should continue.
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

// addChanges adds the row's changes that match the query to the page. It returns false if it stopped
// early because the page is full or the row is malformed.
func (r *reading) addChanges(row *Row) bool {
	f := wire.NewFields(row.changes)
	for at := (Cursor{row.Number, 1}); f.Len() > 0; at.Place++ {
		c := readChange(&f)
		if f.CutOff() {
			r.err = fmt.Errorf("cannot decode row %d: %w", row.Number, wire.ErrFields)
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
		r.page.Entries = append(r.page.Entries, Entry{Cursor: at, Change: c})
		r.page.Next = at
	}
	return true
}

// Append appends the encoding of the query for calls between nodes to dst.
func (q *Query) Append(dst []byte) []byte {
	dst = q.After.Append(dst)
	for _, n := range []uint64{uint64(q.Kinds), q.Since, uint64(q.Entries), uint64(q.Bytes)} {
		dst = binary.AppendUvarint(dst, n)
	}
	return dst
}

// ReadQuery decodes a Query that Query.Append encoded. Errors are recorded in f.
func ReadQuery(f *wire.Fields) Query {
	return Query{ReadCursor(f), Kinds(f.Uvarint()), f.Uvarint(), int(f.Uvarint()), int(f.Uvarint())}
}

// Append appends the encoding of the page for calls between nodes to dst.
func (p *Page) Append(dst []byte) []byte {
	more := byte(0)
	if p.More {
		more = 1
	}
	dst = append(p.Next.Append(dst), more)
	for i := range p.Entries {
		e := &p.Entries[i]
		dst = e.Gap.append(e.Cursor.Append(dst))
		if e.Gap.Kinds == 0 {
			dst = e.Change.append(dst)
		}
	}
	return dst
}

// ParsePage decodes a Page that Page.Append encoded. The result aliases b.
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
