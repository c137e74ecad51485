package platform

import (
	"strconv"
	"time"
)

// Rhythm is the API's description of a device's check-in pattern: its state, its recent activity and
// its next expected check-in.
type Rhythm struct {
	State      string
	Since      time.Time     // when the state began
	AwakeUntil time.Time     // when the device stops listening unless it sends again
	Next       time.Time     // the estimated time of the next check-in
	LostAt     time.Time     // when the device becomes lost unless it sends a message
	Usual      time.Duration // the usual interval between check-ins
	Regular    bool          // the intervals are similar
	Irregular  bool          // the intervals differ widely

	LastContact time.Time // the time of the device's last message
	Hours       []CheckInHour
	Waiting     int // the number of the device's unfinished operations

	Connection *Connection // nil if the device has never connected, or is behind a gateway
}

// CheckInHour says whether a device was heard in the clock hour that begins at From.
type CheckInHour struct {
	From  time.Time
	Heard bool
}

// AppendRhythm appends r to dst as JSON. Unknown values are omitted, including the "regular" field if
// too few check-ins are known.
func AppendRhythm(dst []byte, r *Rhythm) []byte {
	o := newObject(dst)
	o.text("state", r.State)
	o.time("since", r.Since)
	o.time("lastContact", r.LastContact)
	o.time("awakeUntil", r.AwakeUntil)
	o.time("next", r.Next)
	if r.Regular || r.Irregular {
		o.bool("regular", r.Regular)
	}
	if r.Usual > 0 {
		o.integer("usual", int64(r.Usual/time.Second))
	}
	o.time("lostAt", r.LostAt)
	if len(r.Hours) > 0 {
		o.array("hours", len(r.Hours), func(i int) {
			h := r.Hours[i]
			o.buf = append(AppendTime(append(o.buf, `{"from":"`...), h.From), `","heard":`...)
			o.buf = append(strconv.AppendBool(o.buf, h.Heard), '}')
		})
	}
	o.integer("waiting", int64(r.Waiting))
	if r.Connection != nil {
		o.buf = r.Connection.append(append(o.buf, `,"connection":`...))
	}
	return o.close()
}
