package checkin

import "time"

// State describes whether a device is reachable and checks in on time. Its values are the names used in
// the API.
type State string

const (
	Awake     State = "awake"     // the device is listening for a limited time
	AlwaysOn  State = "alwaysOn"  // the device is always listening
	Asleep    State = "asleep"    // the device is asleep or not responding, but is not overdue
	Late      State = "late"      // the device has missed its expected check-in
	Lost      State = "lost"      // the device has been silent for longer than allowed
	NeverSeen State = "neverSeen" // the device has never contacted the server
	Suspended State = "suspended" // an operator has suspended the device, so the server rejects it
	SignedOff State = "signedOff" // the device has deregistered itself

	NotResponding State = "notResponding" // the device used to respond between its check-ins, and has stopped doing so
)

// States lists all device states, roughly starting with those most likely to need an operator's attention. Nodes
// exchange counts in this order, so a new state must be added at the end.
var States = []State{Lost, Late, NeverSeen, Suspended, SignedOff, Asleep, Awake, AlwaysOn, NotResponding}

// Facts is the input from which the function [At] computes a device's check-in state, such as asleep or late.
// Nearly all of it comes from the small record that is rewritten for every message of the device.
type Facts struct {
	Beats Beats
	Last  time.Time // the time of the device's last message; zero if there was none

	Lifetime time.Duration // the registration's lifetime; 0 if unlimited
	Silence  time.Duration // the length of silence after which the device is lost; 0 for never
	Window   time.Duration // how long the device listens after a message; 0 if it always listens

	Unreachable bool // not listening regardless of Window, because a request was lost or there is no session
	Suspended   bool
	SignedOff   bool

	SleepAssumed  bool // the device has announced no sleep, and is Unreachable only until the server hears from it
	NotResponding bool // a request went unanswered although its Reach expected a response

	// Defer postpones a deadline that is measured from a message at time from, by the time during which
	// the server could not receive the device's messages. It is nil if there was no such outage.
	Defer func(from, deadline time.Time) time.Time
}

// tolerance returns how long after its expected check-in a device still counts as on time: a tenth of its
// usual check-in interval (the argument gap), but at least two minutes.
func tolerance(gap time.Duration) time.Duration { return max(gap/10, 2*time.Minute) }

// View is a device's check-in state at one point in time. Times that are unknown or do not apply to the
// state are zero.
type View struct {
	State      State
	Since      time.Time // when the state began: the missed check-in for Late, and LostAt for Lost
	AwakeUntil time.Time // for Awake, when the device stops listening unless it sends again
	Next       time.Time // the estimated time of the next check-in; in the past for Late
	LostAt     time.Time // when the device becomes lost unless it sends a message

	// Usual is the interval between check-ins on which Next is based. It is the median of the recent
	// intervals, or the registration's lifetime while too few are known. Usual and Next are zero for an
	// Irregular device.
	Usual     time.Duration
	Regular   bool // the median is known and the intervals are similar
	Irregular bool // the intervals differ by more than a factor of three
}

// At computes the state of the device described by f at the time now, and estimates its next check-in.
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
		v.State = SignedOff
		v.Since = f.Last
		return v
	}
	f.estimate(&v)
	if f.Silence > 0 {
		v.LostAt = f.put(f.Last.Add(f.Silence))
	}
	sleeps := f.Last // when the device stops listening
	if !f.Unreachable {
		sleeps = sleeps.Add(f.Window)
	}
	switch listens := !f.Unreachable && (f.Window == 0 || !now.After(sleeps)); {
	case !v.LostAt.IsZero() && now.After(v.LostAt):
		v.State = Lost
		v.Since = v.LostAt
		v.Next = time.Time{}
	case listens && f.Window > 0:
		v.State = Awake
		v.Since = f.checkedIn()
		v.AwakeUntil = sleeps
	case !v.Next.IsZero() && now.After(f.put(v.Next.Add(tolerance(v.Usual)))):
		v.State = Late
		v.Since = v.Next
	case listens:
		v.State = AlwaysOn
	case f.SleepAssumed && f.NotResponding:
		v.State = NotResponding
		v.Since = f.Last
	default:
		v.State = Asleep
		v.Since = sleeps
	}
	return v
}

// MissedAt returns when the device becomes late or lost if it sends no further message, or zero if that never
// happens.
//
// The function [At] expects the next check-in one usual interval after the last check-in. MissedAt counts
// from the last message of any kind instead, because that message may follow a restart, with which the device
// begins a new check-in cycle.
func (f *Facts) MissedAt() (at time.Time) {
	if f.Last.IsZero() {
		return at
	}
	var v View
	f.estimate(&v)
	if v.Usual > 0 {
		at = f.put(f.Last.Add(v.Usual + tolerance(v.Usual)))
	}
	if lost := f.put(f.Last.Add(f.Silence)); f.Silence > 0 && (at.IsZero() || lost.Before(at)) {
		at = lost
	}
	return at
}

// estimate fills in the fields of v that predict the next check-in: Usual, Next, Regular and Irregular.
func (f *Facts) estimate(v *View) {
	median, steady := f.Beats.Usual()
	v.Regular = steady
	v.Irregular = median > 0 && !steady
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
	// If the device stayed awake for longer than its usual interval, measure from its last message.
	v.Next = f.checkedIn().Add(v.Usual)
	if !v.Next.After(f.Last) {
		v.Next = f.Last.Add(v.Usual)
	}
}

// checkedIn returns the time of the device's last known check-in, which is its first message after it
// last slept.
func (f *Facts) checkedIn() time.Time {
	return f.Beats.LastCheckIn(f.Last)
}

func (f *Facts) put(deadline time.Time) time.Time {
	if f.Defer == nil {
		return deadline
	}
	return f.Defer(f.Last, deadline)
}

// Hour records whether a device sent a message during the clock hour that begins at From, in UTC.
type Hour struct {
	From  time.Time
	Heard bool
}

// Hours returns the device's activity in the last 24 clock hours, oldest first and ending with the
// current hour. It returns nil if no message has been recorded.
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
