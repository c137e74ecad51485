package platform

import (
	"encoding/json"
	"time"
)

// reader takes typed members out of fragments and keeps the first fault.
type reader struct {
	fragments Fragments
	err       error
}

// newReader reads the members of a body. One that is malformed has none, and is the first fault.
func newReader(body []byte) reader {
	f, err := ParseFragments(body)
	return reader{f, err}
}

// require notes that a member is missing, unless it is given.
func (r *reader) require(name string, given bool) {
	if !given {
		r.fault(wrongShape("%s is missing", Field(name)))
	}
}

func (r *reader) fault(err error) {
	if r.err == nil {
		r.err = err
	}
}

func (r *reader) text(name string) string {
	s, err := r.fragments.Text(name)
	r.fault(err)
	return s
}

// pointer is nil for an absent member and "" for null.
func (r *reader) pointer(name string) *string {
	if r.fragments.Get(name) == nil {
		return nil
	}
	s := r.text(name)
	return &s
}

// flag is nil for an absent member or null.
func (r *reader) flag(name string) *bool {
	if raw := r.fragments.Get(name); raw == nil || isNull(raw) {
		return nil
	}
	v := r.bool(name)
	return &v
}

// object is nil for an absent member or null.
func (r *reader) object(name string) json.RawMessage {
	raw := r.fragments.Get(name)
	if raw == nil || isNull(raw) {
		return nil
	}
	if raw[0] != '{' {
		r.fault(wrongShape("%s must be an object", Field(name)))
		return nil
	}
	return raw
}

// own is an object that a client keeps here: null takes it away, as an empty one does.
func (r *reader) own(name string) json.RawMessage {
	if raw := r.fragments.Get(name); raw != nil && isNull(raw) {
		return json.RawMessage("{}")
	}
	return r.object(name)
}

func (r *reader) bool(name string) bool {
	v, err := r.fragments.Bool(name)
	r.fault(err)
	return v
}

func (r *reader) int(name string) int64 {
	v, _, err := r.fragments.Int(name)
	r.fault(err)
	return v
}

// time is zero for an absent member.
func (r *reader) time(name string) time.Time {
	s := r.text(name)
	if s == "" {
		return time.Time{}
	}
	t, err := ParseTime(s)
	r.fault(err)
	return t
}

// names returns the strings of an array, or nil if the field is absent or null.
func (r *reader) names(name string) (names []string) {
	raw := r.fragments.Get(name)
	if raw == nil {
		return nil
	}
	err := json.Unmarshal(raw, &names)
	if err != nil || len(names) > MaxMembers {
		r.fault(wrongShape("%s must be a list of names", Field(name)))
	}
	return names
}
