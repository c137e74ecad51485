package web

import (
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// WithQuery appends a query to a path, unless the query is empty.
func WithQuery(path string, query url.Values) string {
	return strings.TrimSuffix(path+"?"+query.Encode(), "?")
}

// NonEmptyQuery builds a query from pairs of name and value, without the empty values.
func NonEmptyQuery(pairs ...string) url.Values {
	query := url.Values{}
	for pair := range slices.Chunk(pairs, 2) {
		if pair[1] != "" {
			query.Set(pair[0], pair[1])
		}
	}
	return query
}

// AddressWith returns the page's URL with changed parameters, given as pairs of name and value. An
// empty value removes the parameter.
func (v *Visit) AddressWith(pairs ...string) string {
	q := v.URL.Query()
	for pair := range slices.Chunk(pairs, 2) {
		name := pair[0]
		value := pair[1]
		if value == "" {
			q.Del(name)
		} else {
			q.Set(name, value)
		}
	}
	return (&url.URL{Path: v.URL.Path, RawQuery: q.Encode()}).RequestURI()
}

// AtoiOrZero parses an integer, and returns 0 if the text is not an integer.
func AtoiOrZero(text string) int {
	n, _ := strconv.Atoi(text)
	return n
}
