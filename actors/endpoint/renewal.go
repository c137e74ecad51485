package endpoint

import (
	"slices"
	"strconv"
	"time"

	"dormouse/actors/internal/renewal"
	"dormouse/actors/observe"
	"dormouse/codec/exchange"
	"dormouse/codec/format"
	"dormouse/codec/lwm2m"
	"dormouse/codec/query"
	"dormouse/internal/domain/gateway"
	"dormouse/internal/util/timing"
)

// Package renewal decides when a quiet observation is renewed. Its state is part of the observation's
// mark in the contact record, so an ordinary message reads and writes no further record for it. To renew
// an observation, the endpoint makes it Pending, and restore.go sends the request.

// The least times between two durable timers that look for a missed pmax. An end device needs the timer,
// because the messages of its gateway do not load it. Any other device is also checked at each of its messages.
const (
	endDeviceCheck = 30 * time.Second
	onlineCheck    = 15 * time.Minute
)

// keepsRenewals reports whether the contact record can store the state of renewals.
func (e observeWork) keepsRenewals() bool { return e.shard.Env.level() >= format.Fifth }

// renewalFacts returns the facts that all observations of the device share.
func (e observeWork) renewalFacts(now time.Time) renewal.Facts {
	c := &e.carrier().at
	return renewal.Facts{
		Now: now, Serving: e.shard.resumed, Heard: c.LastContact, Window: c.awakeFor(e.shard.Env.Settings()),
		Lifetime: time.Duration(min(c.Lifetime, maxLifetime)) * time.Second,
	}
}

// fullHandshake takes note that the device, and each of its end devices, may have lost its observations.
// It must not be called for a resumed DTLS session, which keeps them.
func (e observeWork) fullHandshake(now time.Time, fx *Effects) {
	e.noteSign(now, (*renewal.State).Handshake, fx)
}

// beforeUpdate takes note of the first Update since this node serves the shard, if the session has a
// Connection ID. Such a device reconnects without any handshake after it has failed to reach the server.
func (e observeWork) beforeUpdate(now time.Time, fx *Effects) {
	if e.at.LastUpdate.Before(e.shard.resumed) && e.conn().Peer().CanRoam {
		e.noteSign(now, (*renewal.State).ServerRestarted, fx)
	}
}

// unknownToken takes note of a notification for which the server has no observation. After the restore of
// a backup, its observation may have replaced one that the server knows.
func (e observeWork) unknownToken(now time.Time, fx *Effects) {
	if slices.ContainsFunc(e.at.Marks, func(m observe.Mark) bool { return !m.At.IsZero() && m.At.Before(e.shard.resumed) }) {
		e.noteSign(now, (*renewal.State).UnknownToken, fx)
	}
}

// DoubtObservations makes the observations of a contact record from a backup quiet, so that they are renewed
// when the device is next heard. It needs format level 5.
func (c *Contact) DoubtObservations(now time.Time) {
	for i := range c.Marks {
		if m := &c.Marks[i]; c.Registered && !m.At.IsZero() && !m.At.After(now) { // the others are Pending
			m.Renewal.Restored(&renewal.Facts{Now: now})
		}
	}
}

// A lossSign tells the state of an observation that the device may have lost it.
type lossSign func(*renewal.State, *renewal.Facts)

// noteSign applies a sign to all observations of the device and of its end devices.
func (e observeWork) noteSign(now time.Time, sign lossSign, fx *Effects) {
	if !e.known || !e.at.Registered {
		return
	}
	e.gateway().visitAll(now, fx, func(_ gateway.Entry, m *member) { m.observer().noteSign(now, sign, fx) })
	if !e.keepsRenewals() {
		e.renewWithoutState(now, sign)
		return
	}
	facts := e.renewalFacts(now)
	for i := range e.at.Marks {
		// A mark without a time, or with a time in the future, belongs to a Pending observation.
		if m := &e.at.Marks[i]; (!m.At.IsZero() || m.Renewal.IsRenewing()) && !m.At.After(now) {
			facts.Confirmed, e.saveContact = m.At, true
			sign(&m.Renewal, &facts)
		}
	}
}

func (e observeWork) TimerFired(now time.Time, _ *Effects) {
	switch {
	case !e.at.Registered || len(e.at.Marks) == 0:
	case e.keepsRenewals():
		e.followPeriods(now) // the observations may be older than format level 5
	default:
		e.renewWithoutState(now, nil)
	}
}

