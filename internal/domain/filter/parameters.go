package filter

import (
	"fmt"
	"net/url"
	"strings"

	"dormouse/codec/ids"
)

// List returns all values of a multi-valued URL query parameter. Clients may separate the values with
// commas, repeat the parameter, or do both. Surrounding spaces and empty values are ignored.
func List(values url.Values, name string) (list []string) {
	for _, said := range values[name] {
		for s := range strings.SplitSeq(said, ",") {
			s = strings.TrimSpace(s)
			if s != "" {
				list = append(list, s)
			}
		}
	}
	return list
}

// One returns the value of a single-valued URL query parameter, or "" if the parameter is absent. It
// returns an error wrapping ErrParameter if the parameter is repeated with different values.
func One(values url.Values, name string) (string, error) {
	all := values[name]
	for _, other := range all[min(1, len(all)):] {
		if other != all[0] {
			return "", fmt.Errorf("%w: %s is specified twice, with the different values %.40q and %.40q", ErrParameter, name, all[0], other)
		}
	}
	return values.Get(name), nil
}

// reader parses URL query parameters into typed values and records the first error.
type reader struct {
	values url.Values
	err    error
}

func (r *reader) fault(format string, args ...any) {
	if r.err == nil {
		r.err = fmt.Errorf("%w: %s", ErrParameter, fmt.Sprintf(format, args...))
	}
}

func (r *reader) one(name string) string {
	s, err := One(r.values, name)
	if r.err == nil {
		r.err = err
	}
	return s
}

func (r *reader) text(name string) string {
	s := r.one(name)
	if len(s) > maxText {
		r.fault("%s: the value has %d bytes, but the limit is %d", name, len(s), maxText)
	}
	return s
}

// bool parses the named URL query parameter as true or false, ignoring case. The argument absent is the
// default, which is returned if the parameter is missing, empty or invalid.
func (r *reader) bool(name string, absent bool) bool {
	switch s := r.one(name); strings.ToLower(s) {
	case "":
		return absent
	case "true":
		return true
	case "false":
		return false
	default:
		r.fault("%s=%.40s is not valid: it must be true or false", name, s)
	}
	return absent
}

func (r *reader) id(name, text string) ids.Object {
	id, err := ids.ParseObject(strings.TrimSpace(text))
	if err != nil {
		r.fault("%s: %.40q is not a valid ID", name, text)
	}
	return id
}

// ids parses the parameter name as a list of managed object IDs, and returns nil if the parameter is
// absent. A parameter that is present but contains no ID is an error, because ignoring it would select
// all objects.
func (r *reader) ids(name string) []ids.Object {
	if !r.values.Has(name) {
		return nil
	}
	texts := List(r.values, name)
	switch {
	case len(texts) == 0:
		r.fault("%s must contain at least one ID", name)
	case len(texts) > MaxIDs:
		r.fault("%s: the list has %d IDs, but the limit is %d", name, len(texts), MaxIDs)
		texts = nil
	}
	list := make([]ids.Object, 0, len(texts))
	for _, s := range texts {
		list = append(list, r.id(name, s))
	}
	return list
}
