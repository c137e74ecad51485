package admin

import (
	"cmp"
	"encoding"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/jsonobject"
)

// Schemas are built only from constants in the program. The functions in this file therefore panic on
// an error, such as a description of a field that does not exist, and every test of the API reveals the
// panic.

// tree is a decoded JSON object, used to build the OpenAPI document.
type tree = map[string]any

func parseTree(text []byte) (t tree) {
	if err := json.Unmarshal(text, &t); err != nil {
		panic("admin: a schema is not a JSON object: " + err.Error())
	}
	return t
}

// schema is a JSON Schema of the OpenAPI document.
type schema struct {
	name  string    // the name under components/schemas; "" for a schema that is inlined wherever it is used
	tree  tree      // nil for a schema that is defined in openapi.json
	parts []*schema // the schemas that this schema refers to
}

func (s *schema) reference() tree {
	if s.name == "" {
		return s.tree
	}
	return refer("schemas", s.name)
}

// shared returns a reference to the named schema of sharedTypes or of openapi.json.
func shared(name string) *schema { return &schema{name: name} }

// schemaFromJSON returns a schema parsed from hand-written JSON text. It is used for JSON that no Go
// type describes.
func schemaFromJSON(name, text string) *schema {
	return &schema{name: name, tree: parseTree([]byte(text))}
}

// notes holds the descriptions of a schema's fields for the OpenAPI document. Each key is the dotted path of
// a JSON field, such as "details.finished", and the empty key describes the whole schema. Paths contain no
// array indexes: "a.b" is the field b of the items of the array a.
type notes map[string]string

// schemaOf derives an OpenAPI schema from the encoding/json representation of T, so that the schema
// always matches the responses. A field is required unless it is tagged omitempty or omitzero.
func schemaOf[T any](name string, descriptions notes) *schema {
	s := &schema{name: name, tree: describer(nil).describe(reflect.TypeFor[T]())}
	for path, text := range descriptions {
		s.at(path)["description"] = text
	}
	return s
}

// enum restricts the field at path to the given space-separated values, and returns s.
func (s *schema) enum(path, values string) *schema {
	itemsOf(s.at(path))["enum"] = strings.Fields(values)
	return s
}

// member overrides the schema of one JSON field of s, and returns s. The field at the dotted path gets the
// schema given in the argument part, but keeps its description. For an array field, the schema of the items
// is replaced.
func (s *schema) member(path string, part *schema) *schema {
	t := itemsOf(s.at(path))
	maps.DeleteFunc(t, func(keyword string, _ any) bool { return keyword != "description" })
	maps.Copy(t, part.reference())
	s.parts = append(s.parts, part)
	return s
}

// require replaces the list of the schema's required fields, and returns s. It is used for request
// bodies in which a client may omit fields.
func (s *schema) require(members ...string) *schema {
	s.tree["required"] = append([]string{}, members...)
	return s
}

// at returns the schema of the field at a dot-separated path. It panics if the field does not exist.
func (s *schema) at(path string) tree {
	t := s.tree
	for name := range strings.FieldsFuncSeq(path, func(r rune) bool { return r == '.' }) {
		members, _ := itemsOf(t)["properties"].(tree)
		t, _ = members[name].(tree)
		if t == nil {
			panic("admin: the schema " + s.name + " has no field " + path)
		}
	}
	return t
}

// itemsOf returns the item schema if t describes an array, and otherwise t itself.
func itemsOf(t tree) tree {
	if items, isArray := t["items"].(tree); isArray {
		return items
	}
	return t
}

// listSchema returns the schema of a JSON object whose only field is an array. The argument member is the
// field's name, and item is the schema of the array's elements.
func listSchema(name, member string, item *schema) *schema {
	members := tree{member: tree{"type": "array", "items": item.reference()}}
	return &schema{name: name, tree: tree{"type": "object", "required": []string{member}, "properties": members}, parts: []*schema{item}}
}

// pageSchema returns the schema of a paginated response, as built by pageOf. The argument member names the
// JSON field that holds the page's items.
func pageSchema(member string, item *schema) *schema {
	s := listSchema(item.name+"Page", member, item).require(member, "self", "statistics")
	link := tree{"type": "string", "format": "uri-reference"}
	maps.Copy(s.tree["properties"].(tree), tree{"self": link, "next": link, "prev": link, "statistics": refer("schemas", "PageStatistics")})
	return s
}

