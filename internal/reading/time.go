package reading

import "time"

// A clock is trusted from the year 2001 to a day ahead. One that was never set begins in 1970, 1980 or 2000.
var firstTrusted = time.Date(2001, 1, 1, 0, 0, 0, 0, time.UTC)

const day = int64(24 * time.Hour)

// Trusted reports whether a device's stamp that arrived at some time is believed.
func Trusted(stamp, arrival time.Time) bool {
	return !stamp.Before(firstTrusted) && stamp.Sub(arrival) <= time.Duration(day)
}

// Time is when a reading was taken and when it arrived, in Unix nanoseconds.
type Time struct {
	Stamp   int64 // 0: the device gave none that is trusted
	Arrival int64
}

// TimeOf returns the Time of a reading. The zero stamp is none.
func TimeOf(stamp, arrival time.Time) Time {
	if !Trusted(stamp, arrival) {
		return Time{Arrival: arrival.UnixNano()}
	}
	return Time{stamp.UnixNano(), arrival.UnixNano()}
}

// Order is the time by which the readings of a resource are ordered. One from the future counts at its
// arrival: else later ones would count for nothing once the device's clock is right.
func (t Time) Order() int64 {
	if t.byDevice() {
		return t.Stamp
	}
	return t.Arrival
}

func (t Time) byDevice() bool { return t.Stamp != 0 && t.Stamp < t.Arrival }
func (t Time) ahead() bool    { return t.Stamp > t.Arrival }

// sameClock is how far apart two stamps from the future may be to be compared: further, and the clock was set.
const sameClock = int64(time.Hour)

// Outdates reports that the last reading of a resource is newer than one at t, which has come in m.
func (last Last) Outdates(t Time, m Message) bool {
	switch {
	case last.ahead() && t.ahead() && t.Stamp < last.Stamp && last.Stamp-t.Stamp < sameClock:
		return true
	case m.Current && t.byDevice() && !last.byDevice():
		return false
	}
	return min(t.Order()+last.slack(t), t.Arrival) < min(last.Order(), m.Now) // another node's clock may be ahead
}

// slack is by how much a stamp may lie before the arrival of the last reading, and yet be newer.
func (last Last) slack(t Time) int64 {
	switch {
	case last.Distrusted, last.Stamp-last.Arrival > int64(time.Minute): // a wrong clock has been set, perhaps roughly
		return int64(time.Minute)
	case last.Stamp == 0: // a clock that counts seconds cuts the fraction off
		return min(tick(t.Stamp), int64(time.Second)-1)
	}
	return 0
}

// tick is the longest time for which a clock may show a stamp: clocks count whole seconds or minutes,
// and a float of four bytes has steps of 128 s. It is 0 for a stamp with a fraction.
func tick(stamp int64) int64 {
	for _, unit := range [...]time.Duration{128 * time.Second, time.Minute, time.Second} {
		if stamp%int64(unit) == 0 {
			return int64(unit)
		}
	}
	return 0
}

// transit is how long a reading may be on its way, with one retransmission and a clock that is a little off.
const transit = int64(5 * time.Second)

// stillShows reports that a coarse clock may have shown a stamp when it sent what came at arrival. A fast one may.
func stillShows(stamp, arrival int64) bool {
	return tick(stamp) > 0 && arrival < stamp+tick(stamp)+transit
}
