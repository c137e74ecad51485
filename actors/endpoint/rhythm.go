package endpoint

import (
	"time"

	"dormouse/codec/format"
	"dormouse/codec/rhythm"
)

// noteRhythm adds a message from the device to its check-in pattern. It must be called before LastContact is updated.
func (e *Endpoint) noteRhythm(now time.Time) {
	if e.shard.Env.level() < format.Second {
		return
	}
	if e.at.Traced != 0 {
		e.updateTracing(now)
	}
	lost := time.Duration(silentMinutes(e.at.Lifetime)) * time.Minute
	e.at.Beats.Heard(e.at.LastContact, now, e.at.awakeFor(e.shard.Env.Settings()), lost)
}

// Rhythm returns the facts from which rhythm.At determines whether the device is asleep, late or lost. outages are the
// outages of the device's shard. The field Silence is derived from the registration lifetime. If the device has a
// required interval configured, the caller must overwrite Silence, because the contact record does not have that
// setting.
func (c *Contact) Rhythm(node *Config, outages Outages) rhythm.Facts {
	return rhythm.Facts{
		Beats: c.Beats, Last: c.LastContact,
		Lifetime:    time.Duration(min(c.Lifetime, maxLifetime)) * time.Second,
		Silence:     time.Duration(silentMinutes(c.Lifetime)) * time.Minute,
		Window:      c.awakeFor(node),
		Unreachable: c.Asleep || !c.Registered || !c.hasWayBack(),
		Suspended:   c.Suspended, SignedOff: c.SignedOff || c.Gateway != 0 && !c.Registered,
		Defer: outages.Defer,
	}
}
