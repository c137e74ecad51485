package streams

import (
	"slices"
	"sync"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/node/service/dataout/feed"
)

// maxUnacknowledged is the number of unacknowledged messages at which the server stops sending to a
// consumer.
const maxUnacknowledged = 1000

// window tracks the messages that a consumer has been sent but has not acknowledged. Its methods may be
// called concurrently.
type window struct {
	room chan struct{} // semaphore that holds one element per unacknowledged message

	mu      sync.Mutex // guards the following fields
	passed  feed.Position
	pending map[string]pending // unacknowledged messages, keyed by message ID
}

// pending is the position from which a shard's log must be read to deliver an unacknowledged message
// again.
type pending struct {
	shard  ids.Shard
	before changelog.Cursor
}

func newWindow(from feed.Position) *window {
	return &window{room: make(chan struct{}, maxUnacknowledged), passed: slices.Clone(from), pending: map[string]pending{}}
}

// add records a message that is about to be sent as unacknowledged. If the window is full, it waits for
// an acknowledgement, and returns false if stop is closed first.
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

// pass records that all messages of a shard up to the cursor have been either sent or filtered out.
func (w *window) pass(shard ids.Shard, to changelog.Cursor) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.passed[shard] = to
}

// acknowledge marks the message with the given ID as acknowledged, which frees its slot in the window.
// It ignores an ID that is not pending.
func (w *window) acknowledge(id string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if _, found := w.pending[id]; found {
		delete(w.pending, id)
		<-w.room
	}
}

// positions returns two positions in the change log. The first result, passed, is how far messages have been
// sent or filtered out. The second result, acknowledged, is how far the client has acknowledged every message
// that was sent.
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
