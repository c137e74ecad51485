package msgcode

import (
	"slices"
	"strings"

	"dormouse/codec/platform"
)

// Details names the fields for which a request was rejected. Nodes exchange it as JSON.
type Details struct {
	Code     string                `json:"code,omitempty"`
	Mentions []platform.Mention    `json:"mentions,omitempty"` // the places where the message names fields
	Fields   []platform.FieldError `json:"fields,omitempty"`   // the invalid fields
	// Subject is a field whose value is valid but cannot be used. Its reason does not repeat the value.
	Subject platform.FieldError `json:"subject,omitzero"`
}

// IsZero reports whether d is empty.
func (d Details) IsZero() bool {
	return d.Code == "" && len(d.Mentions)+len(d.Fields) == 0 && d.Subject.Field == ""
}

// Rejection is an error about the fields of a request. Its message is made from its details.
type Rejection struct {
	Details
	Text string // the message for the user

	// Within lists the paths of the faults, if they lie below the invalid field. The API does not show it.
	Within []string
}

func (r *Rejection) Error() string { return r.Text }

// Unwrap returns the message, for [platform.MessageOf].
func (r *Rejection) Unwrap() error {
	return &platform.Message{Text: r.Text, Code: r.Code, Mentions: r.Mentions}
}

func newRejection(c Code, format string, args ...any) *Rejection {
	m := platform.Messagef(format, args...)
	return &Rejection{Details: Details{Code: string(c), Mentions: m.Mentions}, Text: m.Text}
}

func (r *Rejection) addField(field, reason string) {
	r.Fields = append(r.Fields, platform.FieldError{Field: field, Reason: strings.TrimSuffix(reason, ".")})
}

// fieldsWithArticle are the fields whose rejection begins with "The", as in earlier releases.
var fieldsWithArticle = strings.Fields("ca command credentials decoder endpoint firmware mapping model names owner quota series")

// RejectField returns the rejection of one invalid field. The reason includes its final punctuation.
func RejectField(field string, reason error) *Rejection {
	r := newRejection(InvalidField, "%s: %v", platform.Field(field), reason)
	if slices.Contains(fieldsWithArticle, field) {
		r = newRejection(InvalidField, "The %s: %v", field, reason)
	}
	r.addField(field, reason.Error())
	return r
}

// RejectUnknownField returns the rejection of a field that does not exist. The advice continues the message after
// the field's path. If the field is in a nested object, the top-level field that contains it counts as invalid.
func RejectUnknownField(path, advice string) *Rejection {
	r := newRejection(unknownField, "Unknown field %.40q%s", path, advice)
	if end := strings.IndexAny(path, ".["); end > 0 {
		r.addField(path[:end], r.Text)
		r.Within = []string{path}
	}
	return r
}

// RejectSettings returns the rejection of a device configuration. The message lists all faults, and the details
// list those for whose field isField returns true. A fault of the whole configuration has the field "".
func RejectSettings(faults []platform.InvalidField, isField func(string) bool) *Rejection {
	parts := make([]any, len(faults))
	for i, f := range faults {
		parts[i] = f.Reason
		if f.Field != "" {
			parts[i] = platform.Messagef("%s %v", platform.Field(f.Field), f.Reason)
		}
	}
	r := newRejection(invalidSetting, strings.TrimSuffix(strings.Repeat("%v; ", len(parts)), "; ")+".", parts...)
	for _, f := range faults {
		if isField(f.Field) {
			r.addField(f.Field, f.Reason.Error())
		}
	}
	return r
}

// RejectValue returns the rejection of a value that cannot be used, such as the identity of another device. The
// formatted reason has no final full stop.
func RejectValue(field, value, format string, args ...any) *Rejection {
	reason := platform.Messagef(format, args...)
	r := newRejection(rejectedValue, "%s %q %v.", platform.Field(field), value, reason)
	r.Subject = platform.FieldError{Field: field, Reason: reason.Text}
	return r
}
