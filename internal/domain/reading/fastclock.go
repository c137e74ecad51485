package reading

import "time"

// leastLead is the least lead of a clock that is not mere inaccuracy.
const leastLead = time.Minute

// Span is the range of times [From, To), in Unix milliseconds.
type Span struct {
	From int64 `json:"from"`
	To   int64 `json:"to"`
}

// MisdatedSpans returns the dates from until on that stored readings can have although they arrived before until. The
// argument lead is by how much the device's clock is ahead now.
//
// One span follows until, and is as long as the lead. The other has the future dates that the lead does not explain, such
// as those of a clock that has been set since. It ends a day after until, because no later timestamp was [Trusted] then.
func MisdatedSpans(until, now time.Time, lead time.Duration) (spans []Span) {
	if lead >= leastLead {
		spans = append(spans, Span{until.UnixMilli(), until.Add(lead).UnixMilli()})
	}
	unexplained := Span{now.Add(lead + leastLead).UnixMilli(), until.Add(time.Duration(day)).UnixMilli()}
	if unexplained.From < unexplained.To {
		spans = append(spans, unexplained)
	}
	return spans
}

// IsSetForward reports whether the device's clock appears to have been set forward between the last reading and the
// next one, t. The last reading was dated about an hour or more before its arrival, t is current, and most of the time
// between their timestamps cannot have passed between their arrivals. A reading that follows within a minute does not
// count, because that is how a device ends the upload of its buffer.
func (last Time) IsSetForward(t Time) bool {
	if !last.byDevice() || t.Stamp == 0 {
		return false
	}
	wasBehind := last.Arrival-last.Stamp > lastingTime-delayJitter
	isCurrent := t.Arrival-t.Order() < delayJitter
	passed := t.Arrival - last.Arrival
	return wasBehind && isCurrent && passed > uploadTime && t.Order()-last.Stamp > 2*passed
}
