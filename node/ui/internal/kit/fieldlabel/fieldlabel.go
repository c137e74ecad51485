package fieldlabel

import (
	"cmp"
	"regexp"
	"strings"

	"dormouse/internal/util/errortext"
	"dormouse/node/ui/internal/kit/prose"
)

// memberLabels are the labels that forms have for JSON fields of the API, beside fieldLabels.
var memberLabels = map[string]string{
	"userName": "User name", "firstName": "First name", "lastName": "Last name", "email": "Email", "password": "Password",
	"label": "Purpose", "name": "Name", "url": "Address", "hosts": "Hosts", "secret": "Secret",
	"authorization": "Authorization header", "timeout": "Response timeout in seconds",
	"maximumAge": "Days to keep", "dataType": "Data", "fragmentType": "Only with the fragment",
	"c8y_Command.text": "Commands", "certInPemFormat": "Certificate", "autoRegistrationEnabled": "Auto-registration",
	"dateFrom": "From", "dateTo": "To", "creationRamp": "Seconds between two devices", "startDate": "Start",
}

var (
	// quotedOrWord matches the user's own text, or else a word with all that may belong to a name or path.
	quotedOrWord = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|“[^”]*”|[\w/=-]+(?:\.\w+)*`)
	// beginsPredicate matches what follows the name of a field at the beginning of a message.
	beginsPredicate = regexp.MustCompile(`^(:| (is|has|must)) `)
	emptyText       = regexp.MustCompile(`has 0 bytes, but must have 1 to \d+`)
)

// Replace rewrites a message of the API for a page. It puts the labels of fields in the place of the
// names of fields. A name that is also a plain word counts only as the subject of the message.
// The map more holds further labels by the names of their fields, and may be nil.
func Replace(message string, more map[string]string) string {
	var b strings.Builder
	done := 0
	for _, at := range quotedOrWord.FindAllStringIndex(message, -1) {
		word := message[at[0]:at[1]]
		label := cmp.Or(memberLabels[word], Registration[word], more[word])
		isPlain := word == strings.ToLower(word) && !strings.Contains(word, ".")
		if label != "" && (!isPlain || at[0] == 0 && beginsPredicate.MatchString(message[at[1]:])) {
			b.WriteString(message[done:at[0]] + "“" + label + "”")
			done = at[1]
		}
	}
	if done == 0 {
		return errortext.Plain(message)
	}
	return prose.FailureSentence(errortext.Plain(emptyText.ReplaceAllString(b.String()+message[done:], "is missing")))
}

// firmwareSetting matches the names of a device's settings for updates, such as fwUpdateURL.
var firmwareSetting = regexp.MustCompile(`\bfw[A-Z]\w+`)

// ReplaceSettings puts labels in place of the names of firmware settings in the text of an update. It
// changes no other names, because the rest of the text may come from a user or a device.
func ReplaceSettings(text string) string {
	return firmwareSetting.ReplaceAllStringFunc(errortext.Plain(text), func(name string) string {
		if label := Registration[name]; label != "" {
			return "“" + label + "”"
		}
		return name
	})
}
