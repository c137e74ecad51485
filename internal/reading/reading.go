// Package reading decides what a value that a device reports is: new, old, or a repeat. Last values,
// the history, alarms and data out follow its [Verdict]. It has no clock and no I/O.
//
// A reading is a repeat only if its stamp proves that. An equal value proves nothing, and neither does
// the stamp of a clock that stands still, is coarse or was never set. What cannot be told is stored: a
// doubled value can be seen, a lost one cannot. Repeats of a whole CoAP message do not get here.
package reading

// Kind is what a reading is.
type Kind uint8

const (
	// New is the newest reading of its resource.
	New Kind = iota
	// Old has a newer one. It enters the history, and changes nothing that is current.
	Old
	// Repeat is the last reading again. It has had its effects.
	Repeat
)

// Verdict is the answer of [Judge].
type Verdict struct {
	Kind Kind
	// Telling says that the stamp tells this reading from the next. Then an equal item with that
	// stamp in the history is the same reading. Each such item stands for one reading of a message.
	Telling bool
}

// Message is how readings came.
type Message struct {
	Now       int64 // the node's time, in Unix nanoseconds
	Current   bool  // the device has the values now, however slow its clock is
	Sent      bool  // by a Send. A notification or an answer may tell the same reading again and again
	Overtaken bool  // a later message came first; only a later stamp outweighs that
}

// Doubt says why a stamp may be that of the next reading too.
type Doubt uint8

const (
	NoDoubt Doubt = iota // the clock has moved by more than a tick since the reading before
	Vague                // it has not: it stands, or is coarse
	First                // there is no stamp before it
)

// Last is what is known of the last reading of a resource.
type Last struct {
	Time
	Doubt      Doubt
	Distrusted bool // it had a stamp that is not trusted
}

// Resource is what a message has of one resource, beside its last reading. The zero Resource has
// neither. Set Last, then Add each reading.
//
// The stamps in it tell readings apart. They include those of an object instance that do not count for the order.
type Resource struct {
	Last      Last
	Known     bool  // there is a last reading
	LastStamp int64 // 0: it has none
	ClockRan  bool  // the message has several stamps, of any resources

	stamped        int   // readings with a stamp
	oldest, newest int64 // of their stamps
	before         int64 // the one before the newest, which may be equal
	ties           int   // readings with LastStamp
	same           bool  // the final one of these has the last value
	hasLast        bool  // any of these has
	dense          bool  // one has the stamp of the next tick
}

// Add notes a reading of the message: its stamp, 0 for none, and whether it has the last value.
func (r *Resource) Add(stamp int64, same bool) {
	if stamp == 0 {
		return
	}
	if r.stamped++; r.stamped == 1 {
		r.oldest = stamp
	}
	r.oldest, r.before, r.newest = min(r.oldest, stamp), max(r.before, min(r.newest, stamp)), max(r.newest, stamp)
	if stamp == r.LastStamp {
		r.ties, r.same, r.hasLast = r.ties+1, same, r.hasLast || same
	}
	r.dense = r.dense || stamp > r.LastStamp && stamp-r.LastStamp <= tick(r.LastStamp)
}

// Judge says what a reading of the resource is. It counts at t, and has a stamp as for Add.
func Judge(t Time, stamp int64, r *Resource, m Message) Verdict {
	v := Verdict{Telling: r.tells(stamp, t.Arrival)}
	switch {
	case m.Overtaken && (r.Last.Stamp == 0 || t.Stamp <= r.Last.Stamp), r.Known && r.Last.Outdates(t, m):
		v.Kind = Old
	case stamp == r.LastStamp && r.oldest < stamp && !r.hasLast && t.Arrival-stamp < day:
		v.Kind = Old // a log that ends before the last reading. One of a day long past may count from a clock that stands
	case v.Telling && stamp == r.LastStamp && r.isLastAgain():
		v.Kind = Repeat
	}
	return v
}

func (r *Resource) tells(stamp, arrival int64) bool {
	switch {
	case stamp == 0, r.LastStamp != 0 && stamp > r.LastStamp:
		return false
	case stamp == r.LastStamp && r.oldest == stamp: // the clock may not have moved since
		moves := r.Last.Doubt == NoDoubt || r.Last.Doubt == First && r.ClockRan
		return moves && r.isLastAgain() && !r.dense && !stillShows(stamp, arrival)
	case r.oldest != r.newest: // a log, for which the clock ran
		return true
	}
	// A clock that has gone back to a day long past may stand there.
	return r.stamped == 1 && stamp < r.LastStamp && arrival-stamp < day && !stillShows(stamp, arrival)
}

func (r *Resource) isLastAgain() bool { return r.ties == 1 && r.same }

// Doubt is that of the newest reading, which has the verdict v. A device that sends one reading a third time
// more likely has a clock that has stopped, so a stamp proves one such repeat.
func (r *Resource) Doubt(v Verdict, m Message) Doubt {
	switch before := max(r.before, r.LastStamp); {
	case r.stamped == 0:
		return NoDoubt
	case v.Kind == Repeat && (r.ClockRan || !m.Sent):
		return r.Last.Doubt
	case before == 0:
		return First
	case r.newest-before <= tick(r.newest):
		return Vague
	}
	return NoDoubt
}
