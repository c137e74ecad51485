package checkin

import (
	"math/bits"
	"time"
)

// OutlookHours is the number of hours that an Outlook covers in the past, and also in the future.
const OutlookHours = 12

// expectedAfterLoss is how long the server keeps counting missed check-ins for a device after it has declared
// the device lost.
const expectedAfterLoss = 24 * time.Hour

// HourSet is a bit set of clock hours that are less than 16 hours apart. A given hour always maps to
// the same bit (see HourBit), so sets computed at slightly different times can be combined.
type HourSet uint16

// HourBit returns the index of the HourSet bit for the clock hour that contains t.
func HourBit(t time.Time) int { return int(t.Unix() / 3600 & 15) }

// Outlook describes in which recent hours a device checked in or failed to, and in which coming hours
// it is expected.
type Outlook struct {
	Came   HourSet // hours with a message, among the last OutlookHours including the current hour
	Missed HourSet // past hours in which a check-in was expected but no message arrived
	ToCome HourSet // hours with an expected check-in, among the OutlookHours after the current hour
}

// Outlook returns the device's past, missed and expected check-ins in the hours around the time now. The view
// v must have been computed by the function [At] for the same time.
func (f *Facts) Outlook(v *View, now time.Time) (o Outlook) {
	if f.Last.IsZero() {
		return o
	}
	beats := f.Beats
	beats.hours |= 1 // a record of the first release has only the time of the last message
	heard := beats.hoursAt(f.Last, now)
	present := now.Unix() / 3600
	o.Came = pastHours(heard, present)
	if v.Regular {
		o.Missed = pastHours(missedHours(heard, v.Usual), present)
	}
	next := v.Next
	usual := v.Usual
	if v.State == Lost {
		next = f.Last.Add(usual)
	}
	switch {
	case v.State == Late, v.State == Lost && now.Sub(v.LostAt) < expectedAfterLoss:
		o.Missed |= repeated(next, usual, (present-OutlookHours+1)*3600, now.Unix()) &^ o.Came
	case v.State == Awake, v.State == Asleep, v.State == AlwaysOn, v.State == NotResponding:
		if !v.Regular && heard&0b1110 == 0b1110 { // no regular interval, but the device sends every hour
			next = now
			usual = time.Hour
		}
		o.ToCome = repeated(next, usual, (present+1)*3600, (present+1+OutlookHours)*3600)
	}
	return o
}

// pastHours converts a bit set of relative hours to an [HourSet] of clock hours. In the argument ago, bit i
// stands for i hours before the current hour. The argument present is the current hour, counted from 1970.
func pastHours(ago uint32, present int64) HourSet {
	recent := uint16(ago & (1<<OutlookHours - 1))
	return HourSet(bits.RotateLeft16(bits.Reverse16(recent), int(present&15)+1))
}

// missedHours returns the hours in which a device missed a check-in between two actual check-ins, given its usual
// interval. The argument heard holds the hours in which the device sent a message. In both bit sets, bit i
// stands for i hours before the current hour.
//
// Whole hours are imprecise, so a pause that is only one hour longer than usual is not a miss. This tolerance
// does not apply to a device that checks in more often than hourly.
func missedHours(heard uint32, usual time.Duration) (missed uint32) {
	step := int((usual + time.Hour - 1) / time.Hour)
	slack := 1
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

// repeated returns the set of hours that contain one of the times first, first+every, first+2*every and
// so on. Only times in the range [from, to), given in Unix seconds, are included.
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
