package command

import (
	"cmp"
	"encoding/hex"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
)

var (
	blankedJSON = json.RawMessage(`"` + model.Blanked + `"`)
	// blankedHex is the placeholder for opaque values. It is hex-encoded because API clients decode
	// these values from hex.
	blankedHex = json.RawMessage(`"` + hex.EncodeToString([]byte(model.Blanked)) + `"`)
)

// BlankOperation redacts the secrets in an LwM2M device's operation, in place, before the operation is
// stored or shown to a user.
func BlankOperation(p *platform.Operation, registry *model.Registry) {
	b := blanker{registry: registry, texts: map[string]string{}, paths: map[string]bool{}}
	if lines, err := ParseBlanked(p.Text); err == nil && !slices.ContainsFunc(lines, func(l Line) bool { return l.touchesSecret(registry) }) {
		return
	}
	p.Results = b.results(p.Results)
	p.Result = b.output(p.Result)
	if blanked, ofLine := b.texts[p.Failure]; ofLine {
		p.Failure = blanked
	} else {
		p.Failure = BlankReason(p.Failure, p.Text, registry)
	}
	if description, _ := p.Fragments.Text("description"); description != "" { // API clients often copy the command here
		p.Fragments = withText(p.Fragments, "description", BlankNote(description, p.Text, registry))
	}
	p.Text = Blank(p.Text, registry)
}

// BlankNote returns note with every occurrence of a secret from the command text redacted. Secrets
// shorter than four bytes are not redacted, because they would match unrelated text.
func BlankNote(note, text string, registry *model.Registry) string {
	text = strings.ReplaceAll(text, "\r\n", "\n")
	secrets := map[string]string{}
	for _, s := range findSecrets(text, registry) {
		if secret := strings.Trim(text[s.start:s.end], `"`); len(secret) >= 4 {
			secrets[secret] = model.Blanked
		}
	}
	return replaceAll(note, secrets)
}

// BlankJSON applies BlankOperation to an operation in JSON form and returns the redacted JSON. The
// object may be partial, such as the prototype of a bulk operation or a change in the audit log.
func BlankJSON(object json.RawMessage, registry *model.Registry) json.RawMessage {
	members, err := platform.ParseFragments(object)
	if err != nil {
		return object
	}
	command, _ := platform.ParseFragments(members.Get("c8y_Command")) // a missing command yields empty texts
	p := platform.Operation{Results: members.Get("dormouse_Results"), Fragments: members}
	p.Text, _ = command.Text("text")
	p.Result, _ = command.Text("result")
	p.Failure, _ = members.Text("failureReason")
	BlankOperation(&p, registry)
	blanked := withText(p.Fragments, "failureReason", p.Failure)
	if command != nil {
		blanked = withRaw(blanked, "c8y_Command", withText(withText(command, "text", p.Text), "result", p.Result).Append(nil))
	}
	return withRaw(blanked, "dormouse_Results", p.Results).Append(nil)
}

// withText returns f with the string field name set to text. It returns f unchanged if there is no such
// field or the field already has that value.
func withText(f platform.Fragments, name, text string) platform.Fragments {
	if was, err := f.Text(name); err != nil || was == text {
		return f
	}
	return withRaw(f, name, appendString(nil, text))
}

// withRaw returns a copy of f in which the field name, if it exists, has the JSON value raw. The order
// of the fields is preserved.
func withRaw(f platform.Fragments, name string, raw json.RawMessage) platform.Fragments {
	f = slices.Clone(f)
	if i := slices.IndexFunc(f, func(m platform.Fragment) bool { return m.Name == name }); i >= 0 {
		f[i].Raw = raw
	}
	return f
}

// blanker redacts an operation's structured results. It remembers what it has redacted, so that it can
// then redact the same secrets in the human-readable output.
type blanker struct {
	registry *model.Registry
	texts    map[string]string // replacements to make in the output
	paths    map[string]bool   // resource paths whose output lines contain a secret
}

