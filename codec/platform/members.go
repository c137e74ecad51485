package platform

import (
	"bytes"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// Members holds the fields of a JSON object by name. It is how the structs of this package carry the fragments that
// users define. Decoding stores all fields in it. Encoding writes those that the struct's own fields do not write.
type Members = map[string]json.RawMessage

// Encode returns the JSON of v, without escaping the characters <, > and &. It is meant for values whose encoding cannot
// fail, and returns nil if it does.
func Encode(v any) json.RawMessage {
	text, _ := encode(v)
	return text
}

func encode(v any) ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	err := e.Encode(v)
	return bytes.TrimSpace(b.Bytes()), err
}

// DecodeObject decodes a JSON object twice: all raw fields go into *members, and the known fields go into the
// struct that the argument object points to. It is meant for objects in which API users can store any JSON
// under any name. A field of an unexpected type is therefore not an error. Names must match exactly, whereas
// encoding/json would mistake a user's field "Status" for "status".
func DecodeObject(text []byte, object any, members *Members) error {
	fields := reflect.ValueOf(object).Elem()
	fields.SetZero()
	err := json.Unmarshal(text, members)
	if err != nil {
		return err
	}
	for field, value := range fields.Fields() {
		raw := (*members)[jsonName(field)]
		if raw != nil && jsonName(field) != "-" {
			_ = json.Unmarshal(raw, value.Addr().Interface()) // a value of the wrong type leaves the field empty
		}
	}
	return nil
}

// EncodeObject returns the JSON of a struct, followed by those members that are not among the fields it has written. The
// struct's type must not have the method MarshalJSON.
func EncodeObject(object any, members Members) ([]byte, error) {
	text, err := encode(object)
	if err != nil || len(members) == 0 {
		return text, err
	}
	var written Members
	err = json.Unmarshal(text, &written)
	if err != nil {
		return nil, err
	}
	others := maps.Clone(members)
	maps.DeleteFunc(others, func(name string, _ json.RawMessage) bool { return written[name] != nil })
	rest, err := encode(others)
	switch {
	case err != nil || len(written) == 0:
		return rest, err
	case len(others) == 0:
		return text, nil
	}
	return slices.Concat(text[:len(text)-1], []byte(","), rest[1:]), nil
}

func jsonName(field reflect.StructField) string {
	name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
	return name
}

// A Source refers to a managed object. A request needs only the ID.
type Source struct {
	ID   string `json:"id"`
	Self string `json:"self,omitempty"`
	Name string `json:"name,omitempty"`
}

func sourceOf(id, base string) Source {
	return Source{ID: id, Self: base + ObjectsPath + "/" + segment(id)}
}
