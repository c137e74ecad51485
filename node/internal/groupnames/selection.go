package groupnames

import (
	"errors"
	"strings"

	"dormouse/codec/words"
	"dormouse/node/backend"
)

// ParseSelection is words.ParseSelection with an error for the API, which begins with the given prefix.
func ParseSelection(prefix, typed string) (words.Search, error) {
	s, err := words.ParseSelection(typed)
	if err != nil && !errors.Is(err, words.ErrBounds) {
		err = backend.Refuse(backend.ErrUnprocessable, "%s%s", prefix, asSentence(err.Error()))
	}
	return s, err
}

func asSentence(text string) string {
	if strings.HasSuffix(text, ".") || strings.HasSuffix(text, "?") {
		return text
	}
	return text + "."
}
