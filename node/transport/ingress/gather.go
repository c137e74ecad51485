package ingress

import "time"

// gathering decides how long a socket's reader lets datagrams accumulate in the kernel before it reads
// them. Every batch, however small, wakes several goroutines and costs a disk sync. Under steady load
// the reader therefore reads at intervals, like a network card that moderates its interrupts. Isolated
// datagrams are read immediately, and so are the datagrams of a few peers that wait for each response.
type gathering struct {
	longest time.Duration // maximum interval between reads; 0 disables waiting
	last    time.Time     // when the socket was last found empty
	count   int           // datagrams read since last
	waited  bool          // whether the reader waited before reading these datagrams
	futile  int           // consecutive waits that yielded too few datagrams
	resume  time.Time     // the reader does not wait again before this time

	slack func(time.Time) time.Duration // see Options.Slack
}

const (
	// fullBatch is the number of datagrams that is enough to amortize the cost of a batch. Under heavy
	// load, the reader waits only as long as this many datagrams take to arrive.
	fullBatch = 128
	// leastBatch, maxFutile and restAfterFutile turn off batching when it does not pay. A wait for more
	// datagrams is futile if it yields fewer than leastBatch of them. After maxFutile futile waits in a row,
	// the socket's reader reads without waiting for the duration restAfterFutile.
	leastBatch      = 4
	maxFutile       = 2
	restAfterFutile = 250 * time.Millisecond
)

// after records that the socket's reader has just read n datagrams. It returns how long the reader should let
// more datagrams accumulate before the next read. The argument emptied tells whether the read drained the
// socket; if it did not, the result is 0.
func (g *gathering) after(now time.Time, n int, emptied bool) time.Duration {
	g.count += n
	if !emptied {
		return 0
	}
	count := g.count
	took := now.Sub(g.last)
	waited := g.waited
	g.count = 0
	g.last = now
	g.waited = false
	if count >= leastBatch {
		g.futile = 0
	} else if waited {
		g.futile++
	}
	if g.futile == maxFutile {
		g.futile = 0
		g.resume = now.Add(restAfterFutile)
	}
	gap := took / time.Duration(max(count, 1)) // average time between two datagrams
	if gap > g.longest/leastBatch || now.Before(g.resume) {
		if g.slack != nil {
			return min(g.slack(now), gap*fullBatch)
		}
		return 0
	}
	g.waited = true
	return min(g.longest, gap*fullBatch)
}
