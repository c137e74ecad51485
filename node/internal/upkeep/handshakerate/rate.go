// Package handshakerate chooses how many DTLS handshakes a node begins in a second, by the CPU
// that is free. Next decides, a Meter measures, and a Governor joins the two. The package does
// not pace handshakes: node/dtlsfront does. docs/storms.md has the reasons.
package handshakerate

// perCore handshakes a second and their Registers take a third to a half of that core.
const perCore = 1000

// The shares of the CPU in use at which the rate changes. Between raiseBelow and lowerAbove it
// stays, so that noise does not move it. It falls below the base rate only beyond scarceAbove.
const (
	raiseBelow  = 0.5
	lowerAbove  = 0.65
	scarceAbove = 0.8
)

const (
	// The rate stays within a factor of span around the base rate. So other processes cannot
	// lock devices out, and hellos that wait for another reason cannot raise it for ever.
	span = 4
	// maxRaise bounds one step upwards, because the work of a handshake comes after its start.
	maxRaise = 1.5
	// Below the base rate, a hello may wait for longestWait seconds. Waiting clients repeat their hellos,
	// which takes the CPU that a lower rate would spare, and at last they give up.
	longestWait = 2
)

// Load is what a node has seen since the last decision.
type Load struct {
	Cores float64 // that the node may use; a container's limit can be a fraction
	Free  float64 // the share of Cores that nobody has used, 0 to 1

	Waiting int  // hellos that wait for their turn
	Behind  bool // the node's backlog slows handshakes already
}

// Base is the rate with which a storm begins.
func Base(cores float64) int { return max(span, int(cores*perCore)) }

// Next returns the rate that follows on rate. It reckons as if handshakes caused all load.
// They cause less, so the rate nears its goal in several steps and does not overshoot.
func Next(rate int, l Load) int {
	base := Base(l.Cores)
	switch {
	case l.Waiting == 0:
		return base
	case l.Behind:
		return rate
	}
	current := float64(rate)
	full := current / max(1-l.Free, 0.01) // the rate that would leave nothing free
	next := min(max(current, full*raiseBelow), full*lowerAbove)
	next = max(next, min(float64(base), full*scarceAbove))
	next = min(next, current*maxRaise)
	return min(max(int(next+0.5), base/span, min(base, l.Waiting/longestWait)), base*span)
}
