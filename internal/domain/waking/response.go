package waking

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"io"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// Many providers respond with the status 200 even if they send nothing, and put the outcome into the body.

const maxSuccess = 500 // bytes

// CheckSuccess returns a *FieldError unless the pattern for successful responses is empty or a regular expression.
func CheckSuccess(pattern string) error {
	if len(pattern) > maxSuccess {
		return invalid("success", "must not be longer than %d bytes", maxSuccess)
	}
	if _, err := regexp.Compile(pattern); err != nil {
		return invalid("success", `must be a regular expression, such as "status":"0" or ^OK (%v)`, err)
	}
	return nil
}

// Objection returns what the body of a 2xx response says against the call's success, as a clause, or "" if it says nothing
// against it. The pattern success, which has passed CheckSuccess, alone decides unless it is empty. The result can quote
// the body, so the function excerpt must remove secrets.
func Objection(success, body string, excerpt func(string) string) string {
	body = strings.TrimPrefix(body, "\ufeff") // a byte order mark
	if success != "" {
		pattern, err := regexp.Compile(success)
		if err == nil && (pattern.MatchString(body) || pattern.MatchString(Compact(body))) {
			return ""
		}
		return "its response does not match the webhook's pattern for success"
	}
	if errorText.MatchString(body) && !noErrorText.MatchString(body) {
		return "its response reports an error"
	}
	if f, found := findError(fieldsOf(body)); found {
		return "its response reports an error (" + HideCredentials(excerpt(f.name+": "+f.value)) + ")"
	}
	return ""
}

// Compact removes the white space around a body, and that between the tokens of JSON.
func Compact(body string) string {
	var compact bytes.Buffer
	if json.Compact(&compact, []byte(body)) != nil {
		return strings.TrimSpace(body)
	}
	return compact.String()
}

// credential matches the name and the value of a field that usually holds a secret, in JSON, XML, a form or plain text.
var credential = regexp.MustCompile(`(?i)((?:(?:api|access|auth|private|session)[-_]?key|token|secret|password|passwd|pwd|authorization)"?\s*[:=>]\s*)` +
	`(?:"(?:[^"\\]|\\.)*"?|(?:bearer |basic )?[^\s"&,;<}]+)`)

// HideCredentials redacts the secrets that a provider adds to its response, such as the token of a new session.
func HideCredentials(body string) string { return credential.ReplaceAllString(body, "${1}…") }

// field is a single value in a body.
type field struct {
	name, value string
	isInError   bool // the field, or one that contains it, is named like an error
	depth       int  // 1 for a field that no other contains
}

var (
	errorText   = regexp.MustCompile(`(?i)^\s*(err|error|fail|failed|failure)([\s:|,;!]|$)`)
	noErrorText = regexp.MustCompile(`(?i)^\s*\w+( code)?[\s:|,;=]+(0+|none|false|ok)\b`)
	errorName   = regexp.MustCompile(`(?i)^((request[-_]?)?err(ors?)?([-_]?(code|text|message|msg|description))?|fault)$`)
	noError     = regexp.MustCompile(`(?i)^(0+|20[0-2]|ok|success(ful)?|no[ _-]?errors?)$`)
	emptyValue  = regexp.MustCompile(`(?i)^(|false|null|none)$`)
	// failure matches the name, an equals sign and the value of a field that states the outcome.
	failure = regexp.MustCompile(`(?i)^((success|ok|accepted)=false|success=0|(status|state|result|groupName)=(error|fail|failed|failure|rejected))$`)
	// httpFailure matches an HTTP status of failure. It counts only in the outermost fields, because others can be country codes.
	httpFailure = regexp.MustCompile(`(?i)^(code|status|(status|http)[-_]?code)=[45][0-9]{2}$`)
)

// findError returns a field that reports a failure. Fields that are named like an error do not count if one of them says
// that there is none, as in {"errorCode":0,"errorMessage":"Queued"}.
func findError(fields []field) (f field, found bool) {
	hasNoError := slices.ContainsFunc(fields, func(f field) bool { return f.isInError && noError.MatchString(f.value) })
	i := slices.IndexFunc(fields, func(f field) bool {
		pair := f.name + "=" + f.value
		return failure.MatchString(pair) || f.depth == 1 && httpFailure.MatchString(pair) || f.isInError && !hasNoError && !emptyValue.MatchString(f.value)
	})
	if i < 0 {
		return field{}, false
	}
	return fields[i], true
}

// fieldsOf returns the values in a body of JSON, XML or a form. It ignores the Content-Type, which providers often get wrong.
func fieldsOf(body string) (fields []field) {
	body = strings.TrimSpace(body)
	var document any
	switch {
	case json.Unmarshal([]byte(body), &document) == nil:
		return appendJSON(nil, field{}, document)
	case strings.HasPrefix(body, "<"):
		return xmlFields(body)
	}
	form, _ := url.ParseQuery(body) // the valid pairs are enough
	for _, name := range slices.Sorted(maps.Keys(form)) {
		fields = append(fields, field{}.child(name, form.Get(name)))
	}
	return fields
}

func (f field) child(name, value string) field {
	return field{name, "", f.isInError || errorName.MatchString(name), f.depth + 1}.with(value)
}

func (f field) with(value string) field {
	f.value = strings.TrimSpace(value)
	return f
}

func appendJSON(fields []field, at field, value any) []field {
	switch value := value.(type) {
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(value)) {
			fields = appendJSON(fields, at.child(name, ""), value[name])
		}
	case []any:
		for _, element := range value {
			fields = appendJSON(fields, at, element)
		}
	case string:
		fields = append(fields, at.with(value))
	default:
		text, _ := json.Marshal(value) // it has been decoded from JSON
		fields = append(fields, at.with(string(text)))
	}
	return fields
}

// xmlFields returns the attributes and the texts of the elements, up to the first syntax error.
func xmlFields(body string) (fields []field) {
	decoder := xml.NewDecoder(strings.NewReader(body))
	decoder.CharsetReader = func(_ string, input io.Reader) (io.Reader, error) { return input, nil } // the names are in ASCII
	open := []field{{}}
	for {
		token, err := decoder.Token()
		if err != nil {
			return fields
		}
		at := open[len(open)-1]
		switch token := token.(type) {
		case xml.StartElement:
			at = at.child(token.Name.Local, "")
			open = append(open, at)
			for _, attribute := range token.Attr {
				if attribute.Name.Space == "" && attribute.Name.Local != "xmlns" {
					fields = append(fields, at.child(attribute.Name.Local, attribute.Value))
				}
			}
		case xml.EndElement:
			open = open[:len(open)-1]
		case xml.CharData:
			fields = append(fields, at.with(string(token)))
		}
	}
}
