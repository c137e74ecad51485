package dtls

// perCore is the base rate in handshakes per second for each core. At this rate, the handshakes and the
// Registers that follow them use a third to a half of the core.
const perCore = 1000

// These are the CPU utilization thresholds that control the DTLS handshake rate. The rate rises below
// raiseBelow and falls above lowerAbove. In between it stays constant, so that measurement noise does not
// affect it. The rate drops below its initial value (see BaseRate) only above scarceAbove.
const (
	raiseBelow  = 0.5
	lowerAbove  = 0.65
	scarceAbove = 0.8
)

const (
	// maxRateFactor limits the handshake rate to the range from BaseRate/maxRateFactor to
	// BaseRate*maxRateFactor. The lower limit lets devices connect even if other processes use all of the CPU. The
	// upper limit keeps the rate from rising indefinitely when ClientHellos are waiting for something other than CPU
	// time.
	maxRateFactor = 4
	// maxRaise is the largest factor by which the handshake rate may rise in one adjustment. The CPU cost of
	// a handshake shows up only some time after it has started, so larger steps could overshoot.
	maxRaise = 1.5
	// longestWait is the longest time in seconds that a queued ClientHello should have to wait when the
	// handshake rate is lowered below its initial value. Lowering the rate further would not help: waiting
	// clients retransmit, which costs the CPU time that was saved, and eventually they give up.
	longestWait = 2
)

// CPULoad describes the node's load since the previous adjustment of the handshake rate.
type CPULoad struct {
	Cores float64 // the cores that the node may use; a container's limit can be fractional
	Free  float64 // the unused fraction of Cores, from 0 to 1

	Waiting int  // the number of queued hellos
	Behind  bool // the node's backlog is already slowing handshakes down
}

// BaseRate returns the initial handshake rate per second for a node with the given number of cores. It
// applies at the start of each connection storm.
func BaseRate(cores float64) int { return max(maxRateFactor, int(cores*perCore)) }

// NextRate returns the handshake rate for the next period, given the current rate and the measured load. It
// estimates the CPU cost of a handshake as if handshakes caused all of the load. That estimate is too high,
// so the rate approaches its target in several steps and does not overshoot.
func NextRate(rate int, l CPULoad) int {
	base := BaseRate(l.Cores)
	switch {
	case l.Waiting == 0:
		return base
	case l.Behind:
		return rate
	}
	current := float64(rate)
	full := current / max(1-l.Free, 0.01) // the rate that would use all of the CPU
	next := min(max(current, full*raiseBelow), full*lowerAbove)
	next = max(next, min(float64(base), full*scarceAbove))
	next = min(next, current*maxRaise)
	return min(max(int(next+0.5), base/maxRateFactor, min(base, l.Waiting/longestWait)), base*maxRateFactor)
}
