// Package publicerror lets a failure of the node, such as damaged data, name its cause to clients. The text of any
// other failure may contain paths or the data of another tenant, and is therefore only logged.
package publicerror

import "errors"

type explained struct {
	error
	sentence string
}

func (e *explained) Unwrap() error { return e.error }

// With returns an error that has the text of err and wraps it, and that carries a sentence which any client may see.
func With(err error, sentence string) error { return &explained{err, sentence} }

// Sentence returns the message for clients that was attached with [With]. It also searches the errors that err wraps.
// If no message was attached, it returns "".
func Sentence(err error) string {
	e, found := errors.AsType[*explained](err)
	if !found {
		return ""
	}
	return e.sentence
}
