// Package jsonobject parses JSON objects that people write by hand, such as campaign plans and alarm
// rules. Unlike encoding/json, it names the invalid field in its errors and rejects unknown fields.
package jsonobject

import (
	"cmp"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/msgcode"
)

// Reader extracts typed fields from one JSON object, and remembers the first error.
type Reader struct {
	Members platform.Fragments
	path    string   // the object's path with a trailing dot; "" for the outermost object
	known   []string // the field names that the caller has asked for
	err     error
}

// Fault is an error that describes, in complete sentences for the user, what is wrong with a JSON
// object. It also names the invalid field.
type Fault = msgcode.Rejection

// Invalid returns a Fault for the named field, with a message formatted as by fmt.Sprintf.
func Invalid(member, format string, args ...any) error {
	return newFault(member, platform.Messagef(format, args...))
}

func newFault(member string, reason *platform.Message) *Fault {
	reason.Text = strings.TrimSuffix(reason.Text, ".")
	if !strings.HasSuffix(reason.Text, "?") {
		reason.Text += "."
	}
	return msgcode.RejectField(member, reason)
}

// Read parses a JSON object by passing a [Reader] for its fields to the given callback. It returns a [Fault]
// if the callback recorded an error, or if the object has a field that the callback did not ask for.
func Read(members platform.Fragments, read func(*Reader)) error {
	r := Reader{Members: members}
	read(&r)
	return r.finish()
}

// finish returns the first recorded error. If there is none, it returns an error for the first unknown
// field, or nil if all fields are known.
func (r *Reader) finish() error {
	unknown := r.Members.Without(r.known...)
	if r.err != nil || len(unknown) == 0 {
		return r.err
	}
	return Unknown(r.path, unknown[0].Name, r.known)
}

// Fail records an error for the named field, unless an earlier error has been recorded.
func (r *Reader) Fail(name, format string, args ...any) {
	if r.err == nil {
		r.err = Invalid(r.path+name, format, args...)
	}
}

// FailWithin is like Fail for a field that another parser has read. The paths of its faults are relative to the field.
func (r *Reader) FailWithin(name string, paths []string, reason string) {
	fault := newFault(r.path+name, &platform.Message{Text: reason})
	for _, path := range paths {
		fault.Within = append(fault.Within, r.path+name+"."+path)
	}
	r.err = cmp.Or(r.err, error(fault))
}

// Get returns the raw JSON value of a field, and marks the field as known. The result raw is nil if the field
// is null or absent. The result named tells these cases apart: it is false only if the field is absent.
func (r *Reader) Get(name string) (raw json.RawMessage, named bool) {
	r.known = append(r.known, name)
	return nonNull(r.Members.Get(name)), r.Members.Get(name) != nil
}

func nonNull(raw json.RawMessage) json.RawMessage {
	if string(raw) == "null" {
		return nil
	}
	return raw
}

// Gives reports whether at least one of the named fields is present and not null.
func (r *Reader) Gives(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return nonNull(r.Members.Get(name)) != nil })
}

// Value decodes the named field of r and stores the result in *into. If the field is absent, *into is
// unchanged. If the field is null, *into is set to byDefault. Errors are recorded in r.
func Value[T any](r *Reader, name string, into *T, byDefault T) {
	raw, named := r.Get(name)
	if raw == nil {
		if named {
			*into = byDefault
		}
		return
	}
	var value T
	err := json.Unmarshal(normalizeInformal(name, raw, value), &value)
	if wrong, isType := errors.AsType[*json.UnmarshalTypeError](err); isType {
		r.Fail(name, "expected %s, found %.40s", expected(wrong.Type), raw)
	} else if err != nil {
		r.Fail(name, "%v", err)
	}
	*into = value
}

// normalizeInformal converts informal strings into the JSON value that a field expects, and returns any other value
// unchanged. In a field named "percent", a string such as "50%" becomes a number. In a Boolean field, "yes",
// "no", "on" and "off" become Booleans. The argument zero is the zero value of the field's Go type.
func normalizeInformal(name string, raw []byte, zero any) []byte {
	var text string
	if json.Unmarshal(raw, &text) != nil {
		return raw
	}
	if number, has := strings.CutSuffix(text, "%"); has && name == "percent" && json.Unmarshal([]byte(number), new(json.Number)) == nil && number != "null" {
		return []byte(number)
	}
	if word, has := booleanWords[strings.ToLower(text)]; has && zero == false {
		return []byte(word)
	}
	return raw
}

var booleanWords = map[string]string{"yes": "true", "on": "true", "no": "false", "off": "false"}

// Text reads the named field as a string, and trims the surrounding white space.
func (r *Reader) Text(name string, into *string) {
	Value(r, name, into, "")
	*into = strings.TrimSpace(*into)
}

// Time reads the named field as a timestamp in the format of the Cumulocity IoT API. If the field is
// absent, *into is unchanged. If it is null or empty, *into is set to the zero time.
func (r *Reader) Time(name string, into *time.Time) {
	var text string
	r.Text(name, &text)
	if r.Members.Get(name) == nil {
		return
	}
	*into = (time.Time{})
	if text != "" {
		var err error
		if *into, err = platform.ParseTime(text); err != nil {
			r.Fail(name, "%v", err)
		}
	}
}

// Object parses raw, the nested JSON object in the named field, by passing a [Reader] for it to the given
// callback. Errors and unknown fields in the nested object are recorded in r.
func (r *Reader) Object(name string, raw json.RawMessage, read func(*Reader)) {
	if raw[0] != '{' {
		var empty Reader // collects the known field names for the error message
		read(&empty)
		r.Fail(name, "expected an object, found %.40s. The object's fields are %s", raw, strings.Join(empty.known, ", "))
		return
	}
	members, err := platform.ParseFragments(raw)
	if err != nil {
		r.Fail(name, "%v", err)
		return
	}
	inner := Reader{path: r.path + name + ".", Members: members}
	read(&inner)
	innerErr := inner.finish()
	r.err = cmp.Or(r.err, innerErr)
}

// Merge reads the named nested object into the existing value *into, so that only the fields present in
// the JSON change. If the named field is null, *into is set to byDefault.
func Merge[T any](r *Reader, name string, into *T, byDefault T, read func(*T, *Reader)) {
	if raw, named := r.Get(name); raw != nil {
		r.Object(name, raw, func(inner *Reader) { read(into, inner) })
	} else if named {
		*into = byDefault
	}
}

// Replace reads the named nested object into a new value, which replaces *into. If the field is null,
// *into is set to nil. If it is absent, *into is unchanged.
func Replace[T any](r *Reader, name string, into **T, read func(*T, *Reader)) {
	Merge(r, name, into, nil, func(into **T, inner *Reader) {
		*into = new(T)
		read(*into, inner)
	})
}
