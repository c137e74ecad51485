package reading

import "time"

// firstTrusted is the earliest plausible timestamp. A device's clock that was never set starts in 1970,
// 1980 or 2000, so timestamps are trusted from the year 2001 up to one day in the future.
var firstTrusted = time.Date(2001, 1, 1, 0, 0, 0, 0, time.UTC).Unix()

const day = int64(24 * time.Hour)

// Trusted reports whether a device's timestamp is plausible: not before the year 2001, and at most one
// day after its arrival.
func Trusted(stamp, arrival time.Time) bool {
	seconds := stamp.Unix() // this is several times faster than Time.Sub
	excess := seconds - arrival.Unix() - day/int64(time.Second)
	return seconds >= firstTrusted && (excess < 0 || excess == 0 && stamp.Nanosecond() <= arrival.Nanosecond())
}

// MaxDelay is the age on arrival from which a single reading is taken to come from a clock that shows the wrong year.
const MaxDelay = 360 * 24 * time.Hour

// IsCredibleAlone reports whether a timestamp can date a reading although no other reading of the message shows that
// the device's clock is running. Such a timestamp must not lie noticeably in the future, or in another year.
func IsCredibleAlone(stamp, arrival time.Time) bool {
	age := arrival.Sub(stamp)
	return age >= -time.Duration(maxClockSkew) && age < MaxDelay
}

// Time holds the times at which a reading was taken and at which it arrived, in Unix nanoseconds.
type Time struct {
	Stamp   int64 // 0 if the device sent no plausible timestamp
	Arrival int64
}

// TimeOf returns the Time of a reading with the given timestamp and arrival time. A zero or implausible
// timestamp is treated as absent.
func TimeOf(stamp, arrival time.Time) Time {
	if !Trusted(stamp, arrival) {
		return Time{Arrival: arrival.UnixNano()}
	}
	return Time{stamp.UnixNano(), arrival.UnixNano()}
}

// Order returns the time by which the readings of a resource are ordered: the device's timestamp, or
// the arrival time if the timestamp is absent or in the future. Using a future timestamp would make
// later readings appear old once the device's clock is corrected.
func (t Time) Order() int64 {
	if t.byDevice() {
		return t.Stamp
	}
	return t.Arrival
}

// isCredibleAt reports whether the reading has a timestamp that would date it if it arrived alone at the given time.
func (t Time) isCredibleAt(now int64) bool {
	return t.Stamp != 0 && IsCredibleAlone(time.Unix(0, t.Stamp), time.Unix(0, now))
}

func (t Time) byDevice() bool { return t.Stamp != 0 && t.Stamp < t.Arrival }
func (t Time) ahead() bool    { return t.Stamp > t.Arrival }

// maxComparableStampGap limits the comparison of two device timestamps that both lie in the future. If they differ by
// this many nanoseconds or more, the device's clock is assumed to have been set in between, so they do not
// show which reading is newer.
const maxComparableStampGap = int64(time.Hour)

// maxClockSkew is more than the difference between the clocks of a cluster's nodes, in nanoseconds.
const maxClockSkew = int64(5 * time.Minute)

// Outdates reports whether the resource's last known reading is newer than an incoming reading. The argument
// t is the time of the incoming reading, and m is the message that carried it.
func (last Last) Outdates(t Time, m Message) bool {
	switch {
	case last.Order()-m.Now > maxClockSkew: // the server's clock was wrong, and has been corrected
		return false
	case last.ahead() && t.ahead() && t.Stamp < last.Stamp && last.Stamp-t.Stamp < maxComparableStampGap:
		return true
	case m.Current && t.byDevice() && !last.byDevice():
		return false
	}
	return min(t.Order()+last.slack(t), t.Arrival) < min(last.Order(), m.Now) // the clock of another node may have been ahead
}

// slack returns the tolerance, in nanoseconds, for an inaccurate device clock when an incoming reading with
// the time t is compared with the last known reading. The incoming reading still counts as newer if its
// timestamp is up to this much earlier than the last reading's arrival.
func (last Last) slack(t Time) int64 {
	switch {
	case last.Distrusted, last.Stamp-last.Arrival > int64(time.Minute): // a wrong clock has been corrected, perhaps only roughly
		return int64(time.Minute)
	case last.Stamp == 0: // a clock that counts whole seconds truncates the fraction
		return min(clockResolution(t.Stamp), int64(time.Second)-1)
	}
	return 0
}

// clockResolution returns the coarsest clock resolution, in nanoseconds, that could have produced the timestamp.
// Clocks may count whole seconds or minutes, and a 4-byte float has steps of 128 s. clockResolution returns 0 for
// a timestamp with a fraction of a second.
func clockResolution(stamp int64) int64 {
	for _, unit := range [...]time.Duration{128 * time.Second, time.Minute, time.Second} {
		if stamp%int64(unit) == 0 {
			return int64(unit)
		}
	}
	return 0
}

// maxTransitTime is the time that a reading may take to reach the server, in nanoseconds. It allows for one
// retransmission and a slightly inaccurate clock.
const maxTransitTime = int64(5 * time.Second)

// clockMayStillShow reports whether a device's coarse clock, such as one that counts whole minutes, may still have
// shown the time stamp when the device sent a message. The argument arrival is when the server received that
// message. The result is also true if such a clock is ahead of the server's.
func clockMayStillShow(stamp, arrival int64) bool {
	return clockResolution(stamp) > 0 && arrival < stamp+clockResolution(stamp)+maxTransitTime
}
