package waking

import (
	"cmp"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"encoding/xml"
	"errors"
	"maps"
	"mime"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"dormouse/codec/platform"
)

// Template describes the HTTP request that wakes a device. The path and query of URL, the values of Headers and Body
// may contain placeholders such as {{number}} and {{secret.token}}.
type Template struct {
	URL         string            `json:"url,omitempty"`
	Method      string            `json:"method,omitempty"`
	Headers     map[string]string `json:"headers,omitempty"`
	ContentType string            `json:"contentType,omitempty"`
	Body        string            `json:"body,omitempty"`
}

// Values holds what the placeholders of a Template stand for.
type Values struct {
	Number, Sender, Endpoint, DeviceID, OperationID string
	Trigger                                         []byte // a result of the function Trigger
	Secrets                                         map[string]string
}

const secretPrefix = "secret."

// byName returns the value of each placeholder.
func (v *Values) byName() map[string]string {
	push := append([]byte(pushHeader), v.Trigger...)
	all := map[string]string{
		"number": v.Number, "digits": strings.TrimPrefix(v.Number, "+"), "sender": v.Sender,
		"endpoint": v.Endpoint, "deviceId": v.DeviceID, "operationId": v.OperationID,
		"trigger.hex": hex.EncodeToString(v.Trigger), "trigger.base64": base64.StdEncoding.EncodeToString(v.Trigger),
		"wapPush.hex": hex.EncodeToString(push), "wapPush.base64": base64.StdEncoding.EncodeToString(push),
		"udh.hex": hex.EncodeToString([]byte(userDataHeader)),
	}
	for name, secret := range v.Secrets {
		all[secretPrefix+name] = secret
	}
	return all
}

// Fields returns the names of all placeholders apart from secrets.
func Fields() []string { return slices.Sorted(maps.Keys(new(Values).byName())) }

// FieldError says which field of a Template is at fault. It never quotes a secret.
type FieldError = platform.InvalidField

func invalid(field, format string, args ...any) error {
	return &FieldError{Field: field, Reason: platform.Messagef(format, args...)}
}

const maxBody, maxSecrets = 8192, 16

var (
	placeholder = regexp.MustCompile(`\{\{\s*([\w.-]+)\s*\}\}`)
	secretName  = regexp.MustCompile(`^secret\.[a-z][a-z0-9_]{0,31}$`)
	// fixedOrigin matches a URL whose scheme, host and port end before the first placeholder.
	fixedOrigin = regexp.MustCompile(`^https?://[^/?#{}]+([/?]|$)`)

	// These patterns match a header that usually carries credentials, and a parameter or field with a literal secret.
	secretHeader  = regexp.MustCompile(`(?i)(authorization|key|token|secret|password)$`)
	literalSecret = regexp.MustCompile(`(?i)((?:api|access|auth)[-_]?key|token|secret|password|passwd|pwd)(=|"\s*:\s*"|>)[^\s"&{<]`)
)

// WithDefaults returns the template with the method POST unless it has another, and with the content type JSON for a body
// that has none.
func (t Template) WithDefaults() Template {
	t.Method = strings.ToUpper(cmp.Or(t.Method, "POST"))
	if t.Body != "" {
		t.ContentType = cmp.Or(t.ContentType, "application/json")
	}
	return t
}

