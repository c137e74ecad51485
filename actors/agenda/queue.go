package agenda

import (
	"dormouse/actors/command"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
)

// Queue lets a kind of work look at the operations of its device. The unfinished operations are read from the store on
// first use. A kind that also changes operations embeds Queue in an interface of its own.
type Queue interface {
	// Len returns the number of unfinished operations, without reading them.
	Len() int
	// Load reads the unfinished operations if necessary, and reports whether that has succeeded. Call it before
	// concluding from the result of Find that an operation has ended.
	Load() bool
	// Unfinished returns the unfinished operations, oldest first, or nil if they cannot be read.
	Unfinished() []*operations.Operation
	// Find returns the unfinished operation with the given ID, or nil.
	Find(ids.Operation) *operations.Operation
	// Stored reads an operation of the device from the store, whatever its status. The error is ErrNotFound if
	// there is no such operation.
	Stored(ids.Operation) (*operations.Operation, error)
	// Lines returns the parsed command of an operation, or nil if the command cannot be parsed.
	Lines(*operations.Operation) []command.Line
}
