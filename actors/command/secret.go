package command

import (
	"cmp"
	"errors"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/content"
	"dormouse/codec/lwm2m"
	"dormouse/codec/lwm2mcbor"
	"dormouse/codec/model"
	"dormouse/codec/nodes"
	"dormouse/codec/trace"
	"dormouse/internal/domain/rule"
	"dormouse/internal/util/msgcode"
)

// span is the byte range of a secret in a command text. A quoted secret keeps its quotes when it is
// redacted.
type span struct {
	start, end int
	quoted     bool
}

// Blank redacts a command text: each secret value that the text would write to a device is replaced by the
// placeholder model.Blanked. If a line cannot be parsed and mentions a path that has secrets, everything from
// after that path to the next valid line is redacted.
func Blank(text string, registry *model.Registry) string {
	plain := strings.ReplaceAll(text, "\r\n", "\n")
	spans := findSecrets(plain, registry)
	if len(spans) == 0 {
		return text
	}
	var b strings.Builder
	done := 0
	for _, s := range spans {
		b.WriteString(plain[done:s.start])
		done = s.end
		if s.quoted {
			b.WriteString(`"` + model.Blanked + `"`)
		} else {
			b.WriteString(model.Blanked)
		}
	}
	return b.String() + plain[done:]
}

// CheckNotBlanked returns a *SyntaxError if the command text would write the redaction placeholder in
// place of a secret. This happens when a user copies the text from an operation, a last known value or
// a recorded message.
func CheckNotBlanked(text string, registry *model.Registry) error {
	text = strings.ReplaceAll(text, "\r\n", "\n")
	for _, s := range findSecrets(text, registry) {
		if redactedValuePattern.MatchString(text[s.start:s.end]) {
			return errorAt(text, s.start, 1, foundBlanks)
		}
	}
	if !strings.Contains(text, model.Blanked) {
		return nil
	}
	for _, at := range redactedURLPattern.FindAllStringIndex(text, -1) {
		line, _, _ := strings.Cut(text[strings.LastIndexByte(text[:at[0]], '\n')+1:], "\n")
		if !UpdatesFirmware(line) { // an update gets the real URL from the repository
			return errorAt(text, at[0], 1, foundBlanks)
		}
	}
	lines, _ := ParseBlanked(text) // syntax errors are reported when the caller parses the text
	types := cmp.Or(registry, model.Core()).Types(nil)
	for _, l := range lines {
		for _, v := range l.Values {
			if v.Text == model.Blanked && types.KindOf(v.Path) == lwm2m.KindNone { // the object's definition may have been deleted
				return l.fail(v.offset, foundBlanks)
			}
		}
	}
	return nil
}

const foundBlanks = "expected the actual secret, found the placeholder that is shown instead of it: enter the secret again"

// SecretsToRemember returns the secret resources to store alongside a command text. A tenant's uploaded
// object definitions can declare resources secret, and can be deleted later. With the stored list,
// Registry.WithSecrets can then still redact the text. The result is nil if redacting the text needs no
// uploaded definition.
func SecretsToRemember(text string, registry *model.Registry) model.Secrets {
	if Blank(text, registry) == Blank(text, nil) {
		return nil
	}
	secrets := registry.UploadedSecrets()
	if !strings.Contains(text, "payloadHex") { // a raw payload can refer to any object
		maps.DeleteFunc(secrets, func(object uint16, _ []uint16) bool { return !strings.Contains(text, strconv.Itoa(int(object))) })
	}
	return secrets
}

// redactedValuePattern is a pattern that detects redacted values in a command. A redacted value is three or more asterisks,
// either literal or hex-encoded. The pattern also finds such a value inside a JSON object of resource
// instances or inside a raw payload.
var redactedValuePattern = regexp.MustCompile(`^"?(\*{3,}|(2[aA]){3,})"?$|"\*{3,}"|(2[aA]){8}`)

// redactedURLPattern matches a URL whose user information or one of whose parameters is redacted.
var redactedURLPattern = regexp.MustCompile(`://(\*{8}@|[^\s"]*=\*{8})`)

// IsRedactedURL reports whether the credentials in a URL have been redacted.
func IsRedactedURL(url string) bool { return redactedURLPattern.MatchString(url) }

func (s *scanner) isBlanked(word string) bool { return s.blanked && word == model.Blanked }

