package platform

import (
	"fmt"
	"strings"
)

// FieldError says why one field of a request was rejected. An error response lists such errors in its JSON field
// "fieldErrors".
type FieldError struct {
	Field  string `json:"field"`  // the field's name or path, such as "waves[1].percent"
	Reason string `json:"reason"` // what is wrong with the field, without a final full stop
}

// InvalidField is an error about one field.
type InvalidField struct {
	Field  string
	Reason error
}

func (e *InvalidField) Error() string { return e.Unwrap().Error() }

// Unwrap returns the error's message.
func (e *InvalidField) Unwrap() error { return Messagef("%s: %v", Field(e.Field), e.Reason) }

// UnknownField is the ErrShape for a field that an object does not have.
type UnknownField struct {
	Name  string
	Known []string // the valid fields
}

func (e *UnknownField) Error() string {
	return fmt.Sprintf("unknown field %.60q; the valid fields are %s", e.Name, strings.Join(e.Known, ", "))
}

// Unwrap returns ErrShape.
func (e *UnknownField) Unwrap() error { return ErrShape }
