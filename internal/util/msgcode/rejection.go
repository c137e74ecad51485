package msgcode

import (
	"fmt"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/util/errortext"
)

// Details names the fields for which a request was rejected. Nodes exchange it as JSON.
type Details struct {
	Fields []platform.FieldError `json:"fields,omitempty"` // the invalid fields
	// Subject is a field whose value is valid but cannot be used. Its reason does not repeat the value.
	Subject platform.FieldError `json:"subject,omitzero"`
}

// IsZero reports whether d names no field.
func (d Details) IsZero() bool { return len(d.Fields) == 0 && d.Subject.Field == "" }

// Rejection is an error about the fields of a request. Its message is made from its details.
type Rejection struct {
	Details
	Text string // the message for the user

	// Within lists the paths of the faults, if they lie below the invalid field. The API does not show it.
	Within []string
}

func (r *Rejection) Error() string { return r.Text }

func newRejection(c Code, args ...any) *Rejection {
	return &Rejection{Text: fmt.Sprintf(texts[c], args...)}
}

func (r *Rejection) addField(field, reason string) {
	r.Fields = append(r.Fields, platform.FieldError{Field: field, Reason: errortext.Plain(strings.TrimSuffix(reason, "."))})
}

// RejectField returns the rejection of one invalid field. The reason includes its final punctuation.
func RejectField(field, reason string) *Rejection {
	label := field
	if looksLikePackage(field) {
		label = "The " + field
	}
	r := newRejection(invalidField, label, reason)
	r.addField(field, reason)
	return r
}

// RejectUnknownField returns the rejection of a field that does not exist. The advice continues the message after
// the field's path. If the field is in a nested object, the top-level field that contains it counts as invalid.
func RejectUnknownField(path, advice string) *Rejection {
	r := newRejection(unknownField, path, advice)
	if end := strings.IndexAny(path, ".["); end > 0 {
		r.addField(path[:end], r.Text)
		r.Within = []string{path}
	}
	return r
}

// RejectSettings returns the rejection of a device configuration. The message lists all faults, and the details
// list those for whose field isField returns true.
func RejectSettings(faults []platform.FieldError, isField func(string) bool) *Rejection {
	var r Rejection
	var parts []string
	for _, f := range faults {
		part := &Rejection{Text: f.Reason}
		if f.Field != "" {
			part = newRejection(invalidSetting, f.Field, f.Reason)
		}
		parts = append(parts, part.Text)
		if isField(f.Field) {
			r.addField(f.Field, f.Reason)
		}
	}
	r.Text = strings.Join(parts, "; ") + "."
	return &r
}

// RejectValue returns the rejection of a value that cannot be used, such as the identity of another device. The
// reason has no final full stop.
func RejectValue(field, value, reason string) *Rejection {
	r := newRejection(rejectedValue, field, value, reason)
	r.Subject = platform.FieldError{Field: field, Reason: reason}
	return r
}
