package endpoint

import (
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// A Receipt lets a job create an operation exactly once. Both methods are called while the endpoint handles the event
// that creates the operation, so no other leader of the shard can act between the two calls.
type Receipt interface {
	// Check fails if the committed state says that the operation is not wanted any more.
	Check() error
	// Write adds the job's own records to the batch of the operation.
	Write(b *wire.Batch, created ids.Operation)
}
