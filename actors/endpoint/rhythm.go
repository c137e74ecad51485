package endpoint

import (
	"time"

	"dormouse/codec/format"
	"dormouse/codec/rhythm"
)

// beat takes note of a message of the device, before it counts as the last one.
func (e *Endpoint) beat(now time.Time) {
	if e.shard.Env.level() < format.Second {
		return
	}
	if e.at.Traced != 0 {
		e.tracing(now)
	}
	lost := time.Duration(silentMinutes(e.at.Lifetime)) * time.Minute
	e.at.Beats.Heard(e.at.LastContact, now, e.at.awakeFor(e.shard.Env.Settings()), lost)
}

// Rhythm are the facts of a contact for rhythm.At. A device whose settings say how long it
// may be silent has that in its registration: set Silence for it. Outages are those of its
// shard.
func (c *Contact) Rhythm(node *Config, outages Outages) rhythm.Facts {
	return rhythm.Facts{
		Beats: c.Beats, Last: c.LastContact,
		Lifetime:    time.Duration(min(c.Lifetime, maxLifetime)) * time.Second,
		Silence:     time.Duration(silentMinutes(c.Lifetime)) * time.Minute,
		Window:      c.awakeFor(node),
		Unreachable: c.Asleep || !c.Registered || c.Secured && !c.isConnected(),
		Suspended:   c.Suspended, SignedOff: c.SignedOff || c.Gateway != 0 && !c.Registered,
		Defer: outages.Defer,
	}
}
