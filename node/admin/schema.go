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
)

// Schemas are made of constants of the program. So the functions of this file panic where they
// find a fault, such as a note on a member that is gone, and every test of the API shows that.

// tree is a JSON object.
type tree = map[string]any

func parseTree(text []byte) (t tree) {
	if err := json.Unmarshal(text, &t); err != nil {
		panic("admin: a schema is no JSON object: " + err.Error())
	}
	return t
}

// schema is a JSON Schema of the OpenAPI document.
type schema struct {
	name  string    // under components/schemas; "" for one that is written out wherever it is used
	tree  tree      // nil for one of openapi.json
	parts []*schema // those that it refers to
}

func (s *schema) reference() tree {
	if s.name == "" {
		return s.tree
	}
	return refer("schemas", s.name)
}

// shared names a schema of openapi.json.
func shared(name string) *schema { return &schema{name: name} }

// schemaFromJSON is a schema written by hand, for JSON that no Go type describes.
func schemaFromJSON(name, text string) *schema {
	return &schema{name: name, tree: parseTree([]byte(text))}
}

// notes are descriptions by the path of a member, such as "details.finished"; "" is the whole.
// A path leads through arrays as if they were their items.
type notes map[string]string

// schemaOf derives a schema from what encoding/json writes for a T, so the two cannot differ.
// A member is required unless it has omitempty or omitzero.
func schemaOf[T any](name string, descriptions notes) *schema {
	s := &schema{name: name, tree: describeType(reflect.TypeFor[T]())}
	for path, text := range descriptions {
		s.at(path)["description"] = text
	}
	return s
}

// enum lists the values that a member may have, with blanks between them.
func (s *schema) enum(path, values string) *schema {
	itemsOf(s.at(path))["enum"] = strings.Fields(values)
	return s
}

// member gives a member, or each of its items, a schema with a name of its own.
func (s *schema) member(path string, part *schema) *schema {
	t := itemsOf(s.at(path))
	maps.DeleteFunc(t, func(keyword string, _ any) bool { return keyword != "description" })
	maps.Copy(t, part.reference())
	s.parts = append(s.parts, part)
	return s
}

// require replaces the list of required members, for a body of which a client may omit some.
func (s *schema) require(members ...string) *schema {
	s.tree["required"] = append([]string{}, members...)
	return s
}

// at returns the schema of the member at a path.
func (s *schema) at(path string) tree {
	t := s.tree
	for name := range strings.FieldsFuncSeq(path, func(r rune) bool { return r == '.' }) {
		members, _ := itemsOf(t)["properties"].(tree)
		if t, _ = members[name].(tree); t == nil {
			panic("admin: the schema " + s.name + " has no member " + path)
		}
	}
	return t
}

// itemsOf returns the schema of the items of an array, and any other schema as it is.
func itemsOf(t tree) tree {
	if items, isArray := t["items"].(tree); isArray {
		return items
	}
	return t
}

// listSchema describes an object whose one member is a list.
func listSchema(name, member string, item *schema) *schema {
	members := tree{member: tree{"type": "array", "items": item.reference()}}
	return &schema{name: name, tree: tree{"type": "object", "required": []string{member}, "properties": members}, parts: []*schema{item}}
}

// pageSchema describes what pageOf answers.
func pageSchema(member string, item *schema) *schema {
	s := listSchema(item.name+"Page", member, item).require(member, "self", "statistics")
	link := tree{"type": "string", "format": "uri-reference"}
	maps.Copy(s.tree["properties"].(tree), tree{"self": link, "next": link, "prev": link, "statistics": refer("schemas", "PageStatistics")})
	return s
}

// linksSchema describes a document that always has the same members: links, and objects of links.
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

// describeType follows the rules of encoding/json. A type with its own MarshalJSON may write
// anything: member gives it a schema. A type must not contain itself.
func describeType(t reflect.Type) tree {
	pointer := reflect.PointerTo(t)
	switch kind := t.Kind(); {
	case kind == reflect.Pointer:
		return describeType(t.Elem())
	case t == reflect.TypeFor[time.Time]() || t == reflect.TypeFor[platform.Timestamp]():
		return tree{"type": "string", "format": "date-time"}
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
		return tree{"type": "array", "items": describeType(t.Elem())}
	case kind == reflect.Map:
		return tree{"type": "object", "additionalProperties": describeType(t.Elem())}
	}
	members := tree{}
	return tree{"type": "object", "required": describeFields(t, members), "properties": members}
}

// describeFields adds the members of a struct to members, and returns the required ones.
func describeFields(t reflect.Type, members tree) []string {
	required := []string{}
	for f := range t.Fields() {
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		switch embedded := f.Anonymous && name == ""; {
		case embedded && f.Type.Kind() == reflect.Pointer: // if it is nil, its members are absent
			describeFields(f.Type.Elem(), members)
			continue
		case embedded:
			required = append(required, describeFields(f.Type, members)...)
			continue
		case !f.IsExported() || name == "-":
			continue
		}
		name = cmp.Or(name, f.Name)
		members[name] = describeType(f.Type)
		if strings.Contains(options, "string") {
			members[name] = tree{"type": "string"}
		}
		if !strings.Contains(options, "omit") {
			required = append(required, name)
		}
	}
	return required
}

// upperFirst makes the first letter of an ASCII word a capital.
func upperFirst(word string) string {
	first := min(1, len(word))
	return strings.ToUpper(word[:first]) + word[first:]
}
