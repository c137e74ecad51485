package groups

import (
	"errors"
	"strings"

	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

// ParseSelection is search.ParseStrict with an error for the API, which begins with the given prefix.
func ParseSelection(prefix, typed string) (search.Search, error) {
	s, err := search.ParseStrict(typed)
	if err != nil && !errors.Is(err, search.ErrBounds) {
		err = api.Refuse(api.ErrUnprocessable, "%s%s", prefix, asSentence(err.Error()))
	}
	return s, err
}

func asSentence(text string) string {
	if strings.HasSuffix(text, ".") || strings.HasSuffix(text, "?") {
		return text
	}
	return text + "."
}
