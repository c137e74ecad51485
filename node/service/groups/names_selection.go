package groups

import (
	"errors"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

// InFilterField is the prefix of an error about a request's field "filter".
var InFilterField = platform.Messagef("%s: ", platform.Field("filter"))

// ParseSelection is search.ParseStrict with an error for the API, which begins with the given prefix.
func ParseSelection(prefix any, typed string) (search.Search, error) {
	s, err := search.ParseStrict(typed)
	if err != nil && !errors.Is(err, search.ErrBounds) {
		err = api.Refuse(api.ErrUnprocessable, "%v%s", prefix, asSentence(err.Error()))
	}
	return s, err
}

func asSentence(text string) string {
	if strings.HasSuffix(text, ".") || strings.HasSuffix(text, "?") {
		return text
	}
	return text + "."
}
