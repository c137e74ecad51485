package help

import (
	"cmp"
	"encoding/json"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"dormouse/node/ui/web/words"
)

// jsonSchema is the part of a JSON Schema that the API reference shows.
type jsonSchema struct {
	Ref                                             string          `json:"$ref"`
	Type                                            json.RawMessage // a name or a list of names
	Description, Format, Pattern                    string
	Enum                                            []json.RawMessage
	Const, Default                                  json.RawMessage
	Minimum, Maximum, MaxLength, MinItems, MaxItems json.RawMessage
	Required                                        []string
	Properties                                      map[string]*jsonSchema
	Items                                           *jsonSchema
	AdditionalProperties                            json.RawMessage // a Boolean or a schema
	OneOf, AnyOf, AllOf                             []*jsonSchema
}

// schemaDoc is a named schema as the page shows it.
type schemaDoc struct {
	Name, Description string
	Type              []typeWord
	Members           []fieldDoc
}

// fieldDoc describes a field of a JSON object, or a parameter.
type fieldDoc struct {
	Name, In, Description string
	Required              bool
	Type                  []typeWord
}

// typeWord is a piece of the description of a type: text, or the name of a schema to link to.
type typeWord struct{ Text, Schema string }

// schemaWriter describes schemas, and records which named schemas they refer to.
type schemaWriter struct{ used map[string]bool }

// typeOf describes the type of a value, such as "array of Alarm" or "integer, at least 1".
func (w *schemaWriter) typeOf(s *jsonSchema) (list []typeWord) {
	if s == nil {
		return nil
	}
	if s.Ref != "" {
		w.used[path.Base(s.Ref)] = true
		return []typeWord{{Schema: path.Base(s.Ref)}}
	}
	text := func(text string) { list = append(list, typeWord{Text: text}) }
	text(strings.ReplaceAll(words.FormatJSON(s.Type), ", ", " or "))
	if items := w.typeOf(s.Items); items != nil {
		text(" of ")
		list = append(list, items...)
	}
	if values := s.mapValues(); values != nil {
		text(" with values of ")
		list = append(list, w.typeOf(values)...)
	}
	for i, part := range slices.Concat(s.AllOf, s.OneOf, s.AnyOf) {
		if i > 0 && i < len(s.AllOf) {
			text(" and ")
		} else if i > 0 || s.Type != nil {
			text(" or ")
		}
		list = append(list, w.typeOf(part)...)
	}
	if len(list) == 1 && s.Type == nil {
		list[0].Text = map[bool]string{false: "any", true: "object"}[s.Properties != nil]
	}
	text(s.limits())
	return list
}

// mapValues returns the schema of an object's additional properties, which may have any name. It returns nil
// if there is no such schema.
func (s *jsonSchema) mapValues() (values *jsonSchema) {
	if json.Unmarshal(s.AdditionalProperties, &values) != nil {
		return nil
	}
	return values
}

// patternWords holds plain-language descriptions of the regular expressions in the OpenAPI document.
var patternWords = map[string]string{
	`^[0-9]+$`:           "digits only",
	`^[0-9]+[smhdwMqy]$`: "a number with a unit",
	`^[0-9]+\.[0-9]+$`:   "two numbers separated by a dot",
}

// hexPattern recognises the two kinds of regular expression that the document uses for keys. The first
// accepts hex with a minimum and maximum number of bytes, which hexPattern captures. The second also accepts
// other encodings, such as PEM.
var hexPattern = regexp.MustCompile(`^\^\(\[0-9A-Fa-f\]\{2\}\)(?:\{(\d+),(\d+)\}\$$|.*BEGIN$)`)

func describePattern(pattern string) string {
	switch bytes := hexPattern.FindStringSubmatch(pattern); {
	case pattern == "":
		return ""
	case bytes != nil && bytes[1] != "":
		return bytes[1] + " to " + bytes[2] + " bytes in hex"
	case bytes != nil:
		return "hex, base64, PEM or a name"
	}
	return cmp.Or(patternWords[pattern], "matching "+pattern)
}

// limits describes which values of its type a schema allows. Each part begins with a comma.
func (s *jsonSchema) limits() string {
	var values []string
	for _, v := range s.Enum {
		values = append(values, words.UnquoteJSON(v))
	}
	var b strings.Builder
	for _, part := range [][2]string{
		{"", s.Format}, {"one of ", strings.Join(values, " | ")}, {"always ", string(s.Const)},
		{"", describePattern(s.Pattern)}, {"at least ", string(s.Minimum)},
		{"at most ", string(s.Maximum)}, {"maximum length ", string(s.MaxLength)},
		{"minimum items ", string(s.MinItems)},
		{"maximum items ", string(s.MaxItems)}, {"default ", string(s.Default)},
	} {
		if part[1] != "" {
			b.WriteString(", " + part[0] + part[1])
		}
	}
	return b.String()
}

// members lists the fields of an object. Each field is followed by its nested fields, which have names like
// "source.id". It does not follow references.
func (w *schemaWriter) members(prefix string, s *jsonSchema) (list []fieldDoc) {
	if s == nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
		member := s.Properties[name]
		full := strings.TrimPrefix(prefix+"."+name, ".")
		if member == nil {
			continue
		}
		list = append(list, fieldDoc{
			Name:        full,
			Required:    slices.Contains(s.Required, name),
			Type:        w.typeOf(member),
			Description: member.Description,
		})
		list = append(list, w.members(full, member)...)
	}
	list = append(list, w.members(prefix+"[]", s.Items)...)
	list = append(list, w.members(prefix+".*", s.mapValues())...)
	for _, part := range slices.Concat(s.AllOf, s.OneOf, s.AnyOf) {
		list = append(list, w.members(prefix, part)...)
	}
	return list
}

// describeUsed describes the named schemas that have been referred to, directly or through other schemas. The
// result is sorted by name.
func (w *schemaWriter) describeUsed(named map[string]*jsonSchema) (list []schemaDoc) {
	described := map[string]bool{}
	for len(described) < len(w.used) {
		for _, name := range slices.Collect(maps.Keys(w.used)) {
			if s := named[name]; s != nil && !described[name] {
				list = append(list, schemaDoc{name, s.Description, w.typeOf(s), w.members("", s)})
			}
			described[name] = true
		}
	}
	slices.SortFunc(list, func(a, b schemaDoc) int { return strings.Compare(a.Name, b.Name) })
	return list
}
