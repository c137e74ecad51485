package searchindex

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"

	"dormouse/codec/ids"
	"dormouse/node/service/geo"
)

const (
	// savedRowLen is the size of a saved row in bytes: id(8) created(4) own(4) shared(4) position(8)
	// flags(1).
	savedRowLen = 29
	// The bits in the flags of a saved row.
	savedCut, savedHasAttributes, savedIsReplaced, savedHasLine = 1, 2, 4, 8
	// maxUnwritten is the size in bytes up to which a saved table is kept in memory instead of in a
	// file.
	maxUnwritten = 32 << 10
)

// savedTable is the serialized form of a device table that was unloaded from memory. It contains the table's
// rows without the device statuses, followed by the table's texts. Its file is unlinked, so the file
// disappears with the process and is never read by another version of the program.
type savedTable struct {
	data              io.ReaderAt
	rows, size, waste int
	checksum          uint32
}

// save serializes a table to an unlinked temporary file in dir. A table of at most maxUnwritten bytes
// is serialized to memory instead.
func save(t *Table, dir string) (*savedTable, error) {
	b := make([]byte, 0, len(t.rows)*savedRowLen+len(t.cards))
	order := binary.LittleEndian
	for i := range t.rows {
		r := &t.rows[i]
		b = order.AppendUint64(b, uint64(r.id))
		for _, field := range [...]uint32{r.created, r.own, r.shared, uint32(r.position.Lat), uint32(r.position.Lng)} {
			b = order.AppendUint32(b, field)
		}
		b = append(b, 0)
		if r.cut {
			b[len(b)-1] = savedCut
		}
		if r.hasAttributes {
			b[len(b)-1] |= savedHasAttributes
		}
		if r.isReplaced {
			b[len(b)-1] |= savedIsReplaced
		}
		if r.hasLine {
			b[len(b)-1] |= savedHasLine
		}
	}
	b = append(b, t.cards...)
	s := &savedTable{rows: len(t.rows), size: len(b), waste: t.waste, checksum: crc32.ChecksumIEEE(b)}
	if len(b) <= maxUnwritten {
		s.data = bytes.NewReader(b)
		return s, nil
	}
	f, err := os.CreateTemp(dir, "search-table-")
	if err != nil {
		return nil, fmt.Errorf("cannot save the device search index: %w", err)
	}
	err = os.Remove(f.Name())
	if err == nil {
		_, err = f.Write(b)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot save the device search index: %w", errors.Join(err, f.Close()))
	}
	s.data = f
	return s, nil
}

// load decodes the saved device table. It returns nil if the file is unreadable or damaged, in which case the
// caller builds the table from the store.
func (s *savedTable) load() *Table {
	b := make([]byte, s.size)
	order := binary.LittleEndian
	if n, _ := s.data.ReadAt(b, 0); n < len(b) || crc32.ChecksumIEEE(b) != s.checksum {
		return nil
	}
	t := &Table{rows: make([]row, s.rows), cards: string(b[s.rows*savedRowLen:]), waste: s.waste}
	for i := range t.rows {
		t.rows[i] = row{
			id: ids.Endpoint(order.Uint64(b)), created: order.Uint32(b[8:]), own: order.Uint32(b[12:]), shared: order.Uint32(b[16:]),
			position: geo.Point{Lat: int32(order.Uint32(b[20:])), Lng: int32(order.Uint32(b[24:]))},
			cut:      b[28]&savedCut != 0, hasAttributes: b[28]&savedHasAttributes != 0, isReplaced: b[28]&savedIsReplaced != 0,
			hasLine: b[28]&savedHasLine != 0,
		}
		b = b[savedRowLen:]
	}
	return t
}

// dropSaved frees the saved copy of the shard's device table, if there is one.
func (s *slot) dropSaved() {
	if s.saved == nil {
		return
	}
	if f, ok := s.saved.data.(io.Closer); ok {
		_ = f.Close() // the file's content is not needed any more
	}
	s.saved = nil
}

// Saved returns the number of unloaded tables that are saved, and their total size in bytes.
func (r *Roster) Saved() (tables, bytes int) {
	for i := range r.slots {
		s := &r.slots[i]
		s.work <- struct{}{}
		if s.saved != nil {
			tables++
			bytes += s.saved.size
		}
		s.leave()
	}
	return tables, bytes
}
