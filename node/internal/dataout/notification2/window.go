package notification2

import (
	"slices"
	"sync"

	"dormouse/codec/ids"
	"dormouse/internal/changelog"
	"dormouse/node/internal/dataout/feed"
)

// maxUnacknowledged stops the flow to a consumer.
const maxUnacknowledged = 1000

// window knows which messages a consumer has not acknowledged. Its methods may be called concurrently.
type window struct {
	room chan struct{} // has a token for each pending message

	mu      sync.Mutex // guards what follows
	passed  feed.Position
	pending map[string]pending // by the message's ID
}

// pending is where the log must be read from to get a message again.
type pending struct {
	shard  ids.Shard
	before changelog.Cursor
}

func newWindow(from feed.Position) *window {
	return &window{room: make(chan struct{}, maxUnacknowledged), passed: slices.Clone(from), pending: map[string]pending{}}
}

// add waits for room, and notes a message that is about to be sent. It returns false if stop is closed first.
func (w *window) add(stop <-chan struct{}, m *feed.Message) bool {
	select {
	case w.room <- struct{}{}:
	case <-stop:
		return false
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if _, again := w.pending[m.ID]; again {
		<-w.room
	} else {
		w.pending[m.ID] = pending{m.Shard, w.passed[m.Shard]}
	}
	w.passed[m.Shard] = m.Cursor
	return true
}

// pass notes that all up to a cursor was sent, or is not wanted.
func (w *window) pass(shard ids.Shard, to changelog.Cursor) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.passed[shard] = to
}

// acknowledge ignores an ID that is not pending.
func (w *window) acknowledge(id string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if _, found := w.pending[id]; found {
		delete(w.pending, id)
		<-w.room
	}
}

// positions returns where the log is read, and where its unbroken run of acknowledged messages ends.
func (w *window) positions() (passed, acknowledged feed.Position) {
	w.mu.Lock()
	defer w.mu.Unlock()
	acknowledged = slices.Clone(w.passed)
	for _, p := range w.pending {
		if p.before.Compare(acknowledged[p.shard]) < 0 {
			acknowledged[p.shard] = p.before
		}
	}
	return slices.Clone(w.passed), acknowledged
}
