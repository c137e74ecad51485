package target

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"dormouse/node/internal/dataout/feed"
)

const (
	maxTemplate = 256  // bytes
	maxTopic    = 3500 // bytes once it is filled in; NATS ends the connection at a line of 4096
)

var placeholders = []string{"{tenant}", "{kind}", "{deviceId}", "{endpoint}"}

// topicSyntax is what differs between the topics of MQTT and the subjects of NATS.
type topicSyntax struct{ standard, separator, forbidden string }

var (
	mqttSyntax = topicSyntax{"dormouse/{tenant}/{kind}/{deviceId}", "/", "+#"}
	natsSyntax = topicSyntax{"dormouse.{tenant}.{kind}.{deviceId}", ".", "*> "}
)

// template is a topic, cut into placeholders and the text between them.
type template []string

// parse reads Config.Topic, where "" is the standard one.
func (s topicSyntax) parse(text string) (t template, err error) {
	text = cmp.Or(text, s.standard)
	switch i := strings.IndexAny(text, s.forbidden); {
	case len(text) > maxTemplate:
		return nil, fieldError("topic", "it has more than %d bytes", maxTemplate)
	case i >= 0:
		return nil, fieldError("topic", "it must have no %q", text[i])
	case text[0] == '$' && !strings.HasPrefix(text, "$aws/rules/"):
		return nil, fieldError("topic", "topics that begin with $ are the server's own")
	case slices.Contains(strings.Split(text, s.separator), ""):
		return nil, fieldError("topic", "it must not begin or end with %q, or have two in a row", s.separator)
	}
	for text != "" {
		end := strings.IndexAny(text, "{}")
		switch {
		case end < 0:
			end = len(text)
		case end == 0:
			if end = strings.IndexByte(text, '}') + 1; !slices.Contains(placeholders, text[:end]) {
				return nil, fieldError("topic", "%.40q is none of %s", cmp.Or(text[:end], text), strings.Join(placeholders, ", "))
			}
		}
		t, text = append(t, text[:end]), text[end:]
	}
	return t, nil
}

// fill returns the topic of a message, or a *RefusedError if that is too long. A message without
// a device has the device ID 0, and one without an endpoint has "~", which no name becomes.
func (t template) fill(m *feed.Message) (string, error) {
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
		return "", &RefusedError{fmt.Sprintf("the topic has more than %d bytes", maxTopic), 1}
	}
	return string(topic), nil
}

// appendLevel appends text as one level of a topic. It percent-encodes all bytes but A-Za-z0-9_:-.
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

// clientName names a node's connection for a subscription in the other server's lists and logs.
func (e Env) clientName() string {
	return fmt.Sprintf("dormouse-%.48s-%.48s", appendLevel(nil, e.Node), appendLevel(nil, e.Subscription))
}
