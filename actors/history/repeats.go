package history

import (
	"cmp"
	"encoding/binary"
	"hash/maphash"

	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// Message holds the state for detecting which measurements and events of one device message are
// duplicates of stored data. A message may be recorded in several parts. The zero Message is ready for
// a message with one part.
//
// An item with a device timestamp is a duplicate if an equal item is stored, unless it is Unproven.
// Each stored item matches at most one item of the message, so two equal readings with the same time in
// one message are both kept.
type Message struct {
	// Values is the total number of values in a message with several parts. Duplicates that were stored
	// under the server's time are searched for among twice that many of the newest stored values.
	Values int
	// Mixed is true if the device's readings are sometimes stored under their own timestamp, and
	// sometimes under the server's time with their own timestamp attached. A reading in one form can
	// then duplicate a reading in the other.
	Mixed bool

	begun    bool
	newest   int64 // Mark.Device before the message
	measured int   // number of measurement values in the message so far

	stored map[uint64]candidate // the stored items read so far, by content hash
	known  map[moment]bool      // timestamps whose items have been added to stored

	rowsSearched   int  // number of newest rows that have been added to stored
	searchedRows   bool // the search of the newest rows is complete
	searchedEvents bool
	soughtTimes    int // see maxSought
}

// moment identifies one millisecond in either the measurements or the reports (events and cleared
// alarms) of a device.
type moment struct {
	class wire.Class
	ms    int64
}

// position is the compact form of a stored item's key: the time in the upper 48 bits and the sequence
// number in the lower 16 bits.
type position uint64

func positionOf(ms int64, n uint16) position { return position(ms)<<16 | position(n) }

func (p position) key(place *Place) series.Key {
	return series.Key{Device: place.Device, Time: int64(p >> 16), N: uint16(p)}
}

// candidate counts identical stored measurements or events that an incoming message may still duplicate.
type candidate struct {
	at    position // position of one of the items
	count int
}

// seed makes the content hashes unpredictable outside this process, so that a 64-bit hash is enough to
// identify an item.
var seed = maphash.MakeSeed()

// begin prepares duplicate detection for a message by saving the newest device timestamp stored so far. Call it before
// recording each part of the message; only the first call has an effect.
func (m *Message) begin(mark *Mark) {
	if !m.begun {
		m.begun = true
		m.newest = mark.Device
	}
}

// needsLoading reports whether the stored records of the given class and Unix millisecond have yet to be loaded for
// duplicate detection. It returns true only once for each pair, so the caller must then load them.
func (m *Message) needsLoading(class wire.Class, ms int64) bool {
	if m.known[moment{class, ms}] {
		return false
	}
	if m.known == nil {
		m.known = map[moment]bool{}
	}
	m.known[moment{class, ms}] = true
	return true
}

func (m *Message) addStored(content uint64, at position) {
	if m.stored == nil {
		m.stored = map[uint64]candidate{}
	}
	c := m.stored[content]
	c.count++
	if c.count == 1 {
		c.at = at
	}
	m.stored[content] = c
}

// match looks for a stored measurement or event with the given content hash, and returns its position and whether it
// found one. Each stored item can be matched only once per message.
func (m *Message) match(content uint64) (at position, repeated bool) {
	c := m.stored[content]
	if c.count == 0 {
		return 0, false
	}
	c.count--
	if c.count == 0 {
		delete(m.stored, content)
	} else {
		m.stored[content] = c
	}
	return c.at, true
}

// rowContent returns a hash of a measurement's content and device timestamp, for detecting duplicates. The hash is the
// same whether the measurement is stored under the device's time or the server's.
func (r *Recorder) rowContent(p *series.Point) uint64 {
	ms := cmp.Or(p.Device, p.Time)
	row := p.Row
	row.Device = 0
	r.scratch = row.Append(binary.AppendVarint(append(r.scratch[:0], byte(wire.ClassMeasurement)), ms))
	return maphash.Bytes(seed, r.scratch)
}

// eventContent returns a hash of an event's content, for detecting duplicates.
func (r *Recorder) eventContent(ms int64, e *series.Event) uint64 {
	// The hash always covers the type and text. It also covers Cause if that is set, and otherwise the time and the
	// additional fields.
	r.scratch = wire.AppendText(wire.AppendText(append(r.scratch[:0], byte(wire.ClassReport)), e.Type), e.Text)
	if e.Cause == 0 {
		r.scratch = append(binary.AppendVarint(r.scratch, ms), e.Other...)
	}
	return maphash.Bytes(seed, r.scratch) ^ e.Cause
}

// These constants size the search for duplicate measurements. A measurement that is stored under the server's
// time cannot be looked up by its device timestamp, so the device's newest measurements are scanned instead.
// The constant glance is the size of a first, quick scan, and window is the minimum size of the full scan.
const window, glance = 1000, 32

// maxSought is the maximum number of device timestamps that are looked up per message to find duplicates. It bounds the
// extra reads for measurements that are stored under the server's time.
const maxSought = 256

// matchByDeviceTime searches for a stored measurement with the same content and device timestamp as e. It returns the
// match's position and whether it found one. Unlike a lookup by key, this also works for measurements stored under the
// server's time.
func (r *Recorder) matchByDeviceTime(m *Message, e *entry) (at position, repeated bool, err error) {
	// Start with a narrow search and widen it step by step.
	for {
		at, repeated = m.match(e.content)
		switch {
		case repeated || cmp.Or(e.Device, e.Time) > m.newest:
			return at, repeated, nil
		case m.Mixed && e.Device > 0 && e.Device <= r.mark.Last && m.soughtTimes < maxSought && m.needsLoading(wire.ClassMeasurement, e.Device):
			err = r.loadRowCandidates(m, e.Device)
		case m.searchedRows:
			return 0, false, nil
		case e.Device == 0:
			err = r.searchRows(m, r.mark.Last)
		default:
			err = r.searchRows(m, e.Time)
		}
		if err != nil {
			return 0, false, err
		}
	}
}

// loadRowCandidates loads the measurements stored under the device timestamp ms into m, so that duplicates in the
// message can be detected.
func (r *Recorder) loadRowCandidates(m *Message, ms int64) error {
	m.soughtTimes++
	for point, err := range r.view().Points(ms, ms+1, false, nil) {
		if err != nil {
			return err
		}
		if point.Device == 0 {
			m.addStored(r.rowContent(point), positionOf(point.Time, point.N))
		}
	}
	return nil
}

// noteDeviceTime updates the newest device timestamp in the device's history summary ([Mark]). This speeds up
// duplicate detection, because a future measurement with an even newer timestamp cannot be a duplicate.
func (r *Recorder) noteDeviceTime(m *Message, e *entry) {
	r.mark.Device = max(r.mark.Device, e.Device)
	if m.Mixed && e.stamped {
		r.mark.Device = max(r.mark.Device, e.Time)
	}
}

// searchRows loads more of the device's newest measurements before the time now into m, so that duplicates in
// the message can be detected.
func (r *Recorder) searchRows(m *Message, now int64) error {
	rows := 0
	values := 0
	glancing := m.rowsSearched == 0 && m.Values == 0
	for point, err := range r.view().Points(now-1<<30, now+1, true, nil) {
		if err != nil {
			return err
		}
		rows++
		if rows > m.rowsSearched && point.Device != 0 {
			m.addStored(r.rowContent(point), positionOf(point.Time, point.N))
		}
		if glancing && rows == glance {
			m.rowsSearched = rows
			return nil
		}
		values += max(1, len(point.Values))
		if rows >= window && values >= 2*max(m.Values, m.measured) {
			break
		}
	}
	m.searchedRows = true
	return nil
}

// searchEvents loads the device's newest events before the time now into m, so that duplicates in the message
// can be detected. The events are hashed without their time.
func (r *Recorder) searchEvents(m *Message, now int64) error {
	m.searchedEvents = true
	left := max(2*m.Values, window)
	for report, err := range r.view().Reports(now-1<<30, now+1, true) {
		if err != nil {
			return err
		}
		if e := report.Event; e != nil && len(e.Other) > 0 {
			m.addStored(r.eventContent(-1, e), positionOf(report.Key.Time, report.Key.N))
		}
		left--
		if left <= 0 {
			break
		}
	}
	return nil
}
