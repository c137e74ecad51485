package refusals

import (
	"sync"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/model"
	"dormouse/codec/trace"
)

// maxFresh is the maximum number of new devices per 24 hours whose messages a node starts recording
// automatically. It is enough for the first devices of a user who is trying the server, but keeps a whole
// fleet that connects at once from being recorded.
const maxFresh = 100

// Tracer holds the recorded messages of devices in memory, and implements endpoint.Tracer. It is safe
// for concurrent use.
type Tracer struct {
	mu    sync.Mutex
	book  *trace.Book
	fresh []time.Time // when automatic recording started for each new device, in ascending order
}

// NewTracer returns a Tracer that has no recorded messages.
func NewTracer() *Tracer { return &Tracer{book: trace.NewBook(trace.MaxBytes)} }

// Fresh reports whether the node may automatically start recording the messages of one more new device. If
// so, it counts that device towards the limit of maxFresh per 24 hours.
func (t *Tracer) Fresh(now time.Time) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	for len(t.fresh) > 0 && now.Sub(t.fresh[0]) >= 24*time.Hour {
		t.fresh = t.fresh[1:]
	}
	if len(t.fresh) >= maxFresh {
		return false
	}
	t.fresh = append(t.fresh, now)
	return true
}

// Add redacts the secrets in a message, and appends the message to a device's log.
func (t *Tracer) Add(of ids.Endpoint, era uint32, m *trace.Message, registry *model.Registry) {
	clean := trace.Blank(m, registry) // done outside the lock, because it can be slow
	t.mu.Lock()
	defer t.mu.Unlock()
	t.book.Add(of, era, clean)
}

// Of returns the most recent recorded exchanges of a device. The parameters and results are those of
// trace.Book.Of.
func (t *Tracer) Of(of ids.Endpoint, era uint32, before uint64, most int) (since time.Time, found []trace.Exchange, more bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.book.Of(of, era, before, most)
}

// Forget deletes all recorded exchanges of a device.
func (t *Tracer) Forget(of ids.Endpoint) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.book.Forget(of)
}