// renewQuiet ends each event. It makes the observations Pending whose renewal is due, and arms the timer for the others.
func (e observeWork) renewQuiet(now time.Time, fx *Effects) {
	if len(e.at.Marks) == 0 || !e.at.Registered {
		return
	}
	if e.saveRegistration && e.keepsRenewals() {
		e.followPeriods(now)
	}
	if !slices.ContainsFunc(e.at.Marks, func(m observe.Mark) bool { return m.Renewal.IsWatched() }) || e.Suspended() {
		return
	}
	facts := e.renewalFacts(now)
	for i := range e.at.Marks {
		s := &e.at.Marks[i].Renewal
		facts.Confirmed = e.at.Marks[i].At
		before := *s
		switch {
		case s.IsRenewing():
			e.repeatRenewal(now, s, fx)
		case !s.Advance(&facts):
			e.armForRenewal(s, &facts, fx)
		case i >= len(e.reg().Observations) || e.reg().Observations[i].Pending: // the server asks for it anyway
			*s = renewal.State{}
		default:
			e.renew(i)
			if e.at.Asleep && before.AwaitsHandshakeGrace(&facts) { // it has sent nothing since its handshake
				e.summarize()
				e.knock(now)
			}
		}
		e.saveContact = e.saveContact || *s != before
	}
}

// repeatRenewal has an unanswered renewal sent again if a handshake has called for that, or arms the durable timer
// for the time of that repetition.
func (e observeWork) repeatRenewal(now time.Time, s *renewal.State, fx *Effects) {
	isDue := s.Repeat(now)
	if isDue && e.at.Asleep { // otherwise the device has sent a message, which has led to the request
		e.knock(now)
	}
	if at := s.RepeatAt(); !at.IsZero() {
		e.armFor(now, at, fx)
	}
}

// Commit keeps the durable timer armed while a renewal is in flight to a device that never sleeps. The
// retransmissions exist only in memory, so after a restart it is the timer that has the request sent again.
// Except for one early check, the timer allows for the pause that follows an unanswered request.
func (e observeWork) Commit(now time.Time, fx *Effects) {
	t, isObserving := e.task.(*observeTask)
	if !isObserving || !e.carrier().at.online(e.shard.Env.Settings()) {
		return
	}
	i := e.reg().Observations.ByToken(t.token[:])
	if i < 0 {
		return
	}
	s := e.markOf(i).Renewal
	at := s.CheckAt()
	if !at.After(now) {
		at = t.since.Add(exchange.MaxTransmitWait + knockPause(t.since.Sub(e.at.LastContact)))
	}
	if s.IsRenewing() && at.After(now) {
		e.armFor(now, at, fx)
	}
}

// armForRenewal arms the durable timer if no message of the device can be relied on to bring the next decision.
func (e observeWork) armForRenewal(s *renewal.State, facts *renewal.Facts, fx *Effects) {
	now, isEndDevice := facts.Now, e.at.Gateway != 0
	if at := s.RenewAt(facts); !at.IsZero() {
		isAwake, neverSleeps := e.awake(now), facts.Window == 0
		if isEndDevice || isAwake && neverSleeps || (isAwake || neverSleeps) && s.AwaitsHandshakeGrace(facts) {
			e.armFor(now, at, fx)
		}
	}
	switch at := s.OverdueAt(facts); {
	case at.IsZero():
	case isEndDevice && at.After(now):
		e.armFor(now, timing.Max(at, now.Add(endDeviceCheck)), fx)
	case isEndDevice: // its gateway sleeps, or the renewal has a pause
		e.armFor(now, now.Add(min(max(now.Sub(at), endDeviceCheck), onlineCheck)), fx)
	case facts.Window == 0 && at.After(now):
		e.armFor(now, timing.Max(at, now.Add(onlineCheck)), fx)
	}
}

// renew has observation i requested again.
func (e observeWork) renew(i int) {
	e.rests().drop(i)
	e.reg().Observations[i].Pending, e.saveRegistration = true, true
	e.mark(i, observe.Mark{})
}

// followPeriods copies the pmax of each observation from the registration into its mark.
func (e observeWork) followPeriods(now time.Time) {
	r, facts := e.reg(), e.renewalFacts(now)
	for i := range min(len(r.Observations), len(e.at.Marks)) {
		m := &e.at.Marks[i]
		before := m.Renewal
		facts.Confirmed = m.At
		m.Renewal.SetPeriod(r.maxPeriod(&r.Observations[i]), &facts)
		e.saveContact = e.saveContact || m.Renewal != before
	}
}

