package target

import (
	"cmp"
	"errors"
	"math"
	"sync"

	"dormouse/codec/ids"
	"dormouse/node/service/dataout/feed"
)

// sendInLanes sends a batch of messages concurrently, while keeping each device's messages in order. It
// implements Target.Send for servers that acknowledge each message individually.
//
// Up to width goroutines call the function send. All messages of a device go to the same goroutine, which
// waits for each acknowledgement and stops at its first failure.
//
// If the server rejects a message, the other goroutines still send the messages that precede it in the batch.
// The returned *RefusedError therefore refers to the first unacknowledged message. After any other error, no
// further sends start.
func sendInLanes(batch []feed.Message, width int, send func(*feed.Message) error) (int, error) {
	lanes := make([][]int, min(width, len(batch)))
	laneOf := map[ids.Object]int{}
	for i := range batch {
		lane, known := laneOf[batch[i].Device]
		if !known {
			lane = len(laneOf) % len(lanes)
			laneOf[batch[i].Device] = lane
		}
		lanes[lane] = append(lanes[lane], i)
	}
	run := laneRun{end: len(batch), acknowledged: make([]bool, len(batch))}
	var running sync.WaitGroup
	for _, lane := range lanes[:min(len(laneOf), len(lanes))] {
		running.Go(func() {
			for _, i := range lane {
				if !run.mayStart(i) {
					return
				}
				run.record(i, send(&batch[i]))
			}
		})
	}
	running.Wait()
	for i, done := range run.acknowledged {
		switch {
		case !done && run.failure != nil:
			return i, run.failure
		case !done:
			return i, run.refusal
		}
	}
	return len(batch), nil
}

// Width describes how many messages a target can deliver in one round trip to its server. Sending
// smaller batches than this would only lower the throughput.
type Width struct {
	Messages     int
	OnePerDevice bool
}

// Width returns how many messages the Config's target can deliver in one round trip.
func (c Config) Width() Width {
	switch {
	case c.Type == "webhook" && c.Batch > 0:
		return Width{c.Batch, false}
	case c.Type == "webhook":
		return Width{cmp.Or(c.Connections, maxConnections), true}
	case c.Type == "mqtt":
		return Width{mqttLanes, true}
	case c.Type == "nats":
		return Width{natsLanes, true}
	}
	return Width{math.MaxUint16, false} // a batch of any size is sent in one write
}

// laneRun holds the progress of sending one batch of messages with sendInLanes. The goroutines that send the
// batch share it.
type laneRun struct {
	mu           sync.Mutex
	acknowledged []bool
	end          int   // index of the first rejected message, or the length of the batch
	refusal      error // the error for the rejected message at index end
	failure      error // the first error that concerns the target rather than a message
}

func (r *laneRun) mayStart(i int) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return i < r.end && r.failure == nil
}

// record stores the result of sending the message at index i of the batch.
func (r *laneRun) record(i int, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, refused := errors.AsType[*RefusedError](err)
	switch {
	case err == nil:
		r.acknowledged[i] = true
	case refused && i < r.end:
		r.end = i
		r.refusal = err
	case !refused && r.failure == nil:
		r.failure = err
	}
}
