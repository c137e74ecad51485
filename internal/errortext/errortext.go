// Package errortext rewrites the text of an error for people. Errors begin with the name of their
// package, which helps in a log and means nothing to a user. The package does not change errors, so
// errors.Is is not affected.
package errortext

import (
	"regexp"
	"strings"
)

// packages are the packages whose errors begin with their name. The test finds those that are missing.
// The packages filter, format, ids, query and text are left out: their names are also those of parameters.
const packages = `access alarmmail alarmrule app backend binaries bootstrap bulkops ca cbor certs changelog claim client coap command config
	connector content credentials decoded decoder decoders decoding download dtlsfront dtlsrec endpoint exchange firmware fleet formats gateway
	history images ingress jsontext lastbackup lifecycle link lwm2m lwm2mcbor mapping members model names nodes omajson operations
	owner peers platform preferences protocol protocols provider provision quota realtime relations remote rhythm ring roller
	roster seal securitystore senml series servercerts session shards shell store stream subscriptions system table telemetry tlv trust ui wire words`

// rewordings replaces the sentinels that do not read well without their package.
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

// prefix matches what Plain replaces at the beginning of a clause.
var prefix = func() *regexp.Regexp {
	var choices []string
	for sentinel := range rewordings {
		choices = append(choices, regexp.QuoteMeta(sentinel))
	}
	return regexp.MustCompile(`^(?:` + strings.Join(choices, "|") + `|(?:` + strings.Join(strings.Fields(packages), "|") + `): )`)
}()

// Plain removes the names of packages from the text of an error, also those of the errors that it
// wraps. It leaves alone what stands in double quotes, which is the user's own text.
func Plain(text string) string {
	var plain strings.Builder
	quoted := false
	for i := 0; i < len(text); i++ {
		if !quoted && beginsClause(text[:i]) {
			if found := prefix.FindString(text[i:]); found != "" {
				replacement, isSentinel := rewordings[found]
				if i += len(found) - 1; !isSentinel && strings.HasPrefix(text[i+1:], `"`) {
					replacement = "the value " // command.BlankReason finds a secret by the word before it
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

// beginsClause reports whether a wrapped or joined error can begin after the text.
func beginsClause(before string) bool {
	return before == "" || strings.HasSuffix(before, ": ") || strings.HasSuffix(before, "(") || strings.HasSuffix(before, "\n")
}
