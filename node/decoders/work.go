package decoders

import (
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"dormouse/actors/decoding"
	"dormouse/codec/ids"
	"dormouse/node/backend"
	"dormouse/node/internal/outbound"
)

// work is what a node knows of the calls that it makes. Its methods may be called
// concurrently.
type work struct {
	mu     sync.Mutex         // held for a look only
	hungry map[ids.Shard]bool // they had a value and no place for it
	lines  map[decoding.Queue]*line
	busy   int
	ended  Stats
}

// Stats are the calls that have ended, and those under way.
type Stats struct{ Answered, Refused, Failed, UnderWay uint64 }

// Stats counts the calls of this node.
func (w *work) Stats() Stats {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := w.ended
	now.UnderWay = uint64(w.busy)
	return now
}

// count takes a call that has ended.
func (w *work) count(r *result) {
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

// line is the calls to a decoder for a tenant.
type line struct {
	under   map[ids.Operation]ids.Object // the devices whose values are under way
	breaker outbound.Breaker
	crashed []string              // the devices whose values got 500 since the last success
	last    []backend.DecoderCall // the newest at the end
	orphan  time.Time             // since when there has been no such decoder; zero: there is one
}

func (w *work) reset() {
	w.hungry, w.lines = map[ids.Shard]bool{}, map[decoding.Queue]*line{}
}

func (w *work) line(q decoding.Queue) *line {
	l := w.lines[q]
	if l == nil {
		l = &line{under: map[ids.Operation]ids.Object{}}
		w.lines[q] = l
	}
	return l
}

// verdict says whether a value may be sent now.
type verdict byte

const (
	yes   verdict = iota
	later         // it, or another one of its device, is under way
	full          // nor may any other
)

// enter takes a place for a value of a device. Those of one device go one after the other.
func (w *work) enter(q decoding.Queue, id ids.Operation, device ids.Object) verdict {
	w.mu.Lock()
	defer w.mu.Unlock()
	l := w.line(q)
	if _, under := l.under[id]; under {
		return later
	}
	places := decoderCalls
	if l.breaker.IsOpen() {
		places = 1
	}
	if len(l.under) >= places || w.busy >= maxCalls {
		w.hungry[id.Shard()] = true
		return full
	}
	for _, other := range l.under {
		if other == device {
			w.hungry[id.Shard()] = true
			return later
		}
	}
	l.under[id] = device
	w.busy++
	return yes
}

// endedCall is a call that has ended.
type endedCall struct {
	backend.DecoderCall
	badValue bool // as in result
}

// leave gives the place back, and returns the shards that wanted one. call is nil where
// nothing is known of it.
func (w *work) leave(now time.Time, q decoding.Queue, id ids.Operation, call *endedCall) (hungry []ids.Shard) {
	w.mu.Lock()
	defer w.mu.Unlock()
	l := w.line(q)
	delete(l.under, id)
	w.busy--
	hungry = slices.Collect(maps.Keys(w.hungry))
	clear(w.hungry)
	if call == nil {
		return hungry
	}
	if l.last = append(l.last, call.DecoderCall); len(l.last) > keptCalls {
		l.last = append([]backend.DecoderCall(nil), l.last[len(l.last)-keptCalls:]...)
	}
	if call.Failure == "" || call.badValue {
		l.breaker.RecordSuccess()
		l.crashed = nil
		return hungry
	}
	// A decoder that throws an exception at a bad value answers 500. So that one device
	// cannot pause it for all, each device counts once.
	if call.Status == http.StatusInternalServerError && !l.breaker.IsOpen() {
		if slices.Contains(l.crashed, call.Device) {
			return hungry
		}
		l.crashed = append(l.crashed, call.Device)
	}
	l.breaker.RecordFailure(now, decoding.Pauses[:])
	return hungry
}

// pause is until when a decoder is not asked, in the past for one that is.
func (w *work) pause(q decoding.Queue) time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	if l := w.lines[q]; l != nil {
		return l.breaker.PausedUntil()
	}
	return time.Time{}
}

// heal has a decoder asked again at once.
func (w *work) heal(q decoding.Queue) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if l := w.lines[q]; l != nil {
		l.breaker, l.crashed = outbound.Breaker{}, nil
	}
}

// orphaned notes that there is no such decoder, and says since when; found: there is one.
func (w *work) orphaned(now time.Time, q decoding.Queue, found bool) time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	l := w.lines[q]
	switch {
	case found && l == nil:
		return time.Time{}
	case found:
		l.orphan = time.Time{}
		return l.orphan
	case l == nil:
		l = w.line(q)
	}
	if l.orphan.IsZero() {
		l.orphan = now
	}
	return l.orphan
}

// forget drops what is known of a decoder that nobody has any more.
func (w *work) forget(q decoding.Queue) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if l := w.lines[q]; l != nil && len(l.under) == 0 {
		delete(w.lines, q)
	}
}

// last are the newest calls for devices of a shard.
func (w *work) last(q decoding.Queue, shard ids.Shard) (list []backend.DecoderCall) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if l := w.lines[q]; l != nil {
		for _, c := range l.last {
			if id, err := ids.ParseOperation(c.ID); err == nil && id.Shard() == shard {
				list = append(list, c)
			}
		}
	}
	return list
}
