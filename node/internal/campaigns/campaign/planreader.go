package campaign

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/codec/words"
	"dormouse/node/backend"
)

// reader takes typed members out of one JSON object, and keeps the first fault. Unlike
// encoding/json, it names the member that is wrong, and refuses those that nobody asks for.
type reader struct {
	path    string // of the object, with a final dot; "" for the body
	members platform.Fragments
	known   []string // the names that were asked for
	err     error
}

// invalid refuses a member.
func invalid(member, format string, args ...any) error {
	if member == "firmware" { // errortext would remove it as the name of a package
		member = "The firmware"
	}
	return backend.Refuse(backend.ErrUnprocessable, "%s: %s.", member, strings.TrimSuffix(fmt.Sprintf(format, args...), "."))
}

// readBody has read take the members of a request's body.
func readBody(body []byte, read func(*reader)) error {
	members, err := platform.ParseFragments(body)
	switch {
	case errors.Is(err, platform.ErrSyntax):
		return backend.Refuse(backend.ErrBadRequest, "%s", backend.SentenceOf(err))
	case err != nil:
		return invalid("The body", "%s", backend.SentenceOf(err))
	}
	r := reader{members: members}
	read(&r)
	return r.finish()
}

// finish returns the first fault, or else refuses the first unknown member.
func (r *reader) finish() error {
	unknown := r.members.Without(r.known...)
	if r.err != nil || len(unknown) == 0 {
		return r.err
	}
	name := fmt.Sprintf("%.40q", r.path+unknown[0].Name)
	if meant := words.Nearest(unknown[0].Name, r.known); meant != "" {
		return backend.Refuse(backend.ErrUnprocessable, "There is no member %s; did you mean %q?", name, r.path+meant)
	}
	return backend.Refuse(backend.ErrUnprocessable, "There is no member %s. Known are %s.", name, strings.Join(r.known, ", "))
}

func (r *reader) fail(name, format string, args ...any) {
	r.err = cmp.Or(r.err, invalid(r.path+name, format, args...))
}

// get returns a member's value, which is nil for null. named is false if the member is absent.
func (r *reader) get(name string) (raw json.RawMessage, named bool) {
	r.known = append(r.known, name)
	return nonNull(r.members.Get(name)), r.members.Get(name) != nil
}

func nonNull(raw json.RawMessage) json.RawMessage {
	if string(raw) == "null" {
		return nil
	}
	return raw
}

// gives reports that one of the members has a value.
func (r *reader) gives(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return nonNull(r.members.Get(name)) != nil })
}

// readValue leaves into as it is if the member is absent. null stands for the default.
func readValue[T any](r *reader, name string, into *T, byDefault T) {
	raw, named := r.get(name)
	if raw == nil {
		if named {
			*into = byDefault
		}
		return
	}
	var value T
	err := json.Unmarshal(plainly(name, raw, value), &value)
	if wrong, isType := errors.AsType[*json.UnmarshalTypeError](err); isType {
		r.fail(name, "expected %s, found %.40s", cmp.Or(kindNames[wrong.Type.Kind()], "a whole number"), raw)
	} else if err != nil {
		r.fail(name, "%v", err)
	}
	*into = value
}

// plainly returns the JSON for what people write in a text: 50% for a percent, and yes or no for a
// member whose type is that of zero, if that is bool. It returns anything else as it is.
func plainly(name string, raw []byte, zero any) []byte {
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

var kindNames = map[reflect.Kind]string{reflect.String: "a text", reflect.Bool: "true or false", reflect.Float64: "a number", reflect.Slice: "a list"}

// text reads a text without the blanks around it.
func (r *reader) text(name string, into *string) {
	readValue(r, name, into, "")
	*into = strings.TrimSpace(*into)
}

// time reads an instant as the platform writes it.
func (r *reader) time(name string, into *time.Time) {
	var text string
	if r.text(name, &text); r.members.Get(name) == nil {
		return
	}
	if *into = (time.Time{}); text != "" {
		var err error
		if *into, err = platform.ParseTime(text); err != nil {
			r.fail(name, "%s", backend.SentenceOf(err))
		}
	}
}

// object has read take the members of an inner object.
func (r *reader) object(name string, raw json.RawMessage, read func(*reader)) {
	if raw[0] != '{' {
		var empty reader // it learns the names
		read(&empty)
		r.fail(name, "expected an object, found %.40s. Its members are %s", raw, strings.Join(empty.known, ", "))
		return
	}
	members, err := platform.ParseFragments(raw)
	if err != nil {
		r.fail(name, "%s", backend.SentenceOf(err))
		return
	}
	inner := reader{path: r.path + name + ".", members: members}
	read(&inner)
	r.err = cmp.Or(r.err, inner.finish())
}

// mergeObject changes those fields of into that the member names. null stands for the default.
func mergeObject[T any](r *reader, name string, into *T, byDefault T, read func(*T, *reader)) {
	if raw, named := r.get(name); raw != nil {
		r.object(name, raw, func(inner *reader) { read(into, inner) })
	} else if named {
		*into = byDefault
	}
}

// replaceObject replaces into as a whole. null removes it.
func replaceObject[T any](r *reader, name string, into **T, read func(*T, *reader)) {
	mergeObject(r, name, into, nil, func(into **T, inner *reader) {
		*into = new(T)
		read(*into, inner)
	})
}
