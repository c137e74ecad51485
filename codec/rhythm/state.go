package rhythm

import "time"

// State is how a device keeps its rhythm, by the word that the API has for it.
type State string

const (
	Awake     State = "awake"     // it listens, for a while
	AlwaysOn  State = "alwaysOn"  // it listens at any time
	Asleep    State = "asleep"    // it sleeps, or does not answer, and is in time
	Late      State = "late"      // it missed the check-in that its rhythm promised
	Lost      State = "lost"      // it is silent for longer than it may
	NeverSeen State = "neverSeen" // it has not come yet
	Suspended State = "suspended" // it is refused, on somebody's word
	SignedOff State = "signedOff" // it ended its registration by itself
)

// States are all, those first of which somebody may want to know.
var States = []State{Lost, Late, NeverSeen, Suspended, SignedOff, Asleep, Awake, AlwaysOn}

// Facts are what is known of a device, nearly all of it from its contact record.
type Facts struct {
	Beats Beats
	Last  time.Time // its last message, zero: none

	Lifetime time.Duration // of its registration, 0 for ever
	Silence  time.Duration // after which it is lost, 0 for never
	Window   time.Duration // how long it listens after a message, 0 for ever

	Unreachable bool // it does not listen, whatever the window says: a request was lost, or it has no session
	Suspended   bool
	SignedOff   bool

	// Defer puts off a deadline that counts from a message by the time in which nobody could
	// hear the device; nil: there was none.
	Defer func(from, deadline time.Time) time.Time
}

// tolerance is how long after the estimate a device is in time.
func tolerance(gap time.Duration) time.Duration { return max(gap/10, 2*time.Minute) }

// View is a device at a moment. Times that are not known, or make no sense, are zero.
type View struct {
	State      State
	Since      time.Time // of the state: for Late when it should have come, for Lost LostAt
	AwakeUntil time.Time // of Awake, unless it says something more
	Next       time.Time // when it checks in, by estimate; of Late in the past
	LostAt     time.Time // when it is lost unless it says something

	// Usual is the time between check-ins on which Next rests: the median of the last ones,
	// and while too few are known the lifetime. Neither is there for an Irregular device.
	Usual     time.Duration
	Regular   bool // the median is known, and the gaps are alike
	Irregular bool // they differ more than threefold
}

// At says how a device stands.
func At(f *Facts, now time.Time) View {
	var v View
	switch {
	case f.Suspended:
		v.State = Suspended
		return v
	case f.Last.IsZero():
		v.State = NeverSeen
		return v
	case f.SignedOff:
		v.State, v.Since = SignedOff, f.Last
		return v
	}
	f.estimate(&v)
	if f.Silence > 0 {
		v.LostAt = f.put(f.Last.Add(f.Silence))
	}
	sleeps := f.Last // since when it does not listen
	if !f.Unreachable {
		sleeps = sleeps.Add(f.Window)
	}
	switch listens := !f.Unreachable && (f.Window == 0 || !now.After(sleeps)); {
	case !v.LostAt.IsZero() && now.After(v.LostAt):
		v.State, v.Since, v.Next = Lost, v.LostAt, time.Time{}
	case listens && f.Window > 0:
		v.State, v.Since, v.AwakeUntil = Awake, f.checkedIn(), sleeps
	case !v.Next.IsZero() && now.After(f.put(v.Next.Add(tolerance(v.Usual)))):
		v.State, v.Since = Late, v.Next
	case listens:
		v.State = AlwaysOn
	default:
		v.State, v.Since = Asleep, sleeps
	}
	return v
}

// MissedAt is when a device that says nothing more is late or lost, zero for never. Unlike At, it
// counts the usual gap from the last message: a device that has restarted begins its rhythm anew.
func (f *Facts) MissedAt() (at time.Time) {
	if f.Last.IsZero() {
		return at
	}
	var v View
	if f.estimate(&v); v.Usual > 0 {
		at = f.put(f.Last.Add(v.Usual + tolerance(v.Usual)))
	}
	if lost := f.put(f.Last.Add(f.Silence)); f.Silence > 0 && (at.IsZero() || lost.Before(at)) {
		at = lost
	}
	return at
}

// estimate sets what is known of the next check-in.
func (f *Facts) estimate(v *View) {
	median, steady := f.Beats.Usual()
	v.Regular, v.Irregular = steady, median > 0 && !steady
	switch {
	case v.Irregular:
		return
	case median > 0:
		v.Usual = median
	default:
		v.Usual = f.Lifetime
	}
	if v.Usual == 0 {
		return
	}
	// Who was awake for longer than it usually sleeps begins anew.
	if v.Next = f.checkedIn().Add(v.Usual); !v.Next.After(f.Last) {
		v.Next = f.Last.Add(v.Usual)
	}
}

// checkedIn is the first message after the device last slept, as far as is known.
func (f *Facts) checkedIn() time.Time {
	return f.Last.Add(-time.Duration(f.Beats.began) * time.Second)
}

func (f *Facts) put(deadline time.Time) time.Time {
	if f.Defer == nil {
		return deadline
	}
	return f.Defer(f.Last, deadline)
}

// Hour is one of the clock's, in UTC.
type Hour struct {
	From  time.Time
	Heard bool
}

// Hours are the last 24, the oldest first; the newest is under way. Of a device of which
// nothing was noted there are none.
func (f *Facts) Hours(now time.Time) []Hour {
	if f.Beats.IsZero() {
		return nil
	}
	bits := f.Beats.hoursAt(f.Last, now)
	from := now.UTC().Truncate(time.Hour)
	hours := make([]Hour, HoursKept)
	for i := range hours {
		ago := HoursKept - 1 - i
		hours[i] = Hour{from.Add(-time.Duration(ago) * time.Hour), bits>>ago&1 == 1}
	}
	return hours
}
