package errortext

import (
	"regexp"
	"strings"
)

// packages lists the packages whose error messages begin with the package name, so that the name can be
// removed. A test detects packages that are missing from the list.
//
// The packages filter, format, ids, query and text are omitted on purpose. Request parameters have the same
// names, and a message that begins with a parameter's name must keep it.
const packages = `access alarmmail alarmrule app backend binaries bootstrap bulkops ca cbor certs changelog claim client coap command config
	connector consumption content credentials decoded decoder decoders decoding diary download dropped dtlsfront dtlsrec endpoint exchange firmware fleet formats gateway
	history historyimport images ingress journal jsontext keyring lastbackup lifecycle link lwm2m lwm2mcbor mapping members model names nodes omajson operations
	owner peers platform preferences protocol protocols provider provision quota realtime relations remote replacement reports rhythm ring roller
	roster schedules scrub seal securitystore senml series servercerts session shards shell statefile store stream subscriptions system table telemetry tlv trust ui wire words workbook`

// rewordings maps the messages of sentinel errors to their replacements, for cases in which removing
// the package name is not enough.
var rewordings = map[string]string{
	"access: invalid: ":                   "",
	"platform: wrong JSON: ":              "",
	"platform: JSON out of bounds":        "the JSON is too large",
	"words: search out of bounds":         "the search is too long",
	"filter: query out of bounds":         "the query is too large",
	"query: malformed parameter":          "malformed parameter",
	"query: unsupported LwM2M version":    "unsupported LwM2M version",
	"ids: malformed identifier":           "malformed ID",
	"text: malformed payload":             "malformed payload",
	"text: value cannot be written":       "value cannot be written",
	"format: the upgrade is not finished": "the upgrade is not finished",
	"filter: malformed query":             "malformed query",
	"filter: unsupported query":           "unsupported query",
	"filter: wrong parameter":             "wrong parameter",
	"filter: malformed sort key":          "malformed sort key",
}

// prefix matches a package name or a sentinel message that Plain replaces at the beginning of a clause.
var prefix = func() *regexp.Regexp {
	var choices []string
	for sentinel := range rewordings {
		choices = append(choices, regexp.QuoteMeta(sentinel))
	}
	return regexp.MustCompile(`^(?:` + strings.Join(choices, "|") + `|(?:` + strings.Join(strings.Fields(packages), "|") + `): )`)
}()

// Plain removes the package names from an error message, including those of wrapped errors. It does not
// modify text in double quotes, which is the user's own input.
func Plain(text string) string {
	var plain strings.Builder
	quoted := false
	for i := 0; i < len(text); i++ {
		if !quoted && beginsClause(text[:i]) {
			if found := prefix.FindString(text[i:]); found != "" {
				replacement, isSentinel := rewordings[found]
				i += len(found) - 1
				if !isSentinel && strings.HasPrefix(text[i+1:], `"`) {
					replacement = "the value " // earlier releases recognize a secret by the preceding word
				}
				plain.WriteString(replacement)
				continue
			}
		}
		plain.WriteByte(text[i])
		switch {
		case text[i] == '"':
			quoted = !quoted
		case text[i] == '\\' && quoted && i+1 < len(text):
			i++
			plain.WriteByte(text[i])
		}
	}
	return plain.String()
}

// beginsClause reports whether a new clause of an error message, such as a wrapped or joined error, can start
// at some position. The argument before is the text that precedes that position.
func beginsClause(before string) bool {
	return before == "" || strings.HasSuffix(before, ": ") || strings.HasSuffix(before, "(") || strings.HasSuffix(before, "\n")
}
