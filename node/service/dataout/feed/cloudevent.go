package feed

import (
	"strings"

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
	dst = m.Time.UTC().AppendFormat(append(dst, `,"time":"`...), "2006-01-02T15:04:05.000Z")
	dst = append(dst, `","datacontenttype":"application/json","data":`...)
	return append(append(dst, m.Data...), '}')
}
