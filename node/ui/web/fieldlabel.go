package web

import (
	"cmp"

	"dormouse/codec/platform"
	"dormouse/node/ui/web/words"
)

// commonLabels holds labels for JSON fields of the API that an error can name although the posted form has no such field.
// [RegistrationLabels] holds those of a device configuration.
var commonLabels = map[string]string{
	"userName": "User name", "email": "Email", "password": "Password", "url": "Address",
	"c8y_Command.text": "Commands", "certInPemFormat": "Certificate", "dateFrom": "From", "dateTo": "To",
}

// WithLabels words an error message for a form: it names each field that the message mentions by the label that the
// user sees. The map labels holds labels by field name that take precedence, and may be nil.
func WithLabels(m *platform.Message, labels map[string]string) string {
	name := func(field string) string {
		label := cmp.Or(labels[field], commonLabels[field], RegistrationLabels[field])
		if label == "" {
			return ""
		}
		return "“" + label + "”"
	}
	text := m.Reword(name)
	switch {
	case text == m.Text:
		return text
	case m.Code == platform.EmptyField:
		return name(m.Mentions[0].Field) + " is missing."
	}
	return words.FailureSentence(text)
}
