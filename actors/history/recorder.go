package history

import (
	"errors"
	"math"
	"sync"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/series"
)

// ErrTime is returned for a time that cannot be stored because it is before 1970 or after the year
// 4199.
var ErrTime = errors.New("a time before 1970 or after 4199 cannot be stored")

// ErrMany is returned if a device already has 65,536 measurements, or 65,536 events and alarms, with
// the same millisecond timestamp.
var ErrMany = errors.New("the device has too many records with the same timestamp")

// Measurement is a set of values that a device measured at one time.
type Measurement struct {
	Shape series.Shape // Shape.Other holds the fields that are the same in each measurement
	Time  time.Time
	// Stamped is true if Time is the device's own timestamp, so that an equal measurement is a
	// duplicate.
	Stamped bool
	// Device is the device's own timestamp if Time is the server's time, and zero otherwise. An equal
	// measurement with the same Device time is also a duplicate.
	Device time.Time
	// Unproven is true if a measurement with the same time and values could be a separate reading, so
	// it is never treated as a duplicate.
	Unproven bool
	Values   []series.Number // one for each series of the shape
	Other    []byte          // additional fields of only this measurement, as a JSON object, or nil
}

// Recorder writes one device's measurements, events and alarms to batches. It is not safe for
// concurrent use.
type Recorder struct {
	place  Place
	mark   Mark
	packer *Packer // the shard's packer, which knows which time buckets are closed
	guard  cutoffGuard
	keeper *Keeper

	onRemove func(*series.Point, *series.Shape) // set during listRemoved

	shapes    []series.Shape // nil until loaded
	lists     *shapeLists    // of the shard; may be nil
	reports   assignedSequences
	alarms    map[string]*series.Alarm // uncleared alarms by type; nil until loaded
	escalated []*series.Alarm          // see TakeEscalations
	opened    []series.Alarm           // see TakeOpened

	cachedAlarm func(key []byte) ([]byte, bool) // Keeper.CachedAlarm; nil once alarms is loaded
	recounted   []*series.Alarm                 // current state of the alarms taken from cachedAlarm

	log         *changelog.Subject // if nil, changes are not logged
	pending     pending
	firstWrites [48]byte // the memory with which the log of pending begins; it holds one measurement
	scratch     []byte
}

// spareRecorders holds recorders for reuse, because one is needed for each message of a sleeping device.
var spareRecorders = sync.Pool{New: func() any { return new(Recorder) }}

// Recycle lets another device use the recorder's memory. Nobody may use the recorder afterwards.
func (r *Recorder) Recycle() {
	*r = Recorder{}
	spareRecorders.Put(r)
}

// Mark returns the current summary of the device's history, which the next Recorder needs to continue. The
// caller must store it in the same batch as the recorded data.
func (r *Recorder) Mark() Mark { return r.mark }

// assignedSequences remembers the sequence numbers handed out for each millisecond, so that uncommitted records never
// share a key. To bound its memory, it forgets old timestamps, but always keeps the latest maxTaken.
type assignedSequences struct{ young, old map[int64]int }

const maxTaken = 1 << 16

// next reserves and returns the next sequence number for millisecond ms, no lower than the given minimum. It returns
// ErrMany if no number is left.
func (t *assignedSequences) next(ms int64, least int) (int, error) {
	n := max(least, t.young[ms], t.old[ms])
	if n > math.MaxUint16 {
		return 0, ErrMany
	}
	t.reserve(ms, n)
	return n, nil
}

// reserve makes sure that next returns only numbers above n for millisecond ms. Reserving a number again uses up no
// further number.
func (t *assignedSequences) reserve(ms int64, n int) {
	free := max(n+1, t.young[ms], t.old[ms])
	if t.young == nil || len(t.young) >= maxTaken {
		t.young, t.old = map[int64]int{}, t.young
	}
	t.young[ms] = free
}
