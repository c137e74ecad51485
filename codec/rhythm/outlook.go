package rhythm

import (
	"math/bits"
	"time"
)

// OutlookHours is how far an Outlook reaches in each direction.
const OutlookHours = 12

// expectedAfterLoss is how long the check-ins of a lost device still count as missed.
const expectedAfterLoss = 24 * time.Hour

// HourSet is a set of clock hours that lie less than 16 hours apart. An hour always has
// the same bit, so sets that were made at slightly different times can be added up.
type HourSet uint16

// HourBit is the bit of a HourSet for the hour in which t lies.
func HourBit(t time.Time) int { return int(t.Unix() / 3600 & 15) }

// Outlook is the hours around a moment in which a device checks in.
type Outlook struct {
	Came   HourSet // it was heard, in the last OutlookHours including the present one
	Missed HourSet // its rhythm promised a check-in, and it was not heard
	ToCome HourSet // it is expected, in the OutlookHours after the present one
}

// Outlook places the check-ins of a device around now. v is the result of At for that time.
func (f *Facts) Outlook(v *View, now time.Time) (o Outlook) {
	if f.Last.IsZero() {
		return o
	}
	beats := f.Beats
	beats.hours |= 1 // before format level 2 the last message is all that is known
	heard := beats.hoursAt(f.Last, now)
	present := now.Unix() / 3600
	o.Came = pastHours(heard, present)
	if v.Regular {
		o.Missed = pastHours(skipped(heard, v.Usual), present)
	}
	next, usual := v.Next, v.Usual
	if v.State == Lost {
		next = f.Last.Add(usual)
	}
	switch {
	case v.State == Late, v.State == Lost && now.Sub(v.LostAt) < expectedAfterLoss:
		o.Missed |= repeated(next, usual, (present-OutlookHours+1)*3600, now.Unix()) &^ o.Came
	case v.State == Awake, v.State == Asleep, v.State == AlwaysOn:
		if !v.Regular && heard&0b1110 == 0b1110 { // no rhythm, but it talks every hour
			next, usual = now, time.Hour
		}
		o.ToCome = repeated(next, usual, (present+1)*3600, (present+1+OutlookHours)*3600)
	}
	return o
}

// pastHours converts a set in which bit i is the i-th hour before the present one.
func pastHours(ago uint32, present int64) HourSet {
	recent := uint16(ago & (1<<OutlookHours - 1))
	return HourSet(bits.RotateLeft16(bits.Reverse16(recent), int(present&15)+1))
}

// skipped finds the hours between two check-ins in which a further one was due. Bit i is
// the i-th hour before the present one. Hours are coarse, so a pause of one hour more than
// usual does not count, unless the device comes more often than each hour.
func skipped(heard uint32, usual time.Duration) (missed uint32) {
	step, slack := int((usual+time.Hour-1)/time.Hour), 1
	if usual+tolerance(usual) < time.Hour {
		slack = 0
	}
	for heard&(heard-1) != 0 {
		newer := bits.TrailingZeros32(heard)
		heard &= heard - 1
		for due := bits.TrailingZeros32(heard) - step; due > newer+slack; due -= step {
			missed |= 1 << due
		}
	}
	return missed
}

// repeated is the hours of first, first+every and so on, as far as these times lie in the
// Unix seconds from ≤ t < to.
func repeated(first time.Time, every time.Duration, from, to int64) (set HourSet) {
	if first.IsZero() || every < time.Second {
		return 0
	}
	step := int64(every / time.Second)
	for at := first.Unix(); ; from = (at/3600 + 1) * 3600 {
		if at < from {
			at += (from - at + step - 1) / step * step
		}
		if at >= to {
			return set
		}
		set |= 1 << (at / 3600 & 15)
	}
}
