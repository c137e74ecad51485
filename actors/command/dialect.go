package command

import (
	"bytes"
	"slices"

	"dormouse/codec/exchange"
)

// A Dialect says how a client wants values written where the specification allows two ways.
// The zero Dialect suits most clients. The numbers are stored.
type Dialect uint8

const (
	// TaggedTimes writes a Time in CBOR with tag 1. Anjay Lite needs the tag. Zephyr cannot
	// read it in SenML CBOR.
	TaggedTimes Dialect = 1 << iota
	// NamedInstances has a Create in TLV name a free instance. Anjay Lite takes a Create
	// without one for instance 0.
	NamedInstances

	allDialects = TaggedTimes | NamedInstances
)

// A spelling is one way to write the values of a line in a format.
type spelling struct {
	dialect Dialect
	request exchange.Request
}

// spellings lists the distinct payloads that the line can have in the format of sent, in the
// order in which they are tried. index is the place of sent among them, or -1.
func (l *Line) spellings(d *Device, sent exchange.Request) (list []spelling, index int) {
	if l.Verb != Write && l.Verb != WriteComposite && l.Verb != Create {
		return nil, -1
	}
	find := func(r exchange.Request) int {
		return slices.IndexFunc(list, func(s spelling) bool { return bytes.Equal(s.request.Payload, r.Payload) })
	}
	line, device := *l, *d
	line.Format = sent.Format
	for _, secondNotation := range [...]bool{false, true} {
		for change := range allDialects + 1 {
			device.Dialect = d.Dialect ^ change
			if r, err := line.request(&device, secondNotation); err == nil && find(r) < 0 {
				list = append(list, spelling{device.Dialect, r})
			}
		}
	}
	return list, find(sent)
}

// nextSpelling is the request to try after the client has found sent malformed.
func (l *Line) nextSpelling(d *Device, sent exchange.Request) (req exchange.Request, ok bool) {
	list, i := l.spellings(d, sent)
	if i < 0 || i+1 == len(list) {
		return exchange.Request{}, false
	}
	return list[i+1].request, true
}

// DialectOf is the dialect of a request that Request or Fallback has made. If the client
// accepts the request, the caller remembers the result as Device.Dialect.
func (l *Line) DialectOf(d *Device, sent exchange.Request) Dialect {
	if list, i := l.spellings(d, sent); i >= 0 {
		return list[i].dialect
	}
	return d.Dialect
}
