package api

import (
	"context"

	"dormouse/node/api/access"
)

// PostOperations manages a tenant's post-registration commands, which run on each of its devices after
// every full registration. The commands are stored as text with one command per line; an empty text
// means that there are no commands.
type PostOperations interface {
	PostOperations(by *access.Principal) (text string, err error)
	// SetPostOperations validates and stores new commands. If a line is invalid, it returns an
	// ErrUnprocessable that names the line.
	SetPostOperations(ctx context.Context, by *access.Principal, text string) error
	// CheckPostOperations validates the commands in text without storing them, and returns the errors
	// line by line.
	CheckPostOperations(text string) []LineFault
}

// LineFault is a validation error in one line of a text. Line is 0 if the error concerns the whole
// text.
type LineFault struct {
	Line int    `json:"line,omitempty"`
	Text string `json:"text"`
}
