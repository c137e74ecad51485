package observe

import (
	"time"

	"dormouse/internal/util/timing"
)

// A device that never sleeps, and that has a session or a connection, is listening. It may send nothing for a day after it
// has lost an observation, so the server does not wait for a message from it.

// QuietAt returns the time at which the silence of a listening device calls for a renewal. It returns the zero time if
// nothing is known about when the next notification should come, or if the renewal has already been planned.
func (s *RenewalState) QuietAt(f *RenewalFacts) time.Time {
	if s.expectedGap() == 0 || s.silenceWait != 0 {
		return time.Time{}
	}
	// The silence may be due to an outage of the server, so the device gets the time to notify after that.
	return timing.Max(s.OverdueAt(f), f.Serving.Add(min(s.expectedGap(), longestWait)))
}

// IsQuiet reports whether the time of QuietAt has come.
func (s *RenewalState) IsQuiet(f *RenewalFacts) bool {
	at := s.QuietAt(f)
	return !at.IsZero() && !f.Now.Before(at)
}

// PlanRenewal has the observation renewed at the given time, within its allowance, unless a notification arrives first.
func (s *RenewalState) PlanRenewal(at time.Time) { s.silenceWait = instantOf(at.Truncate(time.Second)) }

// RenewalPacer spreads the renewals that the server starts on its own for the devices of one shard.
type RenewalPacer struct{ next time.Time }

const renewalsPerSecond = 20

// Reserve returns the time for one more renewal.
func (p *RenewalPacer) Reserve(now time.Time) time.Time {
	if p.next.Before(now) || p.next.Sub(now) > day { // the clock may have been set back
		p.next = now
	}
	at := p.next
	p.next = at.Add(time.Second / renewalsPerSecond)
	return at
}
