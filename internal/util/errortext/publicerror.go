package errortext

import "errors"

type explained struct {
	error
	sentence string
}

func (e *explained) Unwrap() error { return e.error }

// WithPublicSentence returns an error that has the text of err and wraps it, and that carries a sentence which any client may see.
func WithPublicSentence(err error, sentence string) error { return &explained{err, sentence} }

// PublicSentence returns the message for clients that was attached with [WithPublicSentence]. It also searches the
// errors that err wraps.
// If no message was attached, it returns "".
func PublicSentence(err error) string {
	e, found := errors.AsType[*explained](err)
	if !found {
		return ""
	}
	return e.sentence
}
