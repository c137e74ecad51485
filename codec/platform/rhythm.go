package platform

import (
	"strconv"
	"time"

	"dormouse/codec/rhythm"
)

// Rhythm is when a device was heard, and when it will be.
type Rhythm struct {
	rhythm.View
	LastContact time.Time // of its last message
	Hours       []rhythm.Hour
	Waiting     int // operations that have not ended
}

// AppendRhythm appends it; what is not known is absent, and regular where too few
// check-ins are known.
func AppendRhythm(dst []byte, r *Rhythm) []byte {
	o := newObject(dst)
	o.text("state", string(r.State))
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
	return o.close()
}
