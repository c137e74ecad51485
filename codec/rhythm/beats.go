package rhythm

import (
	"cmp"
	"encoding/binary"
	"errors"
	"slices"
	"time"
)

// ErrBeats is that of bytes that Append did not write.
var ErrBeats = errors.New("rhythm: malformed beats")

const (
	// HoursKept is how many hours are told: those of a day.
	HoursKept = 24
	// GapsKept is how many gaps between check-ins the median is of.
	GapsKept = 5
	// gapsWanted is how many must be known for it.
	gapsWanted = 3

	// leastSilence is what counts as sleep of a device that listens for ever: as long as
	// one in queue mode listens (MAX_TRANSMIT_WAIT of RFC 7252).
	leastSilence = 93 * time.Second

	// maxBegan is the longest time since a check-in that takes two bytes.
	maxBegan = 1<<14 - 1

	hoursMask = 1<<HoursKept - 1
)

// Beats are what the record of a device keeps of its check-ins. The zero value is that of
// a device of which nothing is known.
type Beats struct {
	gaps  [GapsKept]gap // the newest first; 0: not known
	began uint16        // seconds from the last check-in to the last message, at most maxBegan
	hours uint32        // bit i: it was heard in the i-th hour before that of its last message
}

// IsZero reports that nothing was noted.
func (b *Beats) IsZero() bool { return b.hours == 0 }

// Heard takes note of a message. last is the time of the one before it, zero for none;
// window is how long the device listens after a message, 0 for ever. A silence longer than
// lost, where that is not 0, is no gap of its rhythm: it was lost meanwhile.
func (b *Beats) Heard(last, now time.Time, window, lost time.Duration) {
	if last.IsZero() {
		*b = Beats{hours: 1}
		return
	}
	b.hours = b.hoursAt(last, now) | 1
	// Whole seconds of the clock, so that many messages add no error.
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

// hoursAt are the hours as they are told at a later time than that of the last message.
func (b *Beats) hoursAt(last, now time.Time) uint32 {
	const hour = int64(time.Hour / time.Second)
	passed := max(now.Unix()/hour-last.Unix()/hour, 0)
	return b.hours << min(passed, HoursKept) & hoursMask
}

// Usual is the median of the gaps, 0 where too few are known. steady says that none is
// more than three times as long as another.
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

// gap is a time in seconds, to a thousandth: 10 bits behind 4 of an exponent, as a float
// has them. So the order of gaps is that of their numbers.
type gap uint16

const (
	gapBits = 14
	gapMost = 1<<gapBits - 1
)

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
	seconds, exponent := int64(g)&(1<<10-1), g>>10
	if exponent > 0 {
		seconds = (seconds + 1<<10) << (exponent - 1)
	}
	return time.Duration(seconds) * time.Second
}

// Append appends the stored form, of 13 or 14 bytes (docs/formats/endpoint.md).
func (b *Beats) Append(dst []byte) []byte {
	low := uint64(b.hours) << (64 - 8)
	for i, g := range b.gaps[:4] {
		low |= uint64(g) << (i * gapBits)
	}
	dst = binary.BigEndian.AppendUint64(dst, low)
	dst = binary.BigEndian.AppendUint32(dst, b.hours>>8<<gapBits|uint32(b.gaps[4]))
	return binary.AppendUvarint(dst, uint64(b.began))
}

// Parse reads what Append wrote, and returns how many bytes that were.
func (b *Beats) Parse(raw []byte) (n int, err error) {
	if len(raw) < 13 {
		return 0, ErrBeats
	}
	low, high := binary.BigEndian.Uint64(raw), binary.BigEndian.Uint32(raw[8:])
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
