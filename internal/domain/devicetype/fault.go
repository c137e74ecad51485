package devicetype

import (
	"errors"
	"fmt"
	"strings"

	"dormouse/codec/platform"
	"dormouse/codec/textfile"
)

// Fault is a validation error in one JSON field of a mapping.
type Fault struct {
	Member string // the field's path, such as "5700.alarm.severity" or "validation[0][1].value"; empty for the whole body
	Text   string
}

// Faults is an error that lists all validation errors found in a request body.
type Faults []Fault

// Members returns the path of each fault.
func (f Faults) Members() (paths []string) {
	for _, one := range f {
		paths = append(paths, one.Member)
	}
	return paths
}

func (f Faults) Error() string {
	texts := make([]string, len(f))
	for i, one := range f {
		texts[i] = strings.TrimPrefix(one.Member+": "+one.Text, ": ")
	}
	return strings.Join(texts, "; ")
}

// asError returns f as an error, or nil if f is empty.
func (f Faults) asError() error {
	if len(f) == 0 {
		return nil
	}
	return f
}

// body reads the fields of one JSON object of a mapping and collects validation errors.
type body struct {
	members platform.Fragments
	at      string // the prefix for field paths in errors, such as "5700.alarm."; empty at the top level
	known   []string
	faults  *Faults
}

// open parses raw as a JSON object and returns a reader for its fields. The argument at is the object's path
// in error messages. If raw is not a JSON object, open adds an error to faults and returns false.
func open(raw []byte, at string, faults *Faults) (b *body, ok bool) {
	raw, err := textfile.Decode(raw)
	if err != nil {
		*faults = append(*faults, Fault{at, err.Error()})
		return nil, false
	}
	members, err := platform.ParseFragments(raw)
	if err != nil {
		text := err.Error()
		if errors.Is(err, platform.ErrShape) && raw[0] != '{' {
			text = "expected a JSON object"
		}
		*faults = append(*faults, Fault{at, text})
		return nil, false
	}
	if at != "" {
		at += "."
	}
	return &body{members: members, at: at, faults: faults}, true
}

func (b *body) fault(member, format string, args ...any) {
	*b.faults = append(*b.faults, Fault{strings.TrimSuffix(b.at+member, "."), fmt.Sprintf(format, args...)})
}

// raw returns the JSON value of the named field, or nil if the field is absent or null. It marks the
// field as known.
func (b *body) raw(name string) []byte {
	b.known = append(b.known, name)
	raw := b.members.Get(name)
	if string(raw) == "null" {
		return nil
	}
	return raw
}

func (b *body) object(name string) (*body, bool) {
	raw := b.raw(name)
	if raw == nil {
		return nil, false
	}
	return open(raw, b.at+name, b.faults)
}

// MaxText is the maximum length in bytes of each string in a mapping.
const MaxText = 1000

// text returns the named string field without surrounding white space. It records an error if the field
// is not a string, is too long, has control characters, or is mandatory and empty.
func (b *body) text(name string, mandatory bool) string {
	b.known = append(b.known, name)
	s, err := b.members.Text(name)
	s = strings.TrimSpace(s)
	switch {
	case err != nil:
		b.fault(name, "must be a string")
	case s == "" && mandatory:
		b.fault(name, "is required")
	case len(s) > MaxText:
		b.fault(name, "has %d bytes, but the limit is %d", len(s), MaxText)
	case strings.ContainsFunc(s, func(r rune) bool { return r < ' ' && r != '\n' && r != '\t' || r == 0x7f }):
		b.fault(name, "must not contain control characters")
	}
	return s
}

func (b *body) bool(name string) bool {
	b.known = append(b.known, name)
	v, err := b.members.Bool(name)
	if err != nil {
		b.fault(name, "must be true or false")
	}
	return v
}

// word returns the entry of list that the named mandatory field matches, ignoring case. If no entry
// matches, it records an error and returns "".
func (b *body) word(name string, list []string) string {
	faults := len(*b.faults)
	s := b.text(name, true)
	for _, word := range list {
		if strings.EqualFold(word, s) {
			return word
		}
	}
	if len(*b.faults) == faults {
		b.fault(name, "%q is not valid: it must be one of %s", s, strings.Join(list, ", "))
	}
	return ""
}

// close records an error for each field that was never read. Unknown fields are rejected because they
// would not be stored.
func (b *body) close() {
	for _, m := range b.members {
		known := false
		for _, name := range b.known {
			known = known || name == m.Name
		}
		if !known {
			b.fault(m.Name, "unknown field; the valid fields are %s", strings.Join(b.known, ", "))
		}
	}
}
