package attributes

import (
	"iter"

	"dormouse/internal/domain/filter"
)

// Set holds the attributes of one device in a compact form that can be searched without allocating memory. It is a
// sequence of names and values, each preceded by one byte with its length. The empty Set has no attributes.
type Set string

// Read returns the valid attributes in the JSON of the fragment, which may be nil.
func Read(fragment []byte) Set { return Set(AppendSet(nil, fragment)) }

// AppendSet is like [Read], but appends the bytes of the Set to dst.
func AppendSet(dst, fragment []byte) []byte {
	count := 0
	filter.Members(fragment, func(name, raw []byte) bool {
		if !IsName(name) || len(raw) == 0 || raw[0] != '"' {
			return true
		}
		withName := append(append(append(dst, byte(len(name))), name...), 0)
		withValue, ok := filter.AppendPlain(withName, raw)
		if length := len(withValue) - len(withName); ok && length > 0 && length <= MaxValue {
			withValue[len(withName)-1] = byte(length)
			dst = withValue
			count++
		}
		return count < MaxCount
	})
	return dst
}

// All returns an iterator over the names and values of the attributes.
func (s Set) All() iter.Seq2[string, string] {
	return func(yield func(name, value string) bool) {
		for rest := string(s); rest != ""; {
			var name, value string
			name, rest = cutText(rest)
			value, rest = cutText(rest)
			if !yield(name, value) {
				return
			}
		}
	}
}

// cutText splits a text that is preceded by its length from the start of s.
func cutText(s string) (text, rest string) {
	end := 1 + int(s[0])
	return s[1:end], s[end:]
}

// Get returns the value of the named attribute, or "" if the device does not have that attribute.
func (s Set) Get(name string) string {
	for other, value := range s.All() {
		if other == name {
			return value
		}
	}
	return ""
}

// Map returns the attributes by name, or nil if there are none.
func (s Set) Map() map[string]string {
	if s == "" {
		return nil
	}
	values := map[string]string{}
	for name, value := range s.All() {
		if values[name] == "" {
			values[name] = value
		}
	}
	return values
}
