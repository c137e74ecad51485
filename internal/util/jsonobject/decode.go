package jsonobject

import (
	"bytes"
	"cmp"
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/msgcode"
	"dormouse/internal/util/usertext"
)

// Decode decodes JSON into a struct. It returns a [Fault] like that of [Read] if the JSON is malformed, or has a field
// that is unknown or of the wrong type. The message quotes no string, because the value may be a secret.
func Decode(text []byte, into any) error {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	err := decoder.Decode(into)
	if err != nil && strings.HasPrefix(err.Error(), "json: unknown field") {
		return cmp.Or(findUnknown(text, reflect.TypeOf(into), ""), explain(err))
	}
	return explain(err)
}

// DecodeKnown is like [Decode], but ignores unknown fields.
func DecodeKnown(text []byte, into any) error { return explain(json.Unmarshal(text, into)) }

// Unknown returns a [Fault] for an unknown field of the object at path, which is empty or ends with a dot.
func Unknown(path, name string, known []string) error {
	if meant := usertext.Nearest(name, known); meant != "" {
		return msgcode.RejectUnknownField(path+name, fmt.Sprintf("; did you mean %q?", path+meant))
	}
	if len(known) == 0 {
		return msgcode.RejectUnknownField(path+name, ". The object must be empty.")
	}
	return msgcode.RejectUnknownField(path+name, ". The valid fields are "+strings.Join(known, ", ")+".")
}

// findUnknown returns a Fault for the first field of raw that the type t lacks, or nil. It is needed because
// encoding/json reports neither the field's path nor the valid names.
func findUnknown(raw []byte, t reflect.Type, path string) (err error) {
	if reflect.PointerTo(t).Implements(reflect.TypeFor[json.Unmarshaler]()) {
		return nil
	}
	switch t.Kind() {
	case reflect.Pointer:
		return findUnknown(raw, t.Elem(), path)
	case reflect.Slice:
		var items []json.RawMessage
		_ = json.Unmarshal(raw, &items) // any other value has no items
		for i, item := range items {
			err = cmp.Or(err, findUnknown(item, t.Elem(), fmt.Sprintf("%s[%d].", strings.TrimSuffix(path, "."), i)))
		}
	case reflect.Struct:
		names, types := fieldsOf(t)
		members, _ := platform.ParseFragments(raw) // any other value has no fields
		for _, m := range members {
			at := slices.IndexFunc(names, func(name string) bool { return strings.EqualFold(name, m.Name) })
			if at < 0 {
				return cmp.Or(err, Unknown(path, m.Name, names))
			}
			err = cmp.Or(err, findUnknown(m.Raw, types[at], path+m.Name+"."))
		}
	}
	return err
}

// fieldsOf returns the JSON names and the types of a struct's fields, including those of embedded structs.
func fieldsOf(t reflect.Type) (names []string, types []reflect.Type) {
	for _, f := range reflect.VisibleFields(t) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		isEmbedded := f.Anonymous && name == ""
		name = cmp.Or(name, strings.ToLower(f.Name))
		if f.IsExported() && !isEmbedded && name != "-" && !slices.Contains(names, name) {
			names = append(names, name)
			types = append(types, f.Type)
		}
	}
	return names, types
}

// explain turns an error of encoding/json into a Fault, whose message contains no names of Go types or fields.
func explain(err error) error {
	if err == nil {
		return nil
	}
	reason := fmt.Sprintf("%.200s", strings.TrimPrefix(err.Error(), "json: "))
	wrong, isType := errors.AsType[*json.UnmarshalTypeError](err)
	_, isTime := errors.AsType[*time.ParseError](err)
	switch {
	case isType:
		reason = fmt.Sprintf("expected %s, found %.40s", expected(wrong.Type), cmp.Or(valueNames[wrong.Value], "the "+wrong.Value))
		if wrong.Field != "" {
			return newFault(memberPath(wrong.Field), reason)
		}
	case errors.Is(err, io.EOF):
		reason = "it is empty"
	case errors.Is(err, io.ErrUnexpectedEOF):
		reason = "it is incomplete"
	case isTime || strings.HasPrefix(reason, "Time.UnmarshalJSON"):
		reason = `a time must have the form "2026-01-31T12:00:00Z"`
	case strings.HasPrefix(reason, "invalid use of ,string"):
		reason = `an ID must be a string of digits, such as "42"`
	}
	return &Fault{Text: "The JSON is not valid: " + reason + "."}
}

// memberPath converts a field path from an encoding/json error into the path of the JSON field, by
// removing the names of embedded Go structs.
func memberPath(field string) string {
	names := strings.Split(field, ".")
	last := names[len(names)-1]
	parents := slices.DeleteFunc(names[:len(names)-1], func(name string) bool { return name == "" || 'A' <= name[0] && name[0] <= 'Z' })
	return strings.Join(append(parents, last), ".")
}

var valueNames = map[string]string{"string": "a string", "number": "a number", "bool": "true or false", "array": "a list", "object": "an object"}

// expected returns a description, such as "a string" or "a list", of the JSON value from which
// the Go type t is decoded.
func expected(t reflect.Type) string {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch kind := t.Kind(); {
	case kind == reflect.String, kind == reflect.Slice && t.Elem().Kind() == reflect.Uint8,
		reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.TextUnmarshaler]()):
		return "a string"
	case kind == reflect.Bool:
		return "true or false"
	case kind == reflect.Slice, kind == reflect.Array:
		return "a list"
	case kind == reflect.Struct, kind == reflect.Map:
		return "an object"
	case kind == reflect.Float32, kind == reflect.Float64:
		return "a number"
	}
	return "a whole number"
}
