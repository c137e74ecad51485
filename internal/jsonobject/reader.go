// Package jsonobject reads JSON objects that people write, such as plans and rules. Unlike encoding/json,
// it names the member that is wrong, and refuses those that nobody asks for.
package jsonobject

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
	"dormouse/internal/errortext"
)

// Reader takes typed members out of one JSON object, and keeps the first fault.
type Reader struct {
	Members platform.Fragments
	path    string   // of the object, with a final dot; "" for the outermost
	known   []string // the names that were asked for
	err     error
}

// Fault says in whole sentences what is wrong with an object.
type Fault string

func (f Fault) Error() string { return string(f) }

func faultf(format string, args ...any) error { return Fault(fmt.Sprintf(format, args...)) }

// Invalid returns the Fault of a member.
func Invalid(member, format string, args ...any) error {
	if errortext.Plain(member+": ") == "" { // it would be removed as the name of a package
		member = "The " + member
	}
	text := strings.TrimSuffix(fmt.Sprintf(format, args...), ".")
	if !strings.HasSuffix(text, "?") {
		text += "."
	}
	return Fault(member + ": " + text)
}

// Read has read take the members of an object. Its error is a Fault.
func Read(members platform.Fragments, read func(*Reader)) error {
	r := Reader{Members: members}
	read(&r)
	return r.finish()
}

// finish returns the first fault, or else refuses the first unknown member.
func (r *Reader) finish() error {
	unknown := r.Members.Without(r.known...)
	if r.err != nil || len(unknown) == 0 {
		return r.err
	}
	name := fmt.Sprintf("%.40q", r.path+unknown[0].Name)
	if meant := words.Nearest(unknown[0].Name, r.known); meant != "" {
		return faultf("There is no member %s; did you mean %q?", name, r.path+meant)
	}
	return faultf("There is no member %s. Known are %s.", name, strings.Join(r.known, ", "))
}

// Fail notes a fault of a member, unless there is an earlier one.
func (r *Reader) Fail(name, format string, args ...any) {
	r.err = cmp.Or(r.err, Invalid(r.path+name, format, args...))
}

// Get returns a member's value, which is nil for null. named is false if the member is absent.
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

// Gives reports that one of the members has a value.
func (r *Reader) Gives(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return nonNull(r.Members.Get(name)) != nil })
}

// Value leaves into as it is if the member is absent. null stands for the default.
func Value[T any](r *Reader, name string, into *T, byDefault T) {
	raw, named := r.Get(name)
	if raw == nil {
		if named {
			*into = byDefault
		}
		return
	}
	var value T
	err := json.Unmarshal(plainly(name, raw, value), &value)
	if wrong, isType := errors.AsType[*json.UnmarshalTypeError](err); isType {
		r.Fail(name, "expected %s, found %.40s", cmp.Or(kindNames[wrong.Type.Kind()], "a whole number"), raw)
	} else if err != nil {
		r.Fail(name, "%v", err)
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

// Text reads a text without the blanks around it.
func (r *Reader) Text(name string, into *string) {
	Value(r, name, into, "")
	*into = strings.TrimSpace(*into)
}

// Time reads an instant as the platform writes it.
func (r *Reader) Time(name string, into *time.Time) {
	var text string
	if r.Text(name, &text); r.Members.Get(name) == nil {
		return
	}
	if *into = (time.Time{}); text != "" {
		var err error
		if *into, err = platform.ParseTime(text); err != nil {
			r.Fail(name, "%s", errortext.Plain(err.Error()))
		}
	}
}

// Object has read take the members of an inner object.
func (r *Reader) Object(name string, raw json.RawMessage, read func(*Reader)) {
	if raw[0] != '{' {
		var empty Reader // it learns the names
		read(&empty)
		r.Fail(name, "expected an object, found %.40s. Its members are %s", raw, strings.Join(empty.known, ", "))
		return
	}
	members, err := platform.ParseFragments(raw)
	if err != nil {
		r.Fail(name, "%s", errortext.Plain(err.Error()))
		return
	}
	inner := Reader{path: r.path + name + ".", Members: members}
	read(&inner)
	r.err = cmp.Or(r.err, inner.finish())
}

// Merge changes those fields of into that the member names. null stands for the default.
func Merge[T any](r *Reader, name string, into *T, byDefault T, read func(*T, *Reader)) {
	if raw, named := r.Get(name); raw != nil {
		r.Object(name, raw, func(inner *Reader) { read(into, inner) })
	} else if named {
		*into = byDefault
	}
}

// Replace replaces into as a whole. null removes it.
func Replace[T any](r *Reader, name string, into **T, read func(*T, *Reader)) {
	Merge(r, name, into, nil, func(into **T, inner *Reader) {
		*into = new(T)
		read(*into, inner)
	})
}
