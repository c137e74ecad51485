package cli

import (
	"strings"

	"dormouse/codec/jsontext"
	"dormouse/internal/domain/attributes"
	"dormouse/internal/domain/provision"
)

// appendDetails appends the arguments attr.NAME=VALUE, latitude=VALUE and longitude=VALUE to the unfinished JSON object
// of a new device. It also returns the other arguments.
func appendDetails(body []byte, arguments []string) (_ []byte, others []string) {
	values := map[string]string{}
	for _, argument := range arguments {
		name, value, hasValue := strings.Cut(argument, "=")
		field, isColumn := provision.FieldOfColumn(name)
		if !hasValue || !isColumn || field.Name != "" {
			others = append(others, argument)
		} else if attribute, is := attributes.CutPrefix(field.Column); is {
			values[attribute] = value
		} else {
			body = jsontext.AppendString(jsontext.AppendMember(body, field.Column), value)
		}
	}
	if len(values) > 0 {
		body = append(jsontext.AppendMember(body, "attributes"), attributes.Encode(values)...)
	}
	return body, others
}