// renewWithoutState is for the format levels below 5, which can store neither a wait nor a pause. It renews
// at once, and only where a loss is likely. It runs at a sign, and at the durable timer with a nil sign.
func (e observeWork) renewWithoutState(now time.Time, sign lossSign) {
	if len(e.at.Marks) == 0 || e.Suspended() {
		return
	}
	r, facts := e.reg(), e.renewalFacts(now)
	for i := range r.Observations {
		o := &r.Observations[i]
		if facts.Confirmed = e.markOf(i).At; o.Pending || facts.Confirmed.IsZero() {
			continue
		}
		s := renewal.Assume(r.maxPeriod(o), o.Since, facts.Confirmed)
		if sign != nil {
			sign(&s, &facts)
		}
		if s.AwaitsHandshakeGrace(&facts) || s.Advance(&facts) {
			e.renew(i)
		}
	}
}

// maxPeriod returns the longest time between two notifications of an observation, or 0 if the server
// knows of no limit. A composite observation has the shortest pmax of its paths.
func (r *Registration) maxPeriod(o *observe.Observation) (shortest time.Duration) {
	defaultMin, defaultMax := r.defaultPeriods()
	if o.Pending || len(r.Attributes) == 0 && o.Query == "" && defaultMax == 0 {
		return 0
	}
	for _, p := range o.Paths {
		// The attributes of the request come first. Then each path inherits those of the one above it.
		// The device's default periods come last.
		var inForce []query.Attribute
		if !r.Version.Less(lwm2m.V1_2) {
			inForce = attributes(o.Query)
		}
		for n := p.Len(); n > 0; n-- {
			inForce = append(inForce, r.heldAttributes(p.Prefix(n))...)
		}
		// A device ignores a pmax that is 0 or below pmin (OMA Core 5.1.2).
		if pmax := period(inForce, "pmax", defaultMax); pmax > 0 && pmax >= period(inForce, "pmin", defaultMin) && (shortest == 0 || pmax < shortest) {
			shortest = pmax
		}
	}
	return shortest
}

// period finds the first notification attribute in list with the given name, such as "pmax", and converts its
// value in seconds to a duration. It returns byDefault if list has no such attribute.
func period(list []query.Attribute, name string, byDefault time.Duration) time.Duration {
	i := slices.IndexFunc(list, func(a query.Attribute) bool { return a.Name == name })
	if i < 0 {
		return byDefault
	}
	seconds, _ := strconv.ParseUint(list[i].Value, 10, 32) // too large a number gives the largest
	return time.Duration(seconds) * time.Second
}

// QuietObservations reports for each observation of the registration whether the device may have lost
// it: the device has confirmed it, but not since a handshake, or not for twice its pmax. c is the
// device's contact record, and listens says whether the device is believed to be awake at now.
func (r *Registration) QuietObservations(c *Contact, now time.Time, listens bool) []bool {
	quiet := make([]bool, len(r.Observations))
	for i := range min(len(quiet), len(c.Marks)) {
		o, m := &r.Observations[i], &c.Marks[i]
		if o.Pending {
			quiet[i] = m.Renewal.IsRenewing()
			continue
		}
		pmax := r.maxPeriod(o)
		overdue := m.At.Add(2 * pmax)
		quiet[i] = m.Renewal.HasSign() || pmax > 0 && now.After(overdue) && (listens || c.LastContact.After(overdue))
	}
	return quiet
}

// MissesNotifications reports whether the device is heard, but has not sent a notification that its pmax
// demands, or has not confirmed a renewal. It knows that from format level 5 on.
func (c *Contact) MissesNotifications() bool {
	return c.Registered && !c.Suspended && slices.ContainsFunc(c.Marks, func(m observe.Mark) bool { return m.Renewal.IsFailing(c.LastContact) })
}

// longestWakeUp is how long after a DTLS handshake the messages of a queue-mode device are attributed to the same wake-up.
const longestWakeUp = 2 * time.Minute

// AwaitsRenewal reports whether the device may have lost an observation at a DTLS handshake, and a pause delays the
// renewal although the device has been heard since without a further handshake. It knows that from format level 5 on.
func (c *Contact) AwaitsRenewal() bool {
	var wakeUp time.Duration
	if c.Queue {
		wakeUp = longestWakeUp
	}
	return c.Registered && !c.Suspended && slices.ContainsFunc(c.Marks, func(m observe.Mark) bool { return m.Renewal.IsPostponed(c.LastContact, wakeUp) })
}
