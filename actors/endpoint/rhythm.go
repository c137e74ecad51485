package endpoint

import (
	"time"

	"dormouse/internal/domain/checkin"
)

// noteRhythm adds the arrival of a message to the statistics that predict when the device will next wake up. It must be
// called before Contact.LastContact is updated.
func (e *Endpoint) noteRhythm(now time.Time) {
	if e.at.Traced != 0 {
		e.updateTracing(now)
	}
	e.saveHeardHours(now)
	lost := time.Duration(silentMinutes(e.at.Lifetime)) * time.Minute
	e.at.Beats.Heard(e.at.LastContact, now, e.at.awakeFor(e.shard.Env.Settings()), lost)
}

// Rhythm returns the timing data needed to decide whether a silent device is asleep, late or lost. Pass the outages of
// the device's shard.
//
// The result's Silence field is a default based on the registration lifetime. The caller must overwrite it if the
// device has its own limit, because c does not hold that setting.
func (c *Contact) Rhythm(node *Config, outages Outages) checkin.Facts {
	return checkin.Facts{
		Beats: c.Beats, Last: c.LastContact,
		Lifetime:    time.Duration(min(c.Lifetime, maxLifetime)) * time.Second,
		Silence:     time.Duration(silentMinutes(c.Lifetime)) * time.Minute,
		Window:      c.awakeFor(node),
		Unreachable: c.Asleep || !c.Registered || !c.hasWayBack(),
		Suspended:   c.Suspended, SignedOff: c.SignedOff || c.Gateway != 0 && !c.Registered,
		SleepAssumed:  c.Asleep && c.Gateway == 0 && c.online(node),
		NotResponding: c.NotResponding,
		Defer:         outages.Defer,
	}
}
