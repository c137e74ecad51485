package checkin

import "time"

// Reach is the evidence that a device listens between its own messages: the longest silence after which it has responded
// to a request. The mere absence of queue mode proves nothing, because many devices sleep without announcing it, or sit
// behind a NAT that forgets them.
//
// The value is 1 plus the silence in whole seconds, up to MaxReach. The zero value means that there is no evidence.
type Reach uint8

// MaxReach is the Reach of a device that has responded after a silence longer than any awake time of queue mode.
const MaxReach = Reach(1 + leastSilence/time.Second)

// reachMargin is added to twice the proven silence, to give the silence up to which a response is expected.
const reachMargin = 5 * time.Second

// Responded returns the Reach after the device has responded to a request that was sent the given time after its last
// message. A request that directly follows a message proves nothing, because a sleeping device responds to it too.
func (r Reach) Responded(silence time.Duration) Reach {
	if silence <= 0 {
		return r
	}
	return max(r, Reach(1+min(silence, leastSilence)/time.Second))
}

// ExpectsResponse reports whether the device used to respond after a silence like the given one, so that sleep does not
// explain a missing response.
func (r Reach) ExpectsResponse(silence time.Duration) bool {
	return r == MaxReach || r != 0 && silence <= 2*time.Duration(r-1)*time.Second+reachMargin
}
