package ingress

import "time"

// gathering decides how long a reader lets datagrams gather in the kernel. Each batch wakes
// several goroutines and costs a sync, however small it is. So under steady load the reader
// looks at intervals, as a network card moderates its interrupts. A datagram that comes
// alone is read at once, and so are those of a few peers that wait for each answer.
type gathering struct {
	longest time.Duration // interval; 0: the reader never waits
	last    time.Time     // when the socket was last found empty
	count   int           // datagrams since then
	waited  bool          // for them
	futile  int           // waits in a row that brought too few
	resume  time.Time     // no wait before
}

const (
	// fullBatch datagrams share the cost well enough: under heavy load the interval is
	// as short as it takes them to come.
	fullBatch = 128
	// After maxFutile waits in a row that brought fewer than leastBatch, the reader does
	// not wait for restAfterFutile.
	leastBatch      = 4
	maxFutile       = 2
	restAfterFutile = 250 * time.Millisecond
)

// after takes a read of n datagrams, and returns how long to wait before the next one.
func (g *gathering) after(now time.Time, n int, emptied bool) time.Duration {
	if g.count += n; !emptied {
		return 0
	}
	count, took, waited := g.count, now.Sub(g.last), g.waited
	g.count, g.last, g.waited = 0, now, false
	if count >= leastBatch {
		g.futile = 0
	} else if waited {
		g.futile++
	}
	if g.futile == maxFutile {
		g.futile, g.resume = 0, now.Add(restAfterFutile)
	}
	gap := took / time.Duration(max(count, 1)) // between two datagrams
	if gap > g.longest/leastBatch || now.Before(g.resume) {
		return 0
	}
	g.waited = true
	return min(g.longest, gap*fullBatch)
}
