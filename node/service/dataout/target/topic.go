package target

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"dormouse/node/service/dataout/feed"
)

const (
	maxTemplate = 256  // bytes in a topic template
	maxTopic    = 3500 // bytes in an expanded topic; NATS disconnects when a line reaches 4096 bytes
)

var placeholders = []string{"{tenant}", "{kind}", "{deviceId}", "{endpoint}"}

// topicSyntax describes the differences between MQTT topics and NATS subjects: the default template,
// the level separator and the forbidden characters.
type topicSyntax struct{ standard, separator, forbidden string }

var (
	mqttSyntax = topicSyntax{"dormouse/{tenant}/{kind}/{deviceId}", "/", "+#"}
	natsSyntax = topicSyntax{"dormouse.{tenant}.{kind}.{deviceId}", ".", "*> "}
)

// template is a parsed topic template: a sequence of placeholders, such as "{tenant}", and the literal
// text between them.
type template []string

// parse validates and parses the topic template from Config.Topic. An empty text selects the default
// template.
func (s topicSyntax) parse(text string) (t template, err error) {
	text = cmp.Or(text, s.standard)
	switch i := strings.IndexAny(text, s.forbidden); {
	case len(text) > maxTemplate:
		return nil, fieldError("topic", "must not be longer than %d bytes", maxTemplate)
	case i >= 0:
		return nil, fieldError("topic", "must not contain %q", text[i])
	case text[0] == '$' && !strings.HasPrefix(text, "$aws/rules/"):
		return nil, fieldError("topic", "must not begin with $, because such topics are reserved for the broker")
	case slices.Contains(strings.Split(text, s.separator), ""):
		return nil, fieldError("topic", "must not begin or end with %q, or contain that character twice in a row", s.separator)
	}
	for text != "" {
		end := strings.IndexAny(text, "{}")
		switch {
		case end < 0:
			end = len(text)
		case end == 0:
			end = strings.IndexByte(text, '}') + 1
			if !slices.Contains(placeholders, text[:end]) {
				return nil, fieldError("topic", "%.40q is not a valid placeholder: it must be one of %s", cmp.Or(text[:end], text), strings.Join(placeholders, ", "))
			}
		}
		t = append(t, text[:end])
		text = text[end:]
	}
	return t, nil
}

// expand expands the template into the topic for a message. It returns a *RefusedError if the topic is
// too long. If the message has no device, {deviceId} becomes 0. If it has no endpoint name, {endpoint}
// becomes "~", which differs from every encoded name.
func (t template) expand(m *feed.Message) (string, error) {
	topic := make([]byte, 0, 96)
	for _, part := range t {
		switch part {
		case "{tenant}":
			topic = appendLevel(topic, m.Tenant)
		case "{kind}":
			topic = appendLevel(topic, m.KindName())
		case "{deviceId}":
			topic = append(topic, m.Device.String()...)
		case "{endpoint}":
			topic = appendLevel(topic, m.Endpoint)
		default:
			topic = append(topic, part...)
		}
	}
	if len(topic) > maxTopic {
		return "", &RefusedError{fmt.Sprintf("the topic for this message is longer than the limit of %d bytes", maxTopic), 1}
	}
	return string(topic), nil
}

// appendLevel appends text to dst as one level of a topic. It percent-encodes every byte except ASCII
// letters, digits, '_', ':' and '-', and writes an empty text as "~".
func appendLevel(dst []byte, text string) []byte {
	if text == "" {
		return append(dst, '~')
	}
	for _, b := range []byte(text) {
		if 'a' <= b|' ' && b|' ' <= 'z' || '0' <= b && b <= '9' || b == '_' || b == ':' || b == '-' {
			dst = append(dst, b)
		} else {
			dst = fmt.Appendf(dst, "%%%02X", b)
		}
	}
	return dst
}

// clientName returns the name that identifies this node and subscription in the target server's
// connection lists and logs.
func (e Env) clientName() string {
	return fmt.Sprintf("dormouse-%.48s-%.48s", appendLevel(nil, e.Node), appendLevel(nil, e.Subscription))
}
