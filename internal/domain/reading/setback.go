package reading

import "time"

// Setback describes consecutive messages whose readings of a resource were all dated before its last known value.
// They are either a late upload, or the current readings of a clock that is slow or has stopped. The messages alone do
// not tell which, so the readings count as old until [Setback.IsLasting] is true. The zero value means that there is no
// such message.
type Setback struct {
	First    Time // the arrival and the newest timestamp of the first message
	Messages uint8
	// Doubt is First while the messages have had one timestamp and one value, Vague once the value has changed under that
	// timestamp, and Still if that shows a stopped clock. It is NoDoubt once there has been another timestamp.
	Doubt Doubt
	Sum   uint32 // a checksum of the first message's value
}

const (
	// leastSetback covers a slightly inaccurate clock, and messages that have overtaken each other.
	leastSetback = int64(10 * time.Second)
	// uploadTime is how soon after a current value a device that has woken up sends its buffer.
	uploadTime = int64(time.Minute)
	// delayJitter is by how much the time that a device takes to deliver a reading may vary.
	delayJitter = int64(5 * time.Minute)

	lastingTime     = int64(time.Hour)
	lastingMessages = 3
)

// IsBehind reports whether the newest reading of the resource in the message m, which has the given arrival, is dated
// before the last known value. It disregards a recent buffer that directly follows a value without a timestamp,
// because that is the usual order of a device that wakes up, responds to the server and then uploads its readings.
func (r *Resource) IsBehind(arrival int64, m Message) bool {
	if !r.Known || r.stamped == 0 || m.Overtaken || arrival <= r.Last.Arrival {
		return false
	}
	gap := r.Last.Order() - r.newest
	isUsualUpload := r.IsLog() && r.Last.Stamp == 0 && arrival-r.Last.Arrival < uploadTime && gap < day
	return gap > leastSetback && !isUsualUpload && r.Last.Outdates(Time{Stamp: r.newest, Arrival: arrival}, m)
}

// After returns the setback after a further message with the readings r, the newest of which has a value with the
// checksum sum. The count begins again if the timestamps go backwards or catch up with the arrivals, as those of a buffer
// that is being emptied do.
func (s Setback) After(r *Resource, arrival int64, sum uint32) Setback {
	t := Time{Stamp: r.newest, Arrival: arrival}
	advanced := t.Stamp - s.First.Stamp
	if s.Messages == 0 || advanced < 0 || advanced > t.Arrival-s.First.Arrival+delayJitter {
		s = Setback{First: t, Doubt: First, Sum: sum}
	}
	s.Messages = min(s.Messages+1, lastingMessages)
	hasChanged := s.Doubt == Vague || sum != s.Sum
	switch {
	case s.Doubt == NoDoubt || r.oldest != s.First.Stamp || r.newest != s.First.Stamp:
		s.Doubt = NoDoubt
	case hasChanged && s.Messages == lastingMessages && !clockMayStillShow(t.Stamp, arrival):
		s.Doubt = Still
	case hasChanged:
		s.Doubt = Vague
	}
	return s
}

// IsLasting reports whether so many messages have lain behind for so long that the device's clock must be wrong.
func (s Setback) IsLasting(now int64) bool {
	return s.Messages >= lastingMessages && now-s.First.Arrival >= lastingTime
}
