package telemetry

import (
	"cmp"
	"context"
	"encoding/binary"
	"math"
	"slices"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

const (
	// measurementsPerStep is the number of measurements after which an export gives way to devices.
	measurementsPerStep = 1024
	// The runs whose rows are in the file share mergeBytes for their buffers, within the limits for one buffer.
	mergeBytes           = 8 << 20
	minBuffer, maxBuffer = 4 << 10, 64 << 10
	// rowHeader is the most bytes that the time and the length of a row take.
	rowHeader = 2 * binary.MaxVarintLen64
	// usualText is the number of bytes that are read from the file for a text of unknown length.
	usualText = 256
)

// spooledRun is a run in a spool, and the position of the merge in it.
type spooledRun struct {
	rows       []byte  // the next unread bytes
	rowsInFile section // those that follow them
	buffer     []byte

	texts       string // empty if they are in the file
	textsInFile section

	time   int64 // of the next row, whose header has been read
	length int   // of the rest of that row

	shape   *series.Shape // of the latest row
	shapeAt uint64        // its offset among the texts
}

// merger visits the rows of all runs in list order.
type merger struct {
	*spool
	bufferSize int
	shapes     history.SharedShapes
	current    api.StoredMeasurement
	stored     []byte // reusable memory for a text
}

// runHead is a run that has rows left. The runs cover ascending ranges of devices, so the least head has the next row.
type runHead struct {
	time  int64 // negated for the reverse order
	index int   // of the run in the list order of the devices
}

func (h runHead) isBefore(o runHead) bool {
	return h.time < o.time || h.time == o.time && h.index < o.index
}

// merge visits the rows of all runs in list order. It can be called once.
func (s *spool) merge(ctx context.Context, revert bool, visit func(*api.StoredMeasurement) error) error {
	runs := slices.Concat(s.runs...)
	sign := int64(1)
	if revert {
		sign = -1
		slices.Reverse(runs)
	}
	m := merger{spool: s, bufferSize: min(max(mergeBytes/max(len(runs), 1), minBuffer), maxBuffer)}
	heads := make([]runHead, len(runs))
	for i, r := range runs {
		err := m.readHeader(r)
		if err != nil {
			return err
		}
		heads[i] = runHead{sign * r.time, i}
	}
	slices.SortStableFunc(heads, func(a, b runHead) int { return cmp.Compare(a.time, b.time) }) // which makes them a heap
	for count := 1; len(heads) > 0; count++ {
		r := runs[heads[0].index]
		err := m.readRow(r)
		if err == nil {
			err = visit(&m.current)
		}
		if err == nil && count%measurementsPerStep == 0 {
			err = owner.Pause(ctx)
		}
		if err != nil {
			return err
		}
		if len(r.rows) == 0 && r.rowsInFile.from == r.rowsInFile.to {
			heads[0] = heads[len(heads)-1]
			heads = heads[:len(heads)-1]
			sinkFirst(heads)
			continue
		}
		err = m.readHeader(r)
		if err != nil {
			return err
		}
		if heads[0].time != sign*r.time {
			heads[0].time = sign * r.time
			sinkFirst(heads)
		}
	}
	return nil
}

// sinkFirst restores the order of a binary heap whose first element has changed. The indirect calls of container/heap would
// cost more than decoding a row.
func sinkFirst(heads []runHead) {
	for at := 0; 2*at+1 < len(heads); {
		child := 2*at + 1
		if child+1 < len(heads) && heads[child+1].isBefore(heads[child]) {
			child++
		}
		if heads[at].isBefore(heads[child]) {
			return
		}
		heads[at], heads[child] = heads[child], heads[at]
		at = child
	}
}

// refill reads from the file, so that r.rows has at least n bytes unless the run ends before.
func (m *merger) refill(r *spooledRun, n int) error {
	left := int(r.rowsInFile.to - r.rowsInFile.from)
	if left == 0 {
		return nil
	}
	if r.buffer == nil {
		r.buffer = make([]byte, m.bufferSize)
	}
	buffer := r.buffer
	if n > len(buffer) {
		buffer = make([]byte, min(n, len(r.rows)+left))
	}
	kept := copy(buffer, r.rows)
	r.rows = buffer[:min(len(buffer), kept+left)]
	offset := r.rowsInFile.from
	r.rowsInFile.from += int64(len(r.rows) - kept)
	return m.read(r.rows[kept:], offset)
}

// readHeader reads the time and the length of a run's next row.
func (m *merger) readHeader(r *spooledRun) error {
	if len(r.rows) < rowHeader {
		err := m.refill(r, rowHeader)
		if err != nil {
			return err
		}
	}
	delta, n := binary.Varint(r.rows)
	length, k := binary.Uvarint(r.rows[max(n, 0):])
	if n <= 0 || k <= 0 || length > math.MaxInt32 {
		return series.ErrRecord
	}
	r.time += delta
	r.length = int(length)
	r.rows = r.rows[n+k:]
	return nil
}

// readRow decodes the row whose header has been read into m.current.
func (m *merger) readRow(r *spooledRun) error {
	if len(r.rows) < r.length {
		err := m.refill(r, r.length)
		if err != nil || len(r.rows) < r.length {
			return cmp.Or(err, series.ErrRecord)
		}
	}
	row := r.rows[:r.length]
	r.rows = r.rows[r.length:]
	var fields [3]uint64 // the offsets of the source and the shape, and the sequence number
	for i := range fields {
		value, n := binary.Uvarint(row)
		if n <= 0 {
			return series.ErrRecord
		}
		fields[i] = value
		row = row[n:]
	}
	err := m.readSource(r, fields[0])
	if err == nil && (r.shape == nil || r.shapeAt != fields[1]) {
		err = m.readShape(r, fields[1])
	}
	if err != nil {
		return err
	}
	m.current.Time = r.time
	m.current.N = uint16(fields[2])
	m.current.Shape = r.shape
	return series.ParseRow(row, &m.current.Row)
}

func (m *merger) readSource(r *spooledRun, offset uint64) error {
	text, err := m.textAt(r, offset)
	if err != nil || len(text) < 8 {
		return cmp.Or(err, series.ErrRecord)
	}
	digits, names, _ := cutText(text[8:]) // after a failure, the next call fails too
	endpoint, name, ok := cutText(names)
	if !ok {
		return series.ErrRecord
	}
	m.current.Device = ids.Object(binary.BigEndian.Uint64([]byte(text[:8])))
	m.current.SourceText = digits
	m.current.Endpoint = endpoint
	m.current.SourceName = name
	if name == "" {
		m.current.SourceName = endpoint
	}
	return nil
}

func (m *merger) readShape(r *spooledRun, offset uint64) error {
	text, err := m.textAt(r, offset)
	if err != nil {
		return err
	}
	m.stored = append(m.stored[:0], text...)
	r.shapeAt = offset
	r.shape, err = m.shapes.Parse(m.stored)
	return err
}

// textAt returns the text at an offset of a run's texts.
func (m *merger) textAt(r *spooledRun, offset uint64) (string, error) {
	if offset < uint64(len(r.texts)) {
		text, _, ok := cutText(r.texts[offset:])
		if ok {
			return text, nil
		}
	}
	size := uint64(r.textsInFile.to - r.textsInFile.from)
	for n := uint64(usualText); offset < size && n < 2*size+usualText; n *= 2 {
		m.stored = slices.Grow(m.stored[:0], int(n))[:min(n, size-offset)]
		err := m.read(m.stored, r.textsInFile.from+int64(offset))
		if err != nil {
			return "", err
		}
		text, _, ok := cutText(string(m.stored))
		if ok {
			return text, nil
		}
	}
	return "", series.ErrRecord
}

// cutText splits off the text that wire.AppendText has written at the beginning of encoded.
func cutText(encoded string) (text, rest string, ok bool) {
	length := 0
	for i := range min(len(encoded), 4) {
		length |= int(encoded[i]&0x7f) << (7 * i)
		if encoded[i] < 0x80 {
			rest = encoded[i+1:]
			if length > len(rest) {
				break
			}
			return rest[:length], rest[length:], true
		}
	}
	return "", "", false
}
