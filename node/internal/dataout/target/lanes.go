package target

import (
	"cmp"
	"errors"
	"math"
	"sync"

	"dormouse/codec/ids"
	"dormouse/node/internal/dataout/feed"
)

// sendInLanes is Target.Send for servers that acknowledge each message alone. It calls send for up
// to width messages at a time. All messages of a device are in one lane, which waits for each
// acknowledgement and ends at its first failure. So no message overtakes one of its device.
//
// After a refusal the lanes still send the messages before it, so that the refusal is about the
// first message that is not acknowledged. After any other error they start no more.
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

// Width is how many messages a target takes with one wait for its server. Smaller batches would only
// lower the throughput.
type Width struct {
	Messages     int
	OnePerDevice bool
}

// Width returns that of the Config's target.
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
	return Width{math.MaxUint16, false} // any batch is one write
}

// laneRun is what the lanes of one batch share.
type laneRun struct {
	mu           sync.Mutex
	acknowledged []bool
	end          int   // the index of the first refused message
	refusal      error // of that message
	failure      error // the first error that is about the target
}

func (r *laneRun) mayStart(i int) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return i < r.end && r.failure == nil
}

func (r *laneRun) record(i int, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, refused := errors.AsType[*RefusedError](err)
	switch {
	case err == nil:
		r.acknowledged[i] = true
	case refused && i < r.end:
		r.end, r.refusal = i, err
	case !refused && r.failure == nil:
		r.failure = err
	}
}
