package trace

import (
	"bytes"
	"slices"
	"strings"

	"dormouse/codec/coap"
	"dormouse/codec/content"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
)

// blank is the character that replaces each byte of a redacted secret.
const blank = '*'

// Clean is a recorded CoAP message whose secrets have been redacted. Only the function [Blank] should create
// a Clean.
type Clean struct{ Message }

// Blank redacts the secrets in m, modifying m in place, and returns the redacted message. If a payload
// may contain secrets but cannot be decoded, such as one block of a block-wise transfer, the whole
// payload is redacted.
func Blank(m *Message, registry *model.Registry) Clean {
	m.About = m.about()
	m.Raw, m.Blanked = m.cleaned(registry)
	return Clean{*m}
}

// cleaned returns the message's bytes with secrets redacted, and reports whether anything was redacted.
// It may overwrite m.Raw.
func (m *Message) cleaned(registry *model.Registry) (raw []byte, blanked bool) {
	raw = m.Raw
	if len(raw) == 0 {
		return raw, false
	}
	var parsed coap.Message
	if err := coap.Parse(raw, &parsed); err != nil {
		return raw, wipe(raw[min(4, len(raw)):])
	}
	if refusesSecret(&parsed, m.About, registry) {
		return raw, wipe(parsed.Payload)
	}
	if len(parsed.Payload) == 0 || !carriesValues(&parsed) {
		return raw, false
	}
	base := baseOf(m.About)
	if !registry.HasSecrets(base) {
		return raw, false
	}
	if inBlocks(&parsed) {
		return raw, wipe(parsed.Payload)
	}
	options := content.Options{Types: registry.Types(nil), Root: m.Root}
	payload, blanked, err := BlankPayload(parsed.ContentFormat(), base, parsed.Payload, options, registry)
	switch {
	case err != nil:
		return raw, wipe(parsed.Payload)
	case !blanked:
		return raw, false
	}
	return append(raw[:len(raw)-len(parsed.Payload)], payload...), true
}

// BlankPayload re-encodes a payload with each byte of a secret replaced by an asterisk. If the payload has no
// secret, the result clean is nil and the result blanked is false. After an error, the caller must assume
// that any part of the payload may be secret.
func BlankPayload(format lwm2m.Format, base lwm2m.Path, payload []byte, options content.Options, registry *model.Registry) (clean []byte, blanked bool, err error) {
	nodes, err := content.Decode(format, base, payload, options)
	if err != nil {
		return nil, false, err
	}
	for i := range nodes {
		if registry.Secret(nodes[i].Path) {
			nodes[i].Value = blankValue(nodes[i].Value)
			blanked = true
		}
	}
	if !blanked {
		return nil, false, nil
	}
	if format == lwm2m.FormatNone {
		format = lwm2m.FormatText
	}
	clean, err = content.Append(nil, format, base, nodes, options)
	return clean, true, err
}

// refusesSecret reports whether m is an error response to a request for paths that contain secrets. The
// diagnostic text of such a response may repeat a secret.
func refusesSecret(m *coap.Message, about []lwm2m.Path, registry *model.Registry) bool {
	return m.Code.IsResponse() && !m.Code.IsSuccess() && slices.ContainsFunc(about, registry.HasSecrets)
}

// wipe overwrites b with asterisks in place, and reports whether b is not empty.
func wipe(b []byte) bool {
	for i := range b {
		b[i] = blank
	}
	return len(b) > 0
}

// carriesValues reports whether the payload of m contains resource values, as opposed to paths, links
// or an error's diagnostic text.
func carriesValues(m *coap.Message) bool {
	switch {
	case m.Code == coap.FETCH, m.ContentFormat() == lwm2m.FormatLink:
		return false
	case m.Code.IsResponse():
		return m.Code.IsSuccess()
	}
	first, _, _ := m.Segments()
	return string(first) != "rd"
}

// inBlocks reports whether the payload of m is only one part of a block-wise transfer. A malformed
// block option also counts as true.
func inBlocks(m *coap.Message) bool {
	option := coap.OptBlock1
	if m.Code.IsResponse() {
		option = coap.OptBlock2
	}
	b, found, err := m.Block(option)
	return err != nil || found && (b.More || b.Num > 0)
}

// about returns the LwM2M paths that the message concerns. For a request, the path is read from the message
// itself. For any other message, the paths come from the field m.About, which the code that recorded the
// message has set.
func (m *Message) about() []lwm2m.Path {
	var parsed coap.Message
	if coap.Parse(m.Raw, &parsed) != nil || !parsed.Code.IsRequest() {
		return m.About
	}
	if p, ok := pathOf(&parsed); ok {
		return []lwm2m.Path{p}
	}
	return nil
}

// pathOf returns the LwM2M path of the request m, without the device's alternate root path. It returns
// false if the request does not address an object.
func pathOf(m *coap.Message) (lwm2m.Path, bool) {
	text := m.Path()
	if first, _, _ := strings.Cut(text, "/"); slices.Contains(interfaces, first) {
		return lwm2m.Path{}, false
	}
	paths := Path(text)
	if paths == nil {
		return lwm2m.Path{}, false
	}
	return paths[0], true
}

// Path parses the URI path of a request, skipping the device's alternate root path if present. It
// returns a slice with the one LwM2M path, or nil if text does not address an object.
func Path(text string) []lwm2m.Path {
	segments := strings.Split(strings.Trim(text, "/"), "/")
	for len(segments) > 0 && strings.Trim(segments[0], "0123456789") != "" {
		segments = segments[1:]
	}
	p, err := lwm2m.ParsePath("/" + strings.Join(segments, "/"))
	if err != nil || p.IsRoot() {
		return nil
	}
	return []lwm2m.Path{p}
}

// interfaces lists the first URI path segments of the requests that a device sends to a server.
var interfaces = []string{"rd", "dp", "bs", "bspack"}

// baseOf returns the base path for decoding the payload of a message that concerns the given paths. If there
// is exactly one path, that path is the base. Otherwise the base is the root path.
func baseOf(about []lwm2m.Path) lwm2m.Path {
	if len(about) == 1 {
		return about[0]
	}
	return lwm2m.Path{}
}

// blankValue returns a String or Opaque of the same length as v that consists of asterisks. A value of
// KindNone is returned unchanged, and other kinds become an empty string.
func blankValue(v lwm2m.Value) lwm2m.Value {
	text := bytes.Repeat([]byte{blank}, len(v.Text()))
	switch v.Kind() {
	case lwm2m.KindString:
		return lwm2m.String(string(text))
	case lwm2m.KindOpaque:
		return lwm2m.Opaque(text)
	case lwm2m.KindNone:
		return v
	}
	return lwm2m.String("") // the value's type contradicts its definition, so omit the value
}
