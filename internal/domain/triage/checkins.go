package triage

import (
	"math"
	"math/bits"
	"time"

	"dormouse/internal/domain/checkin"
)

// CheckIns counts, per clock hour, the devices that checked in, missed a check-in, or are expected to
// check in. The arrays are indexed by checkin.HourBit.
type CheckIns struct {
	Came   [16]int64 `json:"came"`
	Missed [16]int64 `json:"missed"`
	ToCome [16]int64 `json:"toCome"`
}

// Add adds the past, missed and expected check-ins of one device to the counts.
func (c *CheckIns) Add(o checkin.Outlook) {
	countHours(&c.Came, o.Came)
	countHours(&c.Missed, o.Missed)
	countHours(&c.ToCome, o.ToCome)
}

func countHours(counts *[16]int64, set checkin.HourSet) {
	for ; set != 0; set &= set - 1 {
		counts[bits.TrailingZeros16(uint16(set))]++
	}
}

// Merge adds the check-in counts of another node to c.
func (c *CheckIns) Merge(other *CheckIns) {
	for i := range c.Came {
		c.Came[i] += other.Came[i]
		c.Missed[i] += other.Missed[i]
		c.ToCome[i] += other.ToCome[i]
	}
}

// Hour holds the number of devices that checked in during one clock hour, and the number that were or
// are expected to. The counts of the current hour cover only the time up to now.
type Hour struct {
	From     time.Time `json:"from"`
	Came     int64     `json:"came"`
	Expected int64     `json:"expected"`
}

// Hours returns the counts for the last checkin.OutlookHours clock hours, including the current hour,
// followed by the same number of future hours.
func (c *CheckIns) Hours(now time.Time) []Hour {
	hours := make([]Hour, 2*checkin.OutlookHours)
	for i := range hours {
		from := now.UTC().Truncate(time.Hour).Add(time.Duration(i+1-checkin.OutlookHours) * time.Hour)
		bit := checkin.HourBit(from)
		hours[i] = (Hour{From: from, Expected: c.ToCome[bit]})
		if i < checkin.OutlookHours {
			hours[i] = Hour{from, c.Came[bit], c.Came[bit] + c.Missed[bit]}
		}
	}
	return hours
}

// Waits is a histogram of waiting times. The upper bound of bucket i is i² × waitUnit, so short waits have
// a finer resolution. The last bucket holds the waits longer than about 11 days, and the waits of unknown
// length.
type Waits [256]int64

const waitUnit = 15 * time.Second

// Add adds n waiting times to the histogram, each of length until - now. If the argument until is zero, their
// length is unknown.
func (w *Waits) Add(now, until time.Time, n int64) {
	bucket := len(w) - 1
	if !until.IsZero() {
		units := float64(max(until.Unix()-now.Unix(), 0)) / waitUnit.Seconds()
		bucket = min(bucket, int(math.Ceil(math.Sqrt(units))))
	}
	w[bucket] += n
}

// Merge adds the histogram of another node to w.
func (w *Waits) Merge(other *Waits) {
	for i, n := range other {
		w[i] += n
	}
}

// HalfBy returns the time, rounded up to a minute, by which half of the waits will have ended. It
// returns the zero time if there are no waits or the median is unknown.
func (w *Waits) HalfBy(now time.Time) time.Time {
	var total, over int64
	for _, n := range w {
		total += n
	}
	for i, n := range w[:len(w)-1] {
		over += n
		if total > 0 && 2*over >= total {
			return now.Add(time.Duration(i*i)*waitUnit + time.Minute - 1).Truncate(time.Minute).UTC()
		}
	}
	return time.Time{}
}
