package agenda

import "errors"

// These are the errors that both the endpoint and its kinds of work give to the sender of an event. Package endpoint
// exports them under the same names.
var (
	ErrNotFound = errors.New("no such device or operation")
	ErrBusy     = errors.New("the node is overloaded")
	ErrCommand  = errors.New("malformed command")
	ErrStatus   = errors.New("the status change is not allowed")
	ErrRecord   = errors.New("malformed record")
)
