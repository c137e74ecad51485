package decoders

import (
	"cmp"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"dormouse/actors/decoding"
	"dormouse/codec/ids"
	"dormouse/internal/domain/decoder"
	"dormouse/node/api"
	"dormouse/node/core/outbound"
)

// callTracker limits the concurrency of this node's decoder calls, and records their outcomes. Its
// methods are safe for concurrent use.
type callTracker struct {
	mu       sync.Mutex         // guards all fields; never held during a call
	starved  map[ids.Shard]bool // shards with a due value that are waiting for a free slot
	queues   map[decoding.Queue]*queueCalls
	underWay int // the number of calls that have not ended
	ended    Stats
}

// Stats counts a node's finished decoder calls by outcome, and the calls that are still in progress.
type Stats struct{ Answered, Refused, Failed, UnderWay uint64 }

// Stats returns the counts of this node's calls to decoders.
func (w *callTracker) Stats() Stats {
	w.mu.Lock()
	defer w.mu.Unlock()
	stats := w.ended
	stats.UnderWay = uint64(w.underWay)
	return stats
}

// countResult adds a finished call to a decoder service to the statistics.
func (w *callTracker) countResult(r *callResult) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case r.answer == nil:
		w.ended.Failed++
	case r.answer.Refused:
		w.ended.Refused++
	default:
		w.ended.Answered++
	}
}

// queueCalls holds the state of the calls for one queue, which belongs to one decoder and one tenant.
type queueCalls struct {
	running      map[ids.Operation]ids.Object // the device of each value that is being sent
	breaker      outbound.Breaker
	crashed      []string          // the devices whose values caused HTTP 500 since the last success
	recent       []api.DecoderCall // the most recent calls, oldest first
	missingSince time.Time         // when the decoder was first found missing; zero while it exists
}

func (w *callTracker) reset() {
	w.starved = map[ids.Shard]bool{}
	w.queues = map[decoding.Queue]*queueCalls{}
}

// callsOf returns the call state of a queue, creating it if necessary. The caller must hold w.mu.
func (w *callTracker) callsOf(q decoding.Queue) *queueCalls {
	calls := w.queues[q]
	if calls == nil {
		calls = &queueCalls{running: map[ids.Operation]ids.Object{}}
		w.queues[q] = calls
	}
	return calls
}

// admission is the result of callTracker.acquire. It indicates whether a value may be sent to its
// decoder now.
type admission byte

const (
	admitted   admission = iota
	deviceBusy           // this value, or another value of the same device, is being sent
	noSlot               // a concurrency limit is reached, so no value of the queue may be sent
)

// acquire tries to take a concurrency slot for sending a value to a decoder service. Each device's
// values are sent one at a time, and a decoder whose circuit breaker is open has only one slot.
func (w *callTracker) acquire(q decoding.Queue, id ids.Operation, device ids.Object) admission {
	w.mu.Lock()
	defer w.mu.Unlock()
	calls := w.callsOf(q)
	if _, running := calls.running[id]; running {
		return deviceBusy
	}
	slots := maxCallsPerQueue
	if calls.breaker.IsOpen() {
		slots = 1
	}
	if len(calls.running) >= slots || w.underWay >= maxCalls {
		w.starved[id.Shard()] = true
		return noSlot
	}
	for _, other := range calls.running {
		if other == device {
			w.starved[id.Shard()] = true
			return deviceBusy
		}
	}
	calls.running[id] = device
	w.underWay++
	return admitted
}

// endedCall describes a finished call to a decoder service, for callTracker.release.
type endedCall struct {
	api.DecoderCall
	badValue bool // the failure concerns only this value, not the decoder
}

// release frees the concurrency slot of a decoder call, and returns the shards that were waiting for a
// slot. It records the call and updates the decoder's circuit breaker. call is nil if the outcome is
// unknown.
func (w *callTracker) release(now time.Time, q decoding.Queue, id ids.Operation, call *endedCall) (starved []ids.Shard) {
	w.mu.Lock()
	defer w.mu.Unlock()
	calls := w.callsOf(q)
	delete(calls.running, id)
	w.underWay--
	starved = slices.Collect(maps.Keys(w.starved))
	clear(w.starved)
	if call == nil {
		return starved
	}
	calls.remember(call.DecoderCall)
	if call.Failure == "" || call.badValue {
		calls.breaker.RecordSuccess()
		calls.crashed = nil
		return starved
	}
	// A decoder that throws an exception on a bad value responds with 500. Each device counts as only
	// one failure, so that a single device cannot pause the decoder for all devices.
	if call.Status == http.StatusInternalServerError && !calls.breaker.IsOpen() {
		if slices.Contains(calls.crashed, call.Device) {
			return starved
		}
		calls.crashed = append(calls.crashed, call.Device)
	}
	calls.breaker.RecordFailure(now, decoding.Pauses[:])
	return starved
}

func (c *queueCalls) remember(call api.DecoderCall) {
	c.recent = append(slices.Delete(c.recent, 0, len(c.recent)/keptCalls), call)
}

// countInside records a call of a script or a built-in decoder in the statistics and the recent calls.
// Such calls need no concurrency slot and do not affect the circuit breaker.
func (w *callTracker) countInside(q decoding.Queue, call api.DecoderCall) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.callsOf(q).remember(call)
	if call.Failure == "" {
		w.ended.Answered++
	} else {
		w.ended.Refused++
	}
}

// addWarning attaches a warning to each of a queue's recent calls that has the given ID.
func (w *callTracker) addWarning(q decoding.Queue, id, warning string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	recent := w.callsOf(q).recent
	for i := range recent {
		if call := &recent[i]; call.ID == id {
			call.Warnings = new(decoder.WithWarnings(*cmp.Or(call.Warnings, new([]string)), warning))
		}
	}
}

// pausedUntil returns the earliest time at which the circuit breaker allows the next call to a decoder.
// The time may be zero or in the past.
func (w *callTracker) pausedUntil(q decoding.Queue) time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	if calls := w.queues[q]; calls != nil {
		return calls.breaker.PausedUntil()
	}
	return time.Time{}
}

// resetBreaker resets a decoder's circuit breaker, which ends any pause and clears the recorded
// failures.
func (w *callTracker) resetBreaker(q decoding.Queue) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if calls := w.queues[q]; calls != nil {
		calls.breaker = outbound.Breaker{}
		calls.crashed = nil
	}
}

// trackMissing measures how long a queue has been without its decoder. The argument found tells whether the
// decoder exists now. The result is the time at which the decoder was first seen to be missing, or the zero
// time if it exists.
func (w *callTracker) trackMissing(now time.Time, q decoding.Queue, found bool) time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	if found {
		if calls := w.queues[q]; calls != nil {
			calls.missingSince = time.Time{}
		}
		return time.Time{}
	}
	calls := w.callsOf(q)
	if calls.missingSince.IsZero() {
		calls.missingSince = now
	}
	return calls.missingSince
}

// forgetQueue discards the call state of a queue whose decoder was removed, unless calls are still
// running.
func (w *callTracker) forgetQueue(q decoding.Queue) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if calls := w.queues[q]; calls != nil && len(calls.running) == 0 {
		delete(w.queues, q)
	}
}

// recentCalls returns a queue's recent decoder calls that were made for devices in the given shard.
func (w *callTracker) recentCalls(q decoding.Queue, shard ids.Shard) (list []api.DecoderCall) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if calls := w.queues[q]; calls != nil {
		for _, c := range calls.recent {
			if id, err := ids.ParseOperation(c.ID); err == nil && id.Shard() == shard {
				list = append(list, c)
			}
		}
	}
	return list
}