// findSecrets returns the positions of the secrets in a command text, in order. The text must use "\n"
// as its line break.
func findSecrets(text string, registry *model.Registry) (spans []span) {
	s := scanner{text: text, number: 1, blanked: true}
	after := false // the previous line had a secret, which may continue in an unparsable line
	for lines := 0; s.pos < len(text); {
		if s.atEnd() {
			s.next()
			continue
		}
		lines++
		if lines > MaxLines { // a text this long is never sent
			return append(spans, span{start: s.start, end: len(text)})
		}
		start := s.start
		before := len(spans)
		if line, err := s.line(); err == nil {
			for _, found := range line.secrets(registry) {
				spans = append(spans, span{start + found.start, start + found.end, found.quoted})
			}
		} else {
			faulty, _, _ := strings.Cut(text[start:], "\n")
			if at := secretOffsetInUnparsable(faulty, after, registry); at < len(faulty) {
				spans = append(spans, span{start: start + at, end: start + len(faulty)})
			}
			s.pos = start + len(faulty)
			s.next()
			if mentioned, _ := mentionsSecret(faulty, registry); mentioned {
				after = true
				continue
			}
		}
		after = len(spans) > before
	}
	return spans
}

// pathMentionPattern matches anything that looks like an LwM2M path, and the name of the payload field of a raw
// request.
var pathMentionPattern = regexp.MustCompile(`\d*(/\d+)+/?|payloadHex"?:?`)

// maxSearched is the number of bytes of an unparsable line that are searched for paths with secrets.
const maxSearched = 1024

// mentionsSecret reports whether the line mentions a path that has secrets, and returns the offset at
// which that mention ends. Only the first maxSearched bytes are searched; any text after them is
// assumed to be secret.
func mentionsSecret(line string, registry *model.Registry) (found bool, end int) {
	for _, at := range pathMentionPattern.FindAllStringIndex(line[:min(len(line), maxSearched)], -1) {
		if p, err := lwm2m.ParsePath(line[at[0]:at[1]]); err != nil || registry.HasSecrets(p) {
			return true, at[1]
		}
	}
	return len(line) > maxSearched, min(len(line), maxSearched)
}

// secretOffsetInUnparsable returns the offset from which an unparsable command line must be redacted, or len(line) if
// the line has no secret. If afterSecret is true, the previous line had a secret that may continue on this
// line, so the result is 0.
func secretOffsetInUnparsable(line string, afterSecret bool, registry *model.Registry) int {
	if afterSecret {
		return 0
	}
	_, end := mentionsSecret(line, registry)
	return len(line) - len(strings.TrimLeft(line[end:], " \t"))
}

// secrets returns the positions of the secrets in l.Text, in order.
func (l *Line) secrets(registry *model.Registry) (spans []span) {
	for _, v := range l.Values {
		if registry.Secret(v.Path) && v.Text != "" {
			spans = append(spans, l.valueAt(v.offset, v.Text, v.Kind))
		}
	}
	switch l.Verb {
	case WriteBinary, Execute, ExecuteLegacy:
		s := scanner{text: l.Text}
		_, _, _ = s.word() // skip the verb and the path, which have already been parsed
		_, _, _ = s.word()
		if rest, at, _ := s.rest(); rest != "" && l.File == "" && registry.Secret(l.Paths[0]) {
			spans = append(spans, span{start: at, end: len(l.Text)})
		}
	case Coap:
		s := scanner{text: l.Text, pos: strings.IndexByte(l.Text, '{')}
		members, _ := s.object(1)
		i := slices.IndexFunc(members, func(m member) bool { return m.name == "payloadHex" && m.item.text != "" })
		if i >= 0 && (l.Raw.Payload == nil || l.Raw.sendsSecret(registry)) { // a nil payload is already redacted
			spans = append(spans, l.valueAt(members[i].item.at, "", lwm2m.KindString))
		}
	}
	return spans
}

// valueAt returns the byte range in l.Text of the value that begins at offset and whose decoded form is text.
// For a string, it scans to the closing quote instead of using len(text), because quotes and escapes make the
// source longer.
func (l *Line) valueAt(offset int, text string, kind lwm2m.Kind) span {
	if kind != lwm2m.KindString {
		return span{offset, offset + len(text), kind != lwm2m.KindNone}
	}
	end := offset + 1
	for ; l.Text[end] != '"'; end++ {
		if l.Text[end] == '\\' {
			end++
		}
	}
	return span{offset, end + 1, true}
}

// touchesSecret reports whether the line may write a secret or receive a secret in its response.
func (l *Line) touchesSecret(registry *model.Registry) bool {
	return l.Verb == Coap || slices.ContainsFunc(l.Paths, registry.HasSecrets)
}

// sendsSecret reports whether the payload of a raw CoAP request may contain a secret. The payload of a
// FETCH contains only paths, so it never does.
func (r *Raw) sendsSecret(registry *model.Registry) bool {
	return r.Method != rawMethods["fetch"] && r.blankPayload(r.Format, r.Payload, registry) != nil
}

