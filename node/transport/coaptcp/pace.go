package coaptcp

import (
	"sync"
	"time"

	"dormouse/internal/util/timing"
)

// This file limits the rate of local frames, which are the frames that the relay handles without an endpoint: signals
// such as Pings, empty messages, and rejected requests. A full inbox stops a client that sends too many other frames, but
// local frames never enter the inbox. After a batch of local frames, a connection therefore waits for its next turn in a
// queue that all connections of the node share. This bounds the CPU time that such clients can use.
const (
	// framesPerTurn is how many local frames a connection may send before it must wait for its next turn.
	framesPerTurn = 100
	// turnInterval is the time between the turns of any two connections of a node.
	turnInterval = time.Millisecond
	// countingPeriod is the time after which a connection's local frames are forgotten. A device that only keeps its
	// connection alive therefore never waits for a turn.
	countingPeriod = time.Minute
)

// localFrames counts the local frames of one connection.
type localFrames struct {
	count int
	since time.Time
}

// add counts a frame, and reports whether the connection has used up its turn.
func (f *localFrames) add(now time.Time) (needsTurn bool) {
	if f.count == framesPerTurn || now.Sub(f.since) > countingPeriod {
		*f = localFrames{since: now}
	}
	f.count++
	return f.count == framesPerTurn
}

// turnQueue gives out the turns of a node in the order of the requests.
type turnQueue struct {
	mu   sync.Mutex
	last time.Time // the newest turn that has been given out
}

// reserve returns how long the caller must wait for its turn.
func (q *turnQueue) reserve(now time.Time) time.Duration {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.last = timing.Max(q.last, now)
	q.last = q.last.Add(turnInterval)
	return q.last.Sub(now)
}
