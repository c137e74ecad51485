package history

import (
	"errors"
	"math"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/internal/changelog"
)

// ErrTime is returned for a time that no key has: before 1970, or behind the year 4199.
var ErrTime = errors.New("history: a time before 1970 or after 4199")

// ErrMany is returned where a device has 65 536 measurements, or reports, of one millisecond.
var ErrMany = errors.New("history: too many of one time")

// Measurement is what a device measured at one time.
type Measurement struct {
	Shape series.Shape // Other: members that are the same each time
	Time  time.Time
	// Stamped: the time is the device's own, so that the same again is a repetition.
	Stamped bool
	// Device is what the device's clock said where Time is the server's, the zero time for
	// nothing. The same again is a repetition, too.
	Device time.Time
	// Unproven: the same time and values again may be another reading, so it is no repetition.
	Unproven bool
	Values   []series.Number // one for each series of the shape
	Other    []byte          // members of this one alone, as a JSON object; nil for none
	// Origin is not used: no measurement repeats another of the same message.
	Origin lwm2m.Path
}

// Recorder writes what one device reports. One goroutine owns it.
type Recorder struct {
	place  Place
	mark   Mark
	packer *Packer // of the shard: it says which buckets are closed

	shapes    []series.Shape // nil: not read
	reports   taken
	alarms    map[string]*series.Alarm // that are not cleared; nil: not read
	escalated []*series.Alarm          // see TakeEscalations
	opened    []series.Alarm           // see TakeOpened

	cachedAlarm func(key []byte) ([]byte, bool) // that of the Keeper, until all alarms are read
	recounted   []*series.Alarm                 // those that came from it, as they are now

	log     *changelog.Subject // nil: nothing is logged
	pending pending
	scratch []byte
}

// Mark is to be stored in the batch of what was recorded.
func (r *Recorder) Mark() Mark { return r.mark }

// taken remembers which n of a time were given to what may not be committed yet: the last
// half of those that it has room for.
type taken struct{ young, old map[int64]int }

const maxTaken = 1 << 16

// next is the first n from least on that is free.
func (t *taken) next(ms int64, least int) (int, error) {
	n := max(least, t.young[ms], t.old[ms])
	if n > math.MaxUint16 {
		return 0, ErrMany
	}
	if t.young == nil || len(t.young) >= maxTaken {
		t.young, t.old = map[int64]int{}, t.young
	}
	t.young[ms] = n + 1
	return n, nil
}