// blankPayload returns a redacted copy of a payload that is sent to or received from the raw request's
// path, or nil if the payload has no secret. Values that are not secret stay readable. A payload that
// may contain a secret but cannot be decoded is redacted completely. The request's path may begin with
// the device's root path.
func (r *Raw) blankPayload(format lwm2m.Format, payload []byte, registry *model.Registry) []byte {
	segments := strings.Split(r.Path, "/")
	root := ""
	for len(segments) > 0 && strings.Trim(segments[0], "0123456789") != "" {
		root = root + "/" + segments[0]
		segments = segments[1:]
	}
	base, err := lwm2m.ParsePath(strings.Join(segments, "/"))
	composite := r.Path == "" || r.Method >= rawMethods["fetch"]
	switch {
	case err != nil:
		if found, _ := mentionsSecret(r.Path, registry); !found {
			return nil
		}
	case format == lwm2m.FormatLink, base.IsRoot() && !composite, !registry.HasSecrets(base):
		return nil
	case !registry.Secret(base):
		if clean, _, err := trace.BlankPayload(format.Canonical(), base, payload, content.Options{Root: root}, registry); err == nil {
			return clean
		}
	}
	return []byte(model.Blanked)
}

var (
	// quotedText matches a quoted, possibly truncated text in an error message.
	quotedText = regexp.MustCompile(`"(\\.|[^"\\])*\\?("|$)`)
	// refusal matches a device's error response code followed by its diagnostic text.
	refusal = regexp.MustCompile(`(?s)^([45]\.\d\d[A-Za-z -]*): .+`)
)

// blank redacts, in place, the secrets among the values that the device sent. It does nothing unless
// d.BlankSecrets is set.
func (d *Device) blank(values []lwm2m.Node) {
	if !d.BlankSecrets {
		return
	}
	isSecret := false
	for i := range values {
		n := &values[i]
		if i == 0 || n.Path != values[i-1].Path {
			isSecret = d.Model.Secret(n.Path)
		}
		if isSecret && n.Value != nodes.Unreadable {
			values[i].Value = d.Model.Blank(n.Path, n.Value)
		}
	}
}

// blankError returns a payload decoding error with all values that its message quotes redacted.
func blankError(err error) error {
	quotesOnlyNames := errors.Is(err, lwm2m.ErrPath) || errors.Is(err, lwm2mcbor.ErrGateway)
	if quotesOnlyNames || !quotedText.MatchString(err.Error()) {
		return err
	}
	return errors.New(quotedText.ReplaceAllString(err.Error(), `"`+model.Blanked+`"`))
}

// BlankReason redacts secrets from reason, the message that explains why a command text was rejected or
// failed. If the command sent a secret to the device, the device's diagnostic text is redacted
// completely, because the device may echo the secret in any notation.
func BlankReason(reason, text string, registry *model.Registry) string {
	if reason == "" {
		return ""
	}
	if len(findSecrets(strings.ReplaceAll(text, "\r\n", "\n"), registry)) > 0 {
		reason = refusal.ReplaceAllString(reason, "$1: "+model.Blanked)
		reason = blankQuotedInput(msgcode.BlankRuleValue(reason), text, Blank(text, registry))
	} else if lines, _ := ParseBlanked(text); !slices.ContainsFunc(lines, func(l Line) bool { return l.touchesSecret(registry) }) {
		return reason
	}
	return msgcode.BlankRepeatedValues(reason, Blank(text, registry))
}

// blankQuotedInput redacts each quotation in reason that comes from a secret part of a command text, whatever the
// words around it are. The argument shown is the redacted command text.
func blankQuotedInput(reason, text, shown string) string {
	hidesEscapes := strings.Count(text, `\`) > strings.Count(shown, `\`) // a message may spell such a secret differently
	text = strings.ReplaceAll(text, "\r\n", "\n")
	return quotedText.ReplaceAllStringFunc(reason, func(quoted string) string {
		value, err := strconv.Unquote(quoted)
		if err != nil { // the message was truncated
			value = strings.Trim(quoted, `"`)
		}
		value = strings.TrimSuffix(value, "…")
		if strings.Contains(shown, value) || !hidesEscapes && !strings.Contains(text, value) {
			return quoted
		}
		return `"` + model.Blanked + `"`
	})
}

// blankRejection returns the message of an error that rejects the line's values, with secrets redacted.
func (l *Line) blankRejection(err error, registry *model.Registry) string {
	reason := err.Error()
	writesSecret := len(l.secrets(registry)) > 0 || slices.ContainsFunc(l.Paths, registry.Secret)
	if broken, ok := errors.AsType[*rule.Broken](err); ok && writesSecret {
		blanked := rule.Broken{Value: lwm2m.String(model.Blanked), Rules: broken.Rules}
		reason = strings.Replace(reason, broken.Error(), blanked.Error(), 1)
	}
	return BlankReason(reason, l.Text, registry)
}
