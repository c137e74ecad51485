package jsonobject

import (
	"bytes"
	"cmp"
	"encoding"
	"encoding/base64"
	"encoding/json"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"dormouse/internal/util/msgcode"
	"dormouse/internal/util/usertext"
)

// Decode decodes JSON into a struct. It returns a [Fault] like that of [Read] if the JSON is malformed, or has a field
// that is unknown or of the wrong type. The message quotes no string, because the value may be a secret.
func Decode(text []byte, into any) error {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	err := decoder.Decode(into)
	return explain(err, text, into, jsonv2.RejectUnknownMembers(true))
}

// DecodeKnown is like [Decode], but ignores unknown fields.
func DecodeKnown(text []byte, into any) error {
	err := json.Unmarshal(text, into)
	return explain(err, text, into, jsonv2.RejectUnknownMembers(false))
}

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

// fieldNames returns the JSON names of a struct's fields, including those of embedded structs.
func fieldNames(t reflect.Type) (names []string) {
	for _, f := range reflect.VisibleFields(t) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		isEmbedded := f.Anonymous && name == ""
		name = cmp.Or(name, strings.ToLower(f.Name))
		if f.IsExported() && !isEmbedded && name != "-" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// explain turns the error of decoding text into a Fault, whose message contains no names of Go types or fields.
func explain(err error, text []byte, into any, unknownFields jsonv2.Options) error {
	_, isSyntax := errors.AsType[*json.SyntaxError](err)
	switch {
	case err == nil:
		return nil
	case errors.Is(err, io.EOF):
		return faultAt("", "it is empty")
	case errors.Is(err, io.ErrUnexpectedEOF):
		return faultAt("", "it is incomplete")
	case isSyntax:
		return faultAt("", err.Error())
	}
	place := locate(text, into, unknownFields)
	names := slices.Collect(place.JSONPointer.Tokens())
	if inner, ok := errors.AsType[*json.UnmarshalTypeError](place.Err); ok && inner.Field != "" {
		names = append(names, strings.Split(inner.Field, ".")...) // from a method UnmarshalJSON, which sees only its value
	}
	wrong, isType := errors.AsType[*json.UnmarshalTypeError](err)
	_, isTime := errors.AsType[*time.ParseError](err)
	switch {
	case errors.Is(place.Err, jsonv2.ErrUnknownName):
		parent := Path(names[:len(names)-1])
		if parent != "" {
			parent += "."
		}
		return Unknown(parent, place.JSONPointer.LastToken(), fieldNames(place.GoType))
	case isTime, isType && wrong.Type == reflect.TypeFor[time.Time]():
		return faultAt(Path(names), `a time must have the form "2026-01-31T12:00:00Z"`)
	case isType:
		return faultAt(Path(names), describeMismatch(wrong))
	}
	return faultAt("", strings.TrimPrefix(err.Error(), "json: "))
}

// locate decodes a rejected text again with the errors of encoding/json/v2, which give the place of every fault and
// the struct that lacks an unknown field. The first attempt cannot ask for these errors, because that option also
// rejects some input and some Go types that encoding/json accepts.
func locate(text []byte, into any, unknownFields jsonv2.Options) *jsonv2.SemanticError {
	err := jsonv2.Unmarshal(text, into, json.DefaultOptionsV1(), unknownFields, json.ReportErrorsWithLegacySemantics(false))
	place, _ := errors.AsType[*jsonv2.SemanticError](err)
	return cmp.Or(place, new(jsonv2.SemanticError))
}

// faultAt returns a Fault for the field at path, or for the whole text if path is empty.
func faultAt(path, reason string) error {
	reason = fmt.Sprintf("%.200s", reason)
	if path == "" {
		return &Fault{Text: "The JSON is not valid: " + reason + "."}
	}
	return Invalid(path, "%s", reason)
}

// Path joins the field names and list indexes that lead to a JSON value, as in "targets[1].port". It shortens long names.
func Path(names []string) string {
	var path strings.Builder
	for _, name := range names {
		if strings.Trim(name, "0123456789") == "" {
			fmt.Fprintf(&path, "[%.60s]", name)
		} else {
			fmt.Fprintf(&path, ".%.60s", name)
		}
	}
	return strings.TrimPrefix(path.String(), ".")
}

// describeMismatch says why a value does not fit its field. It quotes numbers, but no strings.
func describeMismatch(wrong *json.UnmarshalTypeError) string {
	want := expected(wrong.Type)
	kind, literal, _ := strings.Cut(wrong.Value, " ")
	_, isBase64 := errors.AsType[base64.CorruptInputError](wrong.Err)
	switch {
	case isBase64:
		return wrong.Err.Error()
	case kind == "number" && want == wholeNumber && !numberText.MatchString(literal):
		// The field has the option "string". The value is a number without quotes, or a string that is no number.
		return `an ID must be a string of digits, such as "42"`
	case kind == "number" && numberText.MatchString(literal):
		return fmt.Sprintf("expected %s, found the number %.30s", want, literal)
	}
	return fmt.Sprintf("expected %s, found %s", want, cmp.Or(valueNames[kind], kind))
}

const wholeNumber = "a whole number"

var numberText = regexp.MustCompile(`^-?\d+(\.\d+)?([eE][-+]?\d+)?$`)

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
	return wholeNumber
}
