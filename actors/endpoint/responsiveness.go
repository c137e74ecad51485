package endpoint

import (
	"time"

	"dormouse/codec/format"
)

// A device that announces no sleep and leaves a request unanswered may be broken, asleep or behind a NAT. It is called
// not responding only if it used to respond in the same situation. The state is for people, and raises no alarm.

// silenceBefore returns for how long the device had been silent when the request began. It returns false if the device
// has sent a message since then, which may be the only reason why it is listening.
func (e *Endpoint) silenceBefore(request *outgoing) (silence time.Duration, isUnbroken bool) {
	silence = request.since.Sub(e.at.LastContact)
	return silence, silence >= 0
}

// responded is contacted for a message that acknowledges or answers the request in flight.
func (e *Endpoint) responded(now time.Time) {
	c := e.connOwner()
	var silence time.Duration
	if c.task != nil && c.task.out().since.Before(now) { // a request that is resumed after a restart has lost its time
		silence, _ = c.silenceBefore(c.task.out())
	}
	e.contacted(now)
	if c.isAlwaysOn() && e.shard.Env.FormatLevel() >= format.Ninth {
		c.at.Reach = c.at.Reach.Responded(silence)
	}
}

// noteUnheard takes note of a request that the device has not even acknowledged.
func (e *Endpoint) noteUnheard(request *outgoing) {
	silence, isUnbroken := e.silenceBefore(request)
	if isUnbroken && e.at.Reach.ExpectsResponse(silence) {
		e.at.NotResponding = true
	}
}

// endNotResponding is called for each message. A device that returns may just have slept, so it must prove again that it
// listens. A response to the server's next attempt does that at once.
func (c *Contact) endNotResponding() {
	if c.NotResponding {
		c.NotResponding = false
		c.Reach = 0
	}
}
