// Package reading classifies each value that a device reports as new, old or a repeat. Last known
// values, the history, alarms and data forwarding all follow its [Verdict]. The package reads no clock
// and performs no I/O.
//
// A reading is a repeat only if its timestamp proves it. An equal value is no proof, and neither is a
// timestamp from a clock that has stopped, has a coarse resolution or was never set. In case of doubt
// the reading is stored, because users can notice a duplicate value, but not a lost one.
// Retransmissions of a whole CoAP message are filtered out before they reach this package.
package reading

// Kind classifies a reading relative to the last known reading of its resource.
type Kind uint8

const (
	// New means that the reading is the newest of its resource.
	New Kind = iota
	// Old means that the resource already has a newer reading. The reading is added to the history, but
	// does not change any current state.
	Old
	// Repeat means that the device has sent its last reading again. The reading has already been
	// processed.
	Repeat
)

// Verdict is the classification of a reading, as returned by [Judge].
type Verdict struct {
	Kind Kind
	// Telling is true if the timestamp distinguishes this reading from the next one. In that case, an
	// equal item in the history with the same timestamp is the same reading. Each such item accounts
	// for only one reading of a message.
	Telling bool
	// Stopped is true if the device's clock appears to stand still: it had not advanced between the two previous
	// readings, and still shows the same time for another value although that time has passed. An equal value may be
	// a repetition, so it counts only if the clock has already been found to stand still.
	Stopped bool
	// Rewinds is true if the reading is new although it is dated before the last one; see Resource.IsSetBack.
	Rewinds bool
}

// Message describes the message in which readings arrived.
type Message struct {
	Now       int64 // the node's current time, in Unix nanoseconds
	Current   bool  // the values are the device's current ones, even if its clock is behind
	Sent      bool  // the message is a Send; notifications and responses may repeat a reading many times
	Overtaken bool  // a later message arrived first; only a later timestamp overrides that
	StoppedAt int64 // a timestamp at which the device's clock is known to stand still, or 0
}

// Doubt tells why a device might put the timestamp of its last reading on its next reading too, for example
// because its clock has stopped. While there is such a doubt, an equal timestamp does not prove that a
// reading is a duplicate.
type Doubt uint8

const (
	NoDoubt Doubt = iota // the clock has advanced by more than one tick since the previous reading
	Vague                // the clock has not advanced that far, so it has stopped or is coarse
	First                // there is no earlier timestamp to compare with
	Still                // the value has changed under one timestamp again, so the clock has stopped
)

// Last describes the last known reading of a resource.
type Last struct {
	Time
	Doubt      Doubt
	Distrusted bool // the reading had an implausible timestamp (see Trusted)
}

// Resource collects what [Judge] needs to detect duplicate readings of one LwM2M resource: the resource's
// last known reading, and a summary of its readings in the current message. The zero value has no readings.
// Set the exported fields first, and then call Add for each reading in the message.
//
// The timestamps in a Resource are used to tell readings apart. For that purpose, a timestamp that the device
// gave for a whole object instance counts too, although such a timestamp is not used to order readings.
type Resource struct {
	Last      Last
	Known     bool  // the resource has a last known reading
	LastStamp int64 // the timestamp of that reading; 0 if it has none
	ClockRan  bool  // the message contains several timestamps, across all resources
	IsSetBack bool  // a Setback has lasted, so the message's newest reading replaces the last known one

	stamped        int   // the number of readings with a timestamp
	oldest, newest int64 // the range of their timestamps
	before         int64 // the second-newest timestamp, which may equal the newest
	ties           int   // the number of readings whose timestamp is LastStamp
	same           bool  // the last of those readings equals the last known value
	hasLast        bool  // any of those readings equals the last known value
	dense          bool  // a reading's timestamp is at most one tick after LastStamp
}