// placeholders returns the sorted names of the placeholders in all parts of the template.
func (t *Template) placeholders() (names []string) {
	for _, text := range append(slices.Collect(maps.Values(t.Headers)), t.URL, t.Body) {
		for _, match := range placeholder.FindAllStringSubmatch(text, -1) {
			names = append(names, match[1])
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// SecretNames returns the sorted names of the secrets that the template uses.
func (t *Template) SecretNames() (names []string) {
	for _, name := range t.placeholders() {
		if secretName.MatchString(name) {
			names = append(names, strings.TrimPrefix(name, secretPrefix))
		}
	}
	return names
}

// UsesSecretLike reports whether each header and body that names a secret is the same in the old template. Otherwise,
// the secret could have moved to a place where the provider passes it on, such as the text of the SMS.
func (t *Template) UsesSecretLike(old *Template, name string) bool {
	isChanged := func(text, oldText string) bool {
		part := Template{Body: text}
		return slices.Contains(part.SecretNames(), name) && !slices.Equal(lines(text), lines(oldText))
	}
	for header, value := range t.Headers {
		if isChanged(value, old.Headers[header]) {
			return false
		}
	}
	return !isChanged(t.Body, old.Body)
}

// lines splits a text, and ignores the differences in white space that a browser's form causes.
func lines(text string) []string {
	return strings.Split(strings.ReplaceAll(strings.TrimSpace(text), "\r\n", "\n"), "\n")
}

// UsesSender reports whether the template needs Values.Sender.
func (t *Template) UsesSender() bool { return slices.Contains(t.placeholders(), "sender") }

// UsesTrigger reports whether the template needs Values.Trigger.
func (t *Template) UsesTrigger() bool {
	return slices.ContainsFunc(t.placeholders(), func(name string) bool {
		return strings.HasPrefix(name, "trigger.") || strings.HasPrefix(name, "wapPush.")
	})
}

// Check returns a *FieldError unless the template, which must have its defaults, yields a well-formed request to the same
// server for all values.
func (t *Template) Check() error {
	switch {
	case !fixedOrigin.MatchString(t.URL):
		return invalid("url", "must begin with https:// or http:// and a host, and may have placeholders only in its path and query")
	case strings.ContainsFunc(placeholder.ReplaceAllString(t.URL, ""), unicode.IsSpace):
		return invalid("url", "must not contain spaces; write %%20 instead")
	case !slices.Contains([]string{"POST", "PUT", "GET"}, t.Method):
		return invalid("method", "must be POST, PUT or GET")
	case t.Method == "GET" && t.Body != "":
		return invalid("body", "must be empty for the method GET")
	case len(t.Body) > maxBody:
		return invalid("body", "must not be longer than %d bytes", maxBody)
	case t.ContentType != "" && t.bodyEscaper() == nil:
		return invalid("contentType", "must be application/json, application/x-www-form-urlencoded, application/xml or text/plain")
	case len(t.SecretNames()) > maxSecrets:
		return invalid("secrets", "the template must not name more than %d secrets", maxSecrets)
	case t.Body != "" && t.isJSON() && !json.Valid([]byte(placeholder.ReplaceAllString(t.Body, "x"))): // an x is valid only as part of a string
		return invalid("body", `must be valid JSON with each placeholder inside a string, such as {"to":"{{number}}"}`)
	case strings.Contains(t.Body, "<![CDATA["):
		return invalid("body", "must not contain a CDATA section, because values cannot be escaped there")
	}
	for _, name := range slices.Sorted(maps.Keys(t.Headers)) {
		value := t.Headers[name]
		if err := checkText("headers", value); err != nil {
			return err
		}
		if secretHeader.MatchString(name) && !placeholder.MatchString(value) {
			return invalid("headers", "%.40s must name its secret instead of containing it, as in {{secret.token}}", name)
		}
	}
	return cmp.Or(checkText("url", t.URL), checkText("body", t.Body))
}

// checkText rejects unknown placeholders and literal secrets.
func checkText(field, text string) error {
	for _, match := range placeholder.FindAllStringSubmatch(text, -1) {
		if !secretName.MatchString(match[1]) && !slices.Contains(Fields(), match[1]) {
			return invalid(field, "%.60s is not a known placeholder; use %s, or secret.NAME with a name of lower-case letters, digits and underscores",
				match[0], strings.Join(Fields(), ", "))
		}
	}
	if strings.Contains(placeholder.ReplaceAllString(text, "x"), "{{") {
		return invalid(field, "has a {{ that does not begin a placeholder such as {{number}}")
	}
	if match := literalSecret.FindStringSubmatch(text); match != nil {
		return invalid(field, "%s must name its secret instead of containing it, as in {{secret.token}}", match[1])
	}
	return nil
}

// Fill returns the request for the values. Each value is escaped for its place, so that it stays text. The template must
// have passed Check.
func (t *Template) Fill(v *Values) (Template, error) {
	values := v.byName()
	fill := func(text string, escape func(string) string) string {
		return placeholder.ReplaceAllStringFunc(text, func(match string) string {
			return escape(values[placeholder.FindStringSubmatch(match)[1]])
		})
	}
	filled := Template{URL: fill(t.URL, escapeURL), Method: t.Method, Headers: map[string]string{}}
	if t.Body != "" {
		filled.ContentType = t.ContentType
		filled.Body = fill(t.Body, t.bodyEscaper())
	}
	path, _, _ := strings.Cut(filled.URL, "?")
	if strings.Contains(path+"/", "/../") || strings.Contains(path+"/", "/./") { // servers resolve these even if they are escaped
		return Template{}, invalid("url", "must not have . or .. as a segment of its path")
	}
	for name, value := range t.Headers {
		filled.Headers[name] = fill(value, asItIs)
		if strings.ContainsFunc(filled.Headers[name], unicode.IsControl) {
			return Template{}, invalid("headers", "the value of %.40s must not contain control characters", name)
		}
	}
	return filled, nil
}

// Confidential returns the texts that an error must not quote: the secrets and the number, in each form that a request
// can contain or that a provider is likely to send back.
func (v *Values) Confidential() (texts []string) {
	plain := []string{strings.TrimPrefix(v.Number, "+")}
	for _, secret := range v.Secrets {
		plain = append(append(plain, secret), basicPassword(secret)...)
	}
	for _, text := range plain {
		texts = append(texts, text, escapeURL(text), url.QueryEscape(text), url.PathEscape(text), escapeXML(text))
		for _, inJSON := range []string{escapeJSON(text), minimalJSON.Replace(text)} {
			texts = append(texts, inJSON, strings.ReplaceAll(inJSON, "/", `\/`)) // PHP escapes slashes
		}
	}
	return texts
}

// minimalJSON escapes only what JSON requires, whereas escapeJSON also escapes the characters that are special in HTML.
var minimalJSON = strings.NewReplacer(`\`, `\\`, `"`, `\"`)

// basicPassword returns the password in a secret for HTTP Basic authentication, or nil for any other secret. If the
// password is empty, it returns the user name, because some providers take their API key there.
func basicPassword(secret string) []string {
	decoded, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(secret, "Basic "))
	user, password, found := strings.Cut(string(decoded), ":")
	if err != nil || !found {
		return nil
	}
	return []string{cmp.Or(password, user)}
}

func (t *Template) mediaType() string {
	media, _, _ := mime.ParseMediaType(t.ContentType) // it is empty for an invalid type
	return media
}

func (t *Template) isJSON() bool {
	return t.mediaType() == "application/json" || strings.HasSuffix(t.mediaType(), "+json")
}

// bodyEscaper returns the function that escapes a value in the body, or nil if the content type is not supported.
func (t *Template) bodyEscaper() func(string) string {
	switch media := t.mediaType(); {
	case t.isJSON():
		return escapeJSON
	case media == "application/x-www-form-urlencoded":
		return escapeURL
	case media == "application/xml", media == "text/xml", strings.HasSuffix(media, "+xml"):
		return escapeXML
	case media == "text/plain":
		return asItIs
	}
	return nil
}

func asItIs(text string) string { return text }

// escapeURL escapes a text so that it means the same in a path, a query and a form.
func escapeURL(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }

func escapeJSON(text string) string {
	quoted, _ := json.Marshal(text) // a string can always be encoded
	return string(quoted[1 : len(quoted)-1])
}

func escapeXML(text string) string {
	var escaped strings.Builder
	_ = xml.EscapeText(&escaped, []byte(text)) // a Builder never fails
	return escaped.String()
}

// ParseHeaders parses one header from each line of a text.
func ParseHeaders(text string) (map[string]string, error) {
	headers := map[string]string{}
	for line := range strings.Lines(text) {
		name, value, found := strings.Cut(line, ":")
		name = strings.TrimSpace(name)
		if name == "" && !found {
			continue
		}
		if _, isRepeated := headers[name]; !found || isRepeated {
			return nil, errors.New(`each header must appear once, in the form "Name: value"`)
		}
		headers[name] = strings.TrimSpace(value)
	}
	return headers, nil
}
