package web

import (
	"cmp"
	"regexp"
	"strings"

	"dormouse/internal/util/errortext"
	"dormouse/node/ui/web/words"
)

// commonLabels holds labels for JSON fields of the API that an error can name although the posted form has no such field.
// [RegistrationLabels] holds those of a device configuration.
var commonLabels = map[string]string{
	"userName": "User name", "email": "Email", "password": "Password", "url": "Address",
	"c8y_Command.text": "Commands", "certInPemFormat": "Certificate", "dateFrom": "From", "dateTo": "To",
}

var (
	// quotedTextOrName matches either quoted text, or a whole word together with the characters that can
	// join it to a field path or a URL, so that a part of such a path is not mistaken for a field name.
	quotedTextOrName = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|“[^”]*”|[\w/=-]+(?:\.\w+)*`)
	// textAfterSubject matches the text that follows a field name if the field is the subject of the message.
	textAfterSubject = regexp.MustCompile(`^(:| (is|has|must)) `)
	// emptyValueReason matches the API's reason for rejecting an empty text.
	emptyValueReason = regexp.MustCompile(`has 0 bytes, but must have 1 to \d+`)
)

// ReplaceFieldNames prepares an error message for a form, by replacing the names of JSON fields with the labels that the user
// sees. A name that is also an ordinary word, such as "name", is replaced only if it is the subject at the start of the
// message. Quoted text is the user's own input, and is never changed. The map extraLabels holds labels by field
// name that take precedence, and may be nil.
//
// This function is an exception to the rule that a page does not edit the API's sentences. The API reports which field
// it has rejected (see FirstFieldError), but a reason can mention any other field, as in "1m is less than
// silentAfter", and such mentions exist only as text. A name that ReplaceFieldNames misses is merely shown as the API spells it.
func ReplaceFieldNames(message string, extraLabels map[string]string) string {
	var b strings.Builder
	done := 0
	for _, at := range quotedTextOrName.FindAllStringIndex(message, -1) {
		word := message[at[0]:at[1]]
		label := cmp.Or(extraLabels[word], commonLabels[word], RegistrationLabels[word])
		isOrdinaryWord := word == strings.ToLower(word) && !strings.Contains(word, ".")
		if label != "" && (!isOrdinaryWord || at[0] == 0 && textAfterSubject.MatchString(message[at[1]:])) {
			b.WriteString(message[done:at[0]] + "“" + label + "”")
			done = at[1]
		}
	}
	if done == 0 {
		return errortext.Plain(message)
	}
	labelled := emptyValueReason.ReplaceAllString(b.String()+message[done:], "is missing")
	return words.FailureSentence(errortext.Plain(labelled))
}
