package platform

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"unicode/utf8"
)

// Fragment is one member of an object: its decoded name and its value as
// compact JSON, numbers to the letter.
type Fragment struct {
	Name string
	Raw  json.RawMessage
}

// Fragments are the members of one object in order, each name once. They are
// treated as immutable: every method that changes them returns others.
type Fragments []Fragment

// ParseFragments takes a JSON object apart; it copies what it keeps.
func ParseFragments(body []byte) (Fragments, error) {
	if err := check(body); err != nil {
		return nil, err
	}
	var compact bytes.Buffer
	if err := json.Compact(&compact, body); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrSyntax, err)
	}
	text := compact.Bytes()
	if text[0] != '{' {
		return nil, wrongShape("expected a JSON object")
	}
	var list Fragments
	seen := make(map[string]bool)
	for rest := text[1:]; len(rest) > len("}"); {
		var name, value []byte
		name, rest = cutValue(rest)
		value, rest = cutValue(rest)
		decoded, err := unquote(name)
		if err != nil {
			return nil, fmt.Errorf("%w: expected a field name", ErrSyntax)
		}
		if len(decoded) > MaxName {
			return nil, fmt.Errorf("%w: a field name of %d bytes is too long", ErrBounds, len(decoded))
		}
		f := Fragment{decoded, value}
		if seen[f.Name] {
			return nil, wrongShape("the field %q appears twice", f.Name)
		}
		if len(list) == MaxMembers {
			return nil, fmt.Errorf("%w: an object has more than %d fields", ErrBounds, MaxMembers)
		}
		seen[f.Name] = true
		list = append(list, f)
	}
	return list, nil
}

// cutValue splits the rest of a valid, compact JSON object after its next name or value. It drops the colon, comma or
// closing brace that follows. Appending to the result does not overwrite the rest.
func cutValue(text []byte) (value, rest []byte) {
	level, isQuoted := 0, false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case isQuoted && c == '\\':
			i++
		case c == '"':
			isQuoted = !isQuoted
		case isQuoted:
		case level == 0 && (c == ':' || c == ',' || c == '}'):
			return text[:i:i], text[i+1:]
		case c == '{' || c == '[':
			level++
		case c == '}' || c == ']':
			level--
		}
	}
	return text, nil
}

// unquote decodes a JSON string. Most strings have no escapes, and need no decoder.
func unquote(raw []byte) (string, error) {
	if n := len(raw); n >= 2 && raw[0] == '"' && raw[n-1] == '"' && bytes.IndexByte(raw, '\\') < 0 && utf8.Valid(raw) {
		return string(raw[1 : n-1]), nil
	}
	var text string
	err := json.Unmarshal(raw, &text)
	return text, err
}

// Get is the value of a member, nil where there is none.
func (f Fragments) Get(name string) json.RawMessage {
	if i := f.index(name); i >= 0 {
		return f[i].Raw
	}
	return nil
}

func (f Fragments) index(name string) int {
	return slices.IndexFunc(f, func(g Fragment) bool { return g.Name == name })
}

// Text is the value of a string member; "" where it is absent or null. Any
// other value is ErrShape.
func (f Fragments) Text(name string) (string, error) {
	raw := f.Get(name)
	if raw == nil || isNull(raw) {
		return "", nil
	}
	s, err := unquote(raw)
	if err != nil {
		return "", wrongShape("%s must be a string", Field(name))
	}
	return s, nil
}

// Int is the value of an integer member, written as a number or as text;
// ok is false where it is absent or null. Any other value is ErrShape.
func (f Fragments) Int(name string) (v int64, ok bool, err error) {
	raw := f.Get(name)
	if raw == nil || isNull(raw) {
		return 0, false, nil
	}
	text := string(raw)
	if raw[0] == '"' {
		if text, err = f.Text(name); err != nil {
			return 0, false, err
		}
	}
	v, err = strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0, false, wrongShape("%s must be an integer", Field(name))
	}
	return v, true, nil
}

// Bool is the value of a Boolean member, false where it is absent or null.
func (f Fragments) Bool(name string) (bool, error) {
	switch raw := f.Get(name); {
	case raw == nil, isNull(raw), string(raw) == "false":
		return false, nil
	case string(raw) == "true":
		return true, nil
	}
	return false, wrongShape("%s must be true or false", Field(name))
}

// With sets one member, in its place or at the end.
func (f Fragments) With(name string, raw json.RawMessage) Fragments {
	return f.Merge(Fragments{{name, raw}})
}

// Without leaves the named members out.
func (f Fragments) Without(names ...string) Fragments {
	var rest Fragments
	for _, g := range f {
		if !slices.Contains(names, g.Name) {
			rest = append(rest, g)
		}
	}
	return rest
}

// Merge replaces members by those of change in their place, appends new ones
// in their order, and removes those that change sets to null.
func (f Fragments) Merge(change Fragments) Fragments {
	merged := slices.Concat(f, change)[:len(f)] // a copy with room for all new members
	for _, g := range change {
		i := merged.index(g.Name)
		switch {
		case isNull(g.Raw):
			if i >= 0 {
				merged = slices.Delete(merged, i, i+1)
			}
		case i >= 0:
			merged[i] = g
		default:
			merged = append(merged, g)
		}
	}
	return merged
}

func isNull(raw json.RawMessage) bool { return string(raw) == "null" }

// Append appends the members as one JSON object: what ParseFragments reads.
func (f Fragments) Append(dst []byte) []byte {
	w := object{buf: append(dst, '{')}
	w.fragments(f)
	return w.close()
}
