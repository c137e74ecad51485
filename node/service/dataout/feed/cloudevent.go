package feed

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"dormouse/codec/jsontext"
)

// KindName returns the name of the message's kind of change, such as "alarms". For a message that is
// not a change, it returns "gap" or "test".
func (m *Message) KindName() string {
	if m.Kind == 0 {
		return strings.TrimPrefix(m.Type, "dormouse.")
	}
	return m.Kind.String()
}

// AppendCloudEvent appends the message to dst as a CloudEvents 1.0 event, encoded as a single line of
// JSON.
func (m *Message) AppendCloudEvent(dst []byte) []byte {
	dst = jsontext.AppendString(append(dst, `{"specversion":"1.0","id":`...), m.ID)
	dst = jsontext.AppendString(append(dst, `,"source":`...), m.Source)
	dst = jsontext.AppendString(append(dst, `,"type":`...), m.Type)
	if m.Device != 0 {
		dst = jsontext.AppendString(append(dst, `,"subject":`...), m.Device.String())
	}
	if m.Endpoint != "" {
		dst = jsontext.AppendString(append(dst, `,"endpoint":`...), EncodeEndpoint(m.Endpoint, false))
	}
	dst = m.Time.UTC().AppendFormat(append(dst, `,"time":"`...), "2006-01-02T15:04:05.000Z")
	dst = append(dst, `","datacontenttype":"application/json","data":`...)
	return append(append(dst, m.Data...), '}')
}

// EncodeEndpoint percent-encodes the percent signs in an endpoint name, and the bytes that a CloudEvents string cannot have. For
// a header, it also encodes spaces, double quotes and everything beyond ASCII, as the HTTP binding of CloudEvents requires.
func EncodeEndpoint(name string, isHeader bool) string {
	needsEncoding := func(r rune) bool {
		return r == '%' || r == utf8.RuneError || !unicode.IsPrint(r) || isHeader && (r == ' ' || r == '"' || r > '~')
	}
	if !strings.ContainsFunc(name, needsEncoding) {
		return name
	}
	var encoded []byte
	for name != "" {
		r, size := utf8.DecodeRuneInString(name)
		if needsEncoding(r) {
			for _, b := range []byte(name[:size]) {
				encoded = fmt.Appendf(encoded, "%%%02X", b)
			}
		} else {
			encoded = append(encoded, name[:size]...)
		}
		name = name[size:]
	}
	return string(encoded)
}
