package agenda

import "errors"

// These are the errors that both the endpoint and its kinds of work give to the sender of an event. Package endpoint
// exports them under the same names.
var (
	ErrNotFound = errors.New("endpoint: no such device or operation")
	ErrBusy     = errors.New("endpoint: the node is overloaded")
	ErrCommand  = errors.New("endpoint: malformed command")
	ErrStatus   = errors.New("endpoint: the status change is not allowed")
	ErrRecord   = errors.New("endpoint: malformed record")
)