// Add records one reading of the resource from the current message. The argument stamp is the reading's
// timestamp in Unix nanoseconds, or 0 if it has none. The argument same tells whether the reading's value
// equals the last known value.
func (r *Resource) Add(stamp int64, same bool) {
	if stamp == 0 {
		return
	}
	r.stamped++
	if r.stamped == 1 {
		r.oldest = stamp
	}
	r.oldest = min(r.oldest, stamp)
	r.before = max(r.before, min(r.newest, stamp))
	r.newest = max(r.newest, stamp)
	if stamp == r.LastStamp {
		r.ties++
		r.same = same
		r.hasLast = r.hasLast || same
	}
	r.dense = r.dense || stamp > r.LastStamp && stamp-r.LastStamp <= clockResolution(r.LastStamp)
}

// IsLog reports whether the message has several readings of the resource with timestamps.
func (r *Resource) IsLog() bool { return r.stamped > 1 }

// Newest returns the newest timestamp among the message's readings of the resource, or 0 if they have none.
func (r *Resource) Newest() int64 { return r.newest }

// Judge classifies one reading of the resource r, which arrived in the message m, as new, old or a
// repeat. t is the time by which the reading is ordered, and stamp is the timestamp that was passed to
// Resource.Add.
func Judge(t Time, stamp int64, r *Resource, m Message) Verdict {
	v := Verdict{Telling: r.stampIdentifiesReading(stamp, t.Arrival)}
	isStampAgain := stamp != 0 && stamp == r.LastStamp && r.oldest == r.newest
	standsStill := r.Last.Doubt == Still || r.Last.Doubt == Vague && !r.same
	v.Stopped = isStampAgain && standsStill && !clockMayStillShow(stamp, t.Arrival) ||
		stamp != 0 && stamp == m.StoppedAt && r.oldest == r.newest
	switch {
	case r.IsSetBack && t.Stamp == r.newest:
		v.Rewinds = true
	case m.Overtaken && (r.Last.Stamp == 0 || t.Stamp <= r.Last.Stamp), r.Known && r.Last.Outdates(t, m):
		v.Kind = Old
	case stamp == r.LastStamp && r.oldest < stamp && !r.hasLast && t.Arrival-stamp < day:
		v.Kind = Old // the log ends before the last reading; a timestamp over a day old may come from a stopped clock
	case v.Telling && stamp == r.LastStamp && r.isLastAgain():
		v.Kind = Repeat
	}
	return v
}

// stampIdentifiesReading reports whether the timestamp stamp can be used to recognize a reading that the server may already
// have received. A timestamp from a stopped or coarse clock cannot, because several readings may share it.
// The result becomes Verdict.Telling.
func (r *Resource) stampIdentifiesReading(stamp, arrival int64) bool {
	switch {
	case stamp == 0, r.LastStamp != 0 && stamp > r.LastStamp:
		return false
	case stamp == r.LastStamp && r.oldest == stamp: // the clock may not have advanced since the last reading
		moves := r.Last.Doubt == NoDoubt || r.Last.Doubt == First && r.ClockRan
		return moves && r.isLastAgain() && !r.dense && !clockMayStillShow(stamp, arrival)
	case r.oldest != r.newest: // the message is a log, during which the clock was running
		return true
	}
	// A clock that has jumped back by a day or more may have stopped at that time.
	return r.stamped == 1 && stamp < r.LastStamp && arrival-stamp < day && !clockMayStillShow(stamp, arrival)
}

func (r *Resource) isLastAgain() bool { return r.ties == 1 && r.same }

// Doubt assesses whether the device's clock is advancing, and therefore whether a later reading with the same
// timestamp can be taken for a duplicate. The caller stores the result with the resource's newest reading,
// for which [Judge] returned v.
//
// A timestamp that dates its reading proves any number of duplicates, because a copy with the same time and value
// would only falsify sums. Any other timestamp proves only one: if a device sends the same reading a third time, it is
// more likely that its clock has stopped.
func (r *Resource) Doubt(v Verdict, m Message) Doubt {
	switch before := max(r.before, r.LastStamp); {
	case r.stamped == 0:
		return NoDoubt
	case v.Stopped:
		return Still
	case v.Kind == Repeat && (r.ClockRan || !m.Sent || r.Last.isCredibleAt(m.Now)):
		return r.Last.Doubt
	case before == 0:
		return First
	case r.newest-before <= clockResolution(r.newest):
		return Vague
	}
	return NoDoubt
}
