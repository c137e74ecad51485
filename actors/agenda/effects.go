package agenda

import (
	"time"

	"dormouse/actors/history"
	"dormouse/codec/trace"
	"dormouse/codec/wire"
)

// Effects is what one event wants done. Batch and Signposts are committed first. Then Sends leave in their order,
// Replies are called and Notices are published. If the commit fails, Sends and Notices are discarded, Replies are called
// with the error, and the endpoint is dropped from memory, because it is ahead of the store.
type Effects struct {
	Batch     wire.Batch // writes to the endpoint's own shard
	Signposts []Signpost
	Sends     []Send
	Replies   []func(error)
	Notices   []Notice

	// Recipient is set if Sends holds a request.
	Recipient Recipient

	// Wake is when the endpoint wants a Tick while it is in memory, or zero for never. It replaces the time that the
	// previous event has set.
	Wake time.Time

	// Failed says why the event could not be completed; see Fail. The effects then write and send nothing, so the
	// device repeats its message. The endpoint must be dropped from memory.
	Failed error

	// Traced holds the messages of this event if the device's messages are being recorded.
	Traced []trace.Message

	arena []byte   // the bytes of Sends
	undos []func() // see UndoOnFailure

	expiries map[int]time.Time // by index in Sends; see ExpireSends

	recorder *history.Recorder // nil if the event has not used one
	recorded int               // the recorder's position at the end of Batch
}

// Recipient describes the registration to which a request is sent, for the check that its address is still its own.
type Recipient struct {
	LastUpdate time.Time // of the Register or Update that last claimed the address
	Root       string    // the alternate path, or ""
}

// Signpost sets the routing entry that leads from a sign (an address or a Connection ID) to this endpoint. The entry is
// stored in the shard of the sign. With Clear, the entry is instead removed if it still leads to this endpoint. That
// may happen some time after the commit.
type Signpost struct {
	Sign  wire.Sign
	Clear bool
}

// maxArena and maxBatch limit the memory that Reset keeps for the next use.
const maxArena, maxBatch = 16 << 10, 64 << 10

// Reset empties e and keeps its memory.
func (e *Effects) Reset() {
	if cap(e.Batch.Bytes()) > maxBatch {
		e.Batch = wire.Batch{}
	}
	e.Batch.Reset()
	e.Signposts = e.Signposts[:0]
	e.Sends = e.Sends[:0]
	clear(e.Replies)
	e.Replies = e.Replies[:0]
	e.undos = nil
	e.expiries = nil
	clear(e.Notices)
	e.Notices = e.Notices[:0]
	e.Recipient = Recipient{}
	e.Wake = time.Time{}
	e.Failed = nil
	e.Traced = nil
	e.recorder = nil
	if cap(e.arena) > maxArena {
		e.arena = nil
	}
	e.arena = e.arena[:0]
}

// CallAfterCommit has f called with arg once the event has been committed. If the commit fails, f is not called.
func CallAfterCommit[T any](f func(T), arg T, fx *Effects) {
	fx.Replies = append(fx.Replies, func(failed error) {
		if failed == nil {
			f(arg)
		}
	})
}

// IncludeRecords notes that Batch contains everything that the recorder has written so far.
func (e *Effects) IncludeRecords(r *history.Recorder) {
	e.recorder = r
	e.recorded = r.Written()
}

// Committed must be called when Batch is in the store. It frees the recorder's copies of the records in Batch.
func (e *Effects) Committed() {
	if e.recorder != nil {
		e.recorder.Committed(e.recorded)
	}
}