// results redacts the per-line results of an operation, given as a JSON array of objects from
// Result.AppendJSON, and returns the redacted copy. Input that is not such an array is returned unchanged.
func (b *blanker) results(array json.RawMessage) json.RawMessage {
	var list []json.RawMessage
	if json.Unmarshal(array, &list) != nil || len(list) == 0 {
		return array
	}
	out := []byte{'['}
	for _, raw := range list {
		if members, err := platform.ParseFragments(raw); err == nil {
			raw = b.result(members).Append(nil)
		}
		out = append(append(out, raw...), ',')
	}
	out[len(out)-1] = ']'
	return out
}

// result redacts the command line, the error message and the values in the result of one line.
func (b *blanker) result(members platform.Fragments) platform.Fragments {
	text, _ := members.Text("line")
	if reason, _ := members.Text("error"); reason != "" {
		b.texts[reason] = BlankReason(reason, text, b.registry)
		members = withText(members, "error", b.texts[reason])
	}
	lines, _ := ParseBlanked(text)
	if values, err := platform.ParseFragments(members.Get("values")); err == nil && len(lines) == 1 {
		switch l := &lines[0]; {
		case l.Verb == Coap:
			values = b.rawAnswer(values, l)
		case l.Verb.reads():
			b.values(values)
		}
		members = withRaw(members, "values", values.Append(nil))
	}
	return withText(members, "line", Blank(text, b.registry))
}

// values redacts, in place, the secret resource values in a command's JSON result (see appendNodes).
// Device.Decode normally redacts values when they arrive. This second pass covers values that older releases
// stored, and resources that were declared secret later.
func (b *blanker) values(values platform.Fragments) {
	for i, m := range values {
		p, err := lwm2m.ParsePath(m.Name)
		if err != nil || !b.registry.Secret(p) || slices.Contains([]string{"null", "{}", `""`}, string(m.Raw)) {
			continue
		}
		for tokens := json.NewDecoder(strings.NewReader(string(m.Raw))); ; {
			token, err := tokens.Token()
			if err != nil {
				break
			}
			if text, _ := token.(string); strings.Contains(text, "\n") { // the value spans several output lines
				b.texts[": "+text] = ": " + model.Blanked
			}
		}
		values[i].Raw = blankedJSON
		b.paths[m.Name] = true
		if cmp.Or(b.registry, model.Core()).Types(nil).KindOf(p) == lwm2m.KindOpaque {
			values[i].Raw = blankedHex
		}
	}
}

// rawAnswer redacts the payload in the response to a raw CoAP request, as written by appendAnswer.
func (b *blanker) rawAnswer(answer platform.Fragments, l *Line) platform.Fragments {
	digits, _ := answer.Text("payloadHex")
	payload, _ := hex.DecodeString(digits)
	format := lwm2m.FormatNone
	if number, given, _ := answer.Int("contentFormat"); given {
		format = lwm2m.Format(number)
	}
	var clean []byte
	if code, _ := answer.Text("code"); len(l.secrets(b.registry)) > 0 { // the device may echo the secret
		clean = []byte(model.Blanked)
	} else if strings.HasPrefix(code, "2.") {
		clean = l.Raw.blankPayload(format, payload, b.registry)
	}
	if len(payload) == 0 || clean == nil {
		return answer
	}
	b.texts[": "+shownPayload(payload)] = ": " + shownPayload(clean)
	answer = withText(answer, "payloadHex", hex.EncodeToString(clean))
	if !printable(clean) {
		return answer.Without("payload")
	}
	return withText(answer, "payload", string(clean))
}

// output redacts the human-readable output of an operation. It removes the secrets that an earlier call of
// [blanker.results] found in the structured results.
func (b *blanker) output(text string) string {
	text = replaceAll(string([]rune(text)), b.texts) // as in JSON, each invalid UTF-8 byte becomes U+FFFD
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		label, _, _ := strings.Cut(line, ": ")
		if path, _, _ := strings.Cut(label, " "); b.paths[path] {
			lines[i] = label + ": " + model.Blanked
		}
	}
	return strings.Join(lines, "\n")
}

// replaceAll replaces every occurrence of a map key in text by the corresponding map value. Longer keys take
// precedence, because one key may be a prefix of another.
func replaceAll(text string, with map[string]string) string {
	var pairs []string
	for _, old := range slices.SortedFunc(maps.Keys(with), func(a, b string) int { return cmp.Compare(len(b), len(a)) }) {
		pairs = append(pairs, old, with[old])
	}
	return strings.NewReplacer(pairs...).Replace(text)
}
