package checkin

import (
	"cmp"
	"encoding/binary"
	"errors"
	"slices"
	"time"
)

// ErrBeats is returned by Beats.Parse for bytes that are not a valid encoding of Beats.
var ErrBeats = errors.New("malformed check-in pattern")

const (
	// HoursKept is the number of recent clock hours for which Beats records whether the device sent a
	// message.
	HoursKept = 24
	// GapsKept is the number of recent intervals between check-ins from which the median is computed.
	GapsKept = 5
	// gapsWanted is the minimum number of known intervals needed to compute the median.
	gapsWanted = 3

	// leastSilence is how long an always-on device must be silent before its next message counts as a
	// check-in. It equals the time for which a queue-mode device listens (MAX_TRANSMIT_WAIT in RFC
	// 7252).
	leastSilence = 93 * time.Second

	// maxBegan is the largest number of seconds that the field Beats.began can hold. It is chosen so that the
	// field's varint encoding fits into two bytes.
	maxBegan = 1<<14 - 1

	hoursMask = 1<<HoursKept - 1
)

// Beats is the compact history of a device's check-ins (its first messages after sleeping). It is stored in
// the small record that is rewritten for every message of the device. The zero value means that nothing has
// been recorded.
type Beats struct {
	gaps  [GapsKept]gap // intervals between check-ins, newest first; 0 if unknown
	began uint16        // seconds from the last check-in to the last message, at most maxBegan
	hours uint32        // bit i is set if the device sent a message i hours before the hour of its last message
}

// IsZero reports whether no message from the device has been recorded.
func (b *Beats) IsZero() bool { return b.hours == 0 }

// Heard records in the check-in history that the device sent a message at the time now.
//
// The argument last is the time of the previous message, or zero if there was none. The argument window is
// how long the device listens after a message, or 0 if it always listens. The argument lost is the silence
// after which the device counts as lost, or 0 for no limit. A longer silence is not recorded as a check-in
// interval.
func (b *Beats) Heard(last, now time.Time, window, lost time.Duration) {
	if last.IsZero() {
		*b = Beats{hours: 1}
		return
	}
	b.hours = b.hoursAt(last, now) | 1
	// Subtract whole Unix seconds, so that rounding errors do not accumulate over many messages.
	since := max(now.Unix()-last.Unix(), 0) + int64(b.began)
	window = cmp.Or(window, leastSilence)
	silence := now.Sub(last)
	if silence <= window {
		b.began = uint16(min(since, maxBegan))
		return
	}
	b.began = 0
	if lost == 0 || silence <= lost {
		copy(b.gaps[1:], b.gaps[:])
		b.gaps[0] = gapOf(since)
	}
}

// EraseBefore forgets in which of the hours that ended before until the device sent messages. The argument last is the
// time of its last message, whose hour stays.
func (b *Beats) EraseBefore(last, until time.Time) {
	const hour = int64(time.Hour / time.Second)
	kept := min(max(last.Unix()/hour-until.Unix()/hour+1, 1), HoursKept)
	b.hours &= 1<<kept - 1
}

// Forgets reports whether a message at the time now would discard the record of an hour with a message that ended after
// since. The argument last is the time of the previous message.
func (b *Beats) Forgets(last, now, since time.Time) bool {
	const hour = int64(time.Hour / time.Second)
	lastHour := last.Unix() / hour
	kept := max(HoursKept-(now.Unix()/hour-lastHour), 0) // the bits below this one survive
	wanted := min(lastHour-since.Unix()/hour+1, HoursKept)
	return kept < wanted && b.hours&(1<<wanted-1)>>kept != 0
}

// hoursAt returns a bit set of the recent hours in which the device sent a message, where bit i stands for i
// hours before the current hour. The stored bits are relative to the time of the last message (the argument
// last), so hoursAt shifts them to the time now.
func (b *Beats) hoursAt(last, now time.Time) uint32 {
	const hour = int64(time.Hour / time.Second)
	passed := max(now.Unix()/hour-last.Unix()/hour, 0)
	return b.hours << min(passed, HoursKept) & hoursMask
}

// Usual returns the median interval between the device's recent check-ins, or 0 if fewer than three intervals
// are known. The result steady is true if the longest interval is at most three times the shortest.
func (b *Beats) Usual() (median time.Duration, steady bool) {
	gaps := b.gaps
	known := slices.DeleteFunc(gaps[:], func(g gap) bool { return g == 0 })
	n := len(known)
	if n < gapsWanted {
		return 0, false
	}
	slices.Sort(known)
	median = (known[(n-1)/2].duration() + known[n/2].duration()) / 2
	return median, known[n-1].duration() <= 3*known[0].duration()
}

// LastCheckIn returns the time of the device's last check-in, given the time of its last message. For a device that has
// been active without a pause for more than about four and a half hours, the result is that long before last.
func (b *Beats) LastCheckIn(last time.Time) time.Time {
	return last.Add(-time.Duration(b.began) * time.Second)
}

// gap is an interval in seconds, encoded like a float with a 4-bit exponent and a 10-bit mantissa,
// which gives a precision of about 0.1%. Encoded values sort in the same order as the intervals.
type gap uint16

const (
	gapBits = 14
	gapMost = 1<<gapBits - 1
)

// gapOf encodes an interval in seconds as a gap. The result is at least 1, because 0 means unknown, and
// at most gapMost.
func gapOf(seconds int64) gap {
	exponent := int64(0)
	for ; seconds >= 1<<11; exponent++ {
		seconds >>= 1
	}
	if seconds < 1<<10 {
		return gap(max(seconds, 1))
	}
	return gap(min((exponent+1)<<10+seconds-1<<10, gapMost))
}

func (g gap) duration() time.Duration {
	seconds := int64(g) & (1<<10 - 1)
	exponent := g >> 10
	if exponent > 0 {
		seconds = (seconds + 1<<10) << (exponent - 1)
	}
	return time.Duration(seconds) * time.Second
}

// Append appends the stored encoding of b, which takes 13 or 14 bytes, to dst
// (docs/formats/endpoint.md).
func (b *Beats) Append(dst []byte) []byte {
	low := uint64(b.hours) << (64 - 8)
	for i, g := range b.gaps[:4] {
		low |= uint64(g) << (i * gapBits)
	}
	dst = binary.BigEndian.AppendUint64(dst, low)
	dst = binary.BigEndian.AppendUint32(dst, b.hours>>8<<gapBits|uint32(b.gaps[4]))
	return binary.AppendUvarint(dst, uint64(b.began))
}

// Parse decodes the encoding written by Append from the start of raw, and returns the number of bytes
// consumed. It returns ErrBeats if the data is invalid.
func (b *Beats) Parse(raw []byte) (n int, err error) {
	if len(raw) < 13 {
		return 0, ErrBeats
	}
	low := binary.BigEndian.Uint64(raw)
	high := binary.BigEndian.Uint32(raw[8:])
	began, n := binary.Uvarint(raw[12:])
	*b = Beats{began: uint16(began), hours: uint32(low>>56) | high>>gapBits<<8}
	if n <= 0 || began > maxBegan || b.hours == 0 || b.hours > hoursMask {
		return 0, ErrBeats
	}
	for i := range b.gaps[:4] {
		b.gaps[i] = gap(low >> (i * gapBits) & gapMost)
	}
	b.gaps[4] = gap(high & gapMost)
	return 12 + n, nil
}
