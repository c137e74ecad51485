package endpoint

import (
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// A Receipt lets a background job create a device operation exactly once, by committing the job's progress together
// with the operation. Both methods are called within the same event, so no other Raft leader can act between them.
type Receipt interface {
	// Check fails if the committed state says that the operation is not wanted any more.
	Check() error
	// Write adds the job's own records to the batch of the operation.
	Write(b *wire.Batch, created ids.Operation)
}