// linksSchema derives a schema from a sample JSON document whose fields are always present, and are
// either links or nested objects of links.
func linksSchema(name string, document []byte) *schema {
	var describe func(value any) tree
	describe = func(value any) tree {
		object, isObject := value.(tree)
		if !isObject {
			return tree{"type": "string"}
		}
		members := tree{}
		for member, value := range object {
			members[member] = describe(value)
		}
		return tree{"type": "object", "required": slices.Sorted(maps.Keys(members)), "properties": members}
	}
	return &schema{name: name, tree: describe(parseTree(document))}
}

// A describer derives schemas from Go types. It holds the names of the types that have a schema of their own.
type describer map[reflect.Type]string

// refer returns a reference to the schema of t if that has a name, and otherwise the schema itself.
func (d describer) refer(t reflect.Type) tree {
	if name := d[t]; name != "" {
		return refer("schemas", name)
	}
	return d.describe(t)
}

func hasMembers(t reflect.Type) bool {
	if t.Kind() != reflect.Struct {
		return false
	}
	field, found := t.FieldByName("Members")
	return found && field.Type == reflect.TypeFor[platform.Members]()
}

// describe returns the JSON Schema of the Go type t, following the rules of encoding/json. A type
// with its own MarshalJSON method gets an unrestricted schema, which schema.member can replace. The
// type must not be recursive.
func (d describer) describe(t reflect.Type) tree {
	pointer := reflect.PointerTo(t)
	switch kind := t.Kind(); {
	case kind == reflect.Pointer:
		return d.refer(t.Elem())
	case t == reflect.TypeFor[time.Time]() || t == reflect.TypeFor[platform.Timestamp]():
		return tree{"type": "string", "format": "date-time"}
	case t == reflect.TypeFor[jsonobject.Duration]():
		return tree{"type": "string"}
	case hasMembers(t): // its MarshalJSON method only adds the fragments
	case kind == reflect.Interface || pointer.Implements(reflect.TypeFor[json.Marshaler]()):
		return tree{}
	case kind == reflect.String || pointer.Implements(reflect.TypeFor[encoding.TextMarshaler]()):
		return tree{"type": "string"}
	case kind == reflect.Bool:
		return tree{"type": "boolean"}
	case kind == reflect.Int64 || kind == reflect.Uint64:
		return tree{"type": "integer", "format": kind.String()}
	case kind >= reflect.Int && kind <= reflect.Uint32:
		return tree{"type": "integer"}
	case kind == reflect.Float32 || kind == reflect.Float64:
		return tree{"type": "number", "format": "double"}
	case kind == reflect.Slice && t.Elem().Kind() == reflect.Uint8:
		return tree{"type": "string", "contentEncoding": "base64"}
	case kind == reflect.Slice || kind == reflect.Array:
		return tree{"type": "array", "items": d.refer(t.Elem())}
	case kind == reflect.Map:
		return tree{"type": "object", "additionalProperties": d.refer(t.Elem())}
	}
	members := tree{}
	return tree{"type": "object", "required": d.describeFields(t, members), "properties": members}
}

// describeFields adds the schemas of the JSON fields of the struct type t to members, and returns the
// names of the required fields.
func (d describer) describeFields(t reflect.Type, members tree) []string {
	required := []string{}
	for f := range t.Fields() {
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		switch embedded := f.Anonymous && name == ""; {
		case embedded && f.Type.Kind() == reflect.Pointer: // the fields are absent if the pointer is nil
			d.describeFields(f.Type.Elem(), members)
			continue
		case embedded:
			required = append(required, d.describeFields(f.Type, members)...)
			continue
		case !f.IsExported() || name == "-":
			continue
		}
		name = cmp.Or(name, f.Name)
		members[name] = d.refer(f.Type)
		if name == "self" && d != nil {
			members[name].(tree)["format"] = "uri-reference"
		}
		if strings.Contains(options, "string") {
			members[name] = tree{"type": "string"}
		}
		if !strings.Contains(options, "omit") {
			required = append(required, name)
		}
	}
	return required
}

// upperFirst returns an ASCII word with its first letter in upper case.
func upperFirst(word string) string {
	first := min(1, len(word))
	return strings.ToUpper(word[:first]) + word[first:]
}
