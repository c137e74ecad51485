package reading

import (
	"encoding/binary"
	"errors"
	"time"
)

// ErrClock is returned by ParseClock for bytes that are not a valid encoding of a Clock.
var ErrClock = errors.New("reading: malformed state of a device's clock")

// Clock is what a device's messages have shown about its clock, if their timestamps lie in the past. One message cannot
// tell a wrong clock from a late upload, but consecutive messages can:
//
//   - The clock is slow if the timestamps advance at the pace of the arrivals, and a message's newest timestamp lies
//     before the arrival of the previous message. A device with a right clock would have sent that reading earlier.
//   - The clock stands still if a third message has the same timestamp for the same resources, with other values.
//
// The lag of a wrong clock corrects the order of readings, so that a current reading is not taken for an old one. The zero
// value stands for a clock that is right. All times are in milliseconds.
type Clock struct {
	newest int64 // the newest timestamp of the message with which the next one is compared
	delay  int64 // how long after that timestamp the message arrived
	lag    int64 // by how much the clock is known to be behind
	digest Digest
	halt   halt
}

// Digest has short hashes of the readings with a message's newest timestamp.
type Digest struct{ Paths, Values uint16 }

// halt is the evidence that a clock stands still.
type halt uint8

const (
	running  halt = iota
	repeated      // two messages had the same timestamp, which may be a repetition or a correction
	stopped
)

const (
	// leastLag is the delay up to which a clock counts as right. It covers two retransmissions.
	leastLag = 10_000
	// leastPace is the shortest time between two messages that shows the pace of a clock.
	leastPace = 1000
)

// After returns what is known about the clock after a message. t has the message's arrival and its newest timestamp.
func (c Clock) After(t Time, digest Digest) Clock {
	const millisecond = int64(time.Millisecond)
	next := Clock{newest: t.Stamp / millisecond, digest: digest}
	next.delay = t.Arrival/millisecond - next.newest
	if next.delay <= leastLag || clockMayStillShow(t.Stamp, t.Arrival) {
		return Clock{}
	}
	next.lag = min(c.lag, next.delay) // a longer delay may be that of a late upload
	advanced := next.newest - c.newest
	passed := advanced + next.delay - c.delay
	switch {
	case c.newest == 0 || passed < 0:
	case advanced == 0:
		return c.afterSameTimestamp(next)
	case advanced > 0 && passed < leastPace:
		c.lag = next.lag
		c.halt = running
		return c
	case advanced > 0 && advanced < c.delay && keepsPace(advanced, passed, clockResolution(t.Stamp)/millisecond):
		next.lag = min(c.delay, next.delay)
	}
	return next
}

// afterSameTimestamp is After for a message whose newest timestamp is that of the previous one. next describes the message.
func (c Clock) afterSameTimestamp(next Clock) Clock {
	switch {
	case c.halt == stopped, c.halt == repeated && next.digest.Paths == c.digest.Paths && next.digest != c.digest:
		next.halt = stopped
		next.lag = next.delay
	case next.digest.Paths == c.digest.Paths:
		next.halt = repeated
	default: // the device reports the resources of one moment in several messages
		return c
	}
	return next
}

// keepsPace reports whether a clock has advanced by about the time that has passed between two arrivals.
func keepsPace(advanced, passed, resolution int64) bool {
	const driftDivisor = 100
	tolerance := min(passed/2, leastLag+resolution+passed/driftDivisor)
	return max(advanced-passed, passed-advanced) <= tolerance
}

// Correct returns t with the lag of the clock.
func (c *Clock) Correct(t Time) Time {
	if c != nil && t.Stamp != 0 {
		t.Lag = c.lag * int64(time.Millisecond)
	}
	return t
}

// standsStillAt reports whether the clock is known to have stopped at the timestamp, which is in nanoseconds.
func (c *Clock) standsStillAt(stamp int64) bool {
	return c != nil && c.halt == stopped && stamp/int64(time.Millisecond) == c.newest
}

// Append appends the stored form of the clock (docs/formats/endpoint.md).
func (c *Clock) Append(dst []byte) []byte {
	dst = append(dst, byte(c.halt))
	dst = binary.BigEndian.AppendUint16(dst, c.digest.Paths)
	dst = binary.BigEndian.AppendUint16(dst, c.digest.Values)
	for _, n := range [...]int64{c.newest, c.delay, c.lag} {
		dst = binary.AppendUvarint(dst, uint64(n))
	}
	return dst
}

// ParseClock decodes what Append has written at the start of raw, and returns the number of bytes consumed.
func ParseClock(raw []byte) (c Clock, n int, err error) {
	const fixedSize = 5
	if len(raw) < fixedSize || halt(raw[0]) > stopped {
		return Clock{}, 0, ErrClock
	}
	c.halt = halt(raw[0])
	c.digest = Digest{binary.BigEndian.Uint16(raw[1:]), binary.BigEndian.Uint16(raw[3:])}
	n = fixedSize
	for _, field := range [...]*int64{&c.newest, &c.delay, &c.lag} {
		value, size := binary.Uvarint(raw[n:])
		if size <= 0 {
			return Clock{}, 0, ErrClock
		}
		*field = int64(value)
		n += size
	}
	return c, n, nil
}
