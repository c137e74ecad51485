package diary

import (
	"cmp"
	"math/bits"
	"slices"
	"time"

	"dormouse/internal/util/timing"
)

const (
	day = 24 * time.Hour

	// Retention is the period that a diary covers at least.
	Retention = 31 * day
)

// Kind says what a Tally counts. The numbers are stored.
type Kind byte

// The kinds of tallies.
const (
	Rejection Kind = iota + 1
	Bootstrap
	FailedBootstrap
	FullHandshake
	Register
	UnansweredRequest
	Suspension
	Resumption
	kindsEnd
)

// Tally counts how often one thing happened to a device on one day in UTC.
type Tally struct {
	Kind  Kind      `json:"kind"`
	Cause string    `json:"cause,omitempty"` // of a Rejection; one of a fixed set of names
	Count uint64    `json:"count"`
	First time.Time `json:"first"`
	Last  time.Time `json:"last"`
}

// Once returns the tally of a single occurrence.
func Once(kind Kind, at time.Time) Tally { return Tally{Kind: kind, Count: 1, First: at, Last: at} }

// Tallies has at most one Tally for each day, kind and cause, ordered by their first occurrences. Repetitions therefore
// take no room, and cannot displace anything.
type Tallies []Tally

// Add counts the occurrences of t, which must all lie in one day.
func (list *Tallies) Add(t Tally) {
	i := slices.IndexFunc(*list, func(old Tally) bool {
		return old.Kind == t.Kind && old.Cause == t.Cause && dayOf(old.First) == dayOf(t.First)
	})
	if i < 0 {
		*list = append(*list, t)
	} else {
		old := &(*list)[i]
		old.Count += t.Count
		old.First = timing.Min(old.First, t.First)
		old.Last = timing.Max(old.Last, t.Last)
	}
	slices.SortStableFunc(*list, func(a, b Tally) int { return a.First.Compare(b.First) })
}

// heardDay has one bit for each hour of a day in which a device was heard.
type heardDay struct {
	day   int64 // since 1970
	hours uint32
}

func dayOf(t time.Time) int64 { return t.Unix() / int64(day/time.Second) }

func (h heardDay) start() time.Time { return time.Unix(h.day*int64(day/time.Second), 0) }

// Device is the diary of one device. The zero value is an empty diary.
type Device struct {
	// Since is the time before which the diary has been trimmed. It is zero if nothing has been removed.
	Since   time.Time
	Tallies Tallies

	heard []heardDay // oldest first
}

// AddHeard records that the device was heard at a time, unless the diary has been trimmed beyond it.
func (d *Device) AddHeard(at time.Time) {
	if at.Before(d.Since) {
		return
	}
	i, found := slices.BinarySearchFunc(d.heard, dayOf(at), func(h heardDay, day int64) int { return cmp.Compare(h.day, day) })
	if !found {
		d.heard = slices.Insert(d.heard, i, heardDay{day: dayOf(at)})
	}
	d.heard[i].hours |= 1 << at.UTC().Hour()
}

// HeardHours returns the start of each hour in which the device was heard, oldest first.
func (d *Device) HeardHours() (starts []time.Time) {
	for _, h := range d.heard {
		for rest := h.hours; rest != 0; rest &= rest - 1 {
			starts = append(starts, h.start().Add(time.Duration(bits.TrailingZeros32(rest))*time.Hour))
		}
	}
	return starts
}

// TrimBefore removes everything that happened before t. A tally that began before t is removed as a whole, because it
// cannot be divided. Since then moves to its end, so that readers know what is missing.
func (d *Device) TrimBefore(t time.Time) {
	d.Since = timing.Max(d.Since, t)
	d.Tallies = slices.DeleteFunc(d.Tallies, func(tally Tally) bool {
		if !tally.First.Before(t) {
			return false
		}
		d.Since = timing.Max(d.Since, tally.Last)
		return true
	})
	for i := range d.heard {
		h := &d.heard[i]
		hoursBefore := (t.Sub(h.start()) + time.Hour - 1) / time.Hour // includes the hour that contains t
		h.hours &^= 1<<min(max(hoursBefore, 0), 24) - 1
	}
	d.heard = slices.DeleteFunc(d.heard, func(h heardDay) bool { return h.hours == 0 })
}

// Expire removes the days that ended more than Retention before now. It also removes days that lie as far in the future,
// which a wrong clock has recorded.
func (d *Device) Expire(now time.Time) {
	oldest := now.Add(-Retention).Truncate(day)
	hasOldTally := len(d.Tallies) > 0 && d.Tallies[0].First.Before(oldest)
	hasOldHours := len(d.heard) > 0 && d.heard[0].start().Before(oldest)
	if hasOldTally || hasOldHours {
		d.TrimBefore(oldest)
	}
	newest := now.Add(Retention)
	d.Tallies = slices.DeleteFunc(d.Tallies, func(t Tally) bool { return t.First.After(newest) })
	d.heard = slices.DeleteFunc(d.heard, func(h heardDay) bool { return h.start().After(newest) })
}
