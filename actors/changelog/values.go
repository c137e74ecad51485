package changelog

import (
	"encoding/binary"
	"slices"
	"time"
	"unicode/utf8"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

// Source identifies how resource values reached the server. The numeric values are stored, so they must
// not change.
type Source uint8

// The sources of resource values.
const (
	Send Source = iota
	ReadResponse
	ObserveResponse
	Notification
	Decoder
)

var sourceNames = []string{"SEND", "READ_RESPONSE", "OBSERVE_RESPONSE", "NOTIFICATION", "DECODER"}

// String returns the name of the source, as used in the "sourceOfData" field of forwarded messages.
func (s Source) String() string { return sourceNames[s] }

// Value is the value of a resource or resource instance at a time.
type Value struct {
	Path  lwm2m.Path
	Value lwm2m.Value
	Time  time.Time
}

// append appends the encoding of v to dst. Its time is stored relative to the previous one, in Unix nanoseconds.
func (v *Value) append(dst []byte, previous int64) []byte {
	return lwm2m.AppendValue(binary.AppendVarint(lwm2m.AppendPath(dst, v.Path), v.Time.UnixNano()-previous), v.Value)
}

// ValueSet is the content of a change log entry that reports resource values of a device (the kind Values).
type ValueSet struct {
	Source       Source
	Registration ids.Location
	Values       []Value
}

// MaxValuesJSON is the maximum size, in bytes, of one logged ValueSet when it is rendered as JSON. Only
// a set with a single large value can exceed it.
const MaxValuesJSON = 64 << 10

// headJSON and valueJSON are upper estimates of JSON sizes in bytes: headJSON for a message without its
// values, and valueJSON for one value without its text.
const headJSON, valueJSON = 2048, 100

// keyObjects lists the objects that hold key material, whose values are never logged: Security, OSCORE
// and COSE.
var keyObjects = []uint16{0, 21, 23}

// LogValues logs resource values, omitting secrets and redacting credentials in URLs. It splits the set
// into as many changes as are needed to stay within MaxValuesJSON.
func (s *Subject) LogValues(b *wire.Batch, set *ValueSet) {
	if !s.Wants(Values) {
		return
	}
	body := append(make([]byte, 0, 256), byte(set.Source), set.Registration.Count)
	head := len(body)
	size := headJSON
	start := s.Time.UnixMilli() * int64(time.Millisecond)
	last := start
	for _, v := range set.Values {
		if v.Path.Len() < 3 || v.Value.Kind() == lwm2m.KindNone || slices.Contains(keyObjects, v.Path.Object()) || s.Model.Secret(v.Path) {
			continue
		}
		if v.Value.Kind() == lwm2m.KindString {
			v.Value = lwm2m.String(BlankURLs(v.Value.Text()))
		}
		n := valueJSON + textJSON(v.Value)
		size += n
		if size > MaxValuesJSON && len(body) > head {
			s.Append(b, Values, Created, body)
			body = body[:head]
			size = headJSON + n
			last = start
		}
		body = v.append(body, last)
		last = v.Time.UnixNano()
	}
	if len(body) > head {
		s.Append(b, Values, Created, body)
	}
}

// textJSON returns an upper estimate of the number of bytes that a string or opaque value occupies in
// JSON.
func textJSON(v lwm2m.Value) (n int) {
	if v.Kind() == lwm2m.KindOpaque {
		return len(v.Text())/3*4 + 4
	}
	for _, c := range v.Text() { // a byte that is not valid UTF-8 counts as U+FFFD
		switch {
		case c < ' ':
			n += len(`\u0000`)
		case c == '"', c == '\\':
			n += 2
		default:
			n += utf8.RuneLen(c)
		}
	}
	return n
}

// ParseValues decodes the body of a change that LogValues logged.
func ParseValues(c *Change) (set ValueSet, err error) {
	f := wire.NewFields(c.Body)
	set.Source = Source(f.Byte())
	set.Registration = ids.Location{Endpoint: c.Device.Endpoint(), Count: f.Byte()}
	for at := c.Time.UnixMilli() * int64(time.Millisecond); f.Len() > 0; {
		path := f.Path()
		at += f.Varint()
		value, n, err := lwm2m.ParseValue(f.Peek())
		f.Cut(n)
		if err != nil || path.Len() < 3 || value.Kind() == lwm2m.KindNone {
			return ValueSet{}, wire.ErrFields
		}
		set.Values = append(set.Values, Value{path, value, time.Unix(0, at)})
	}
	if f.Err() != nil || set.Source > Decoder {
		return ValueSet{}, wire.ErrFields
	}
	return set, nil
}
