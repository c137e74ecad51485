package command

import (
	"bytes"
	"slices"

	"dormouse/codec/exchange"
)

// A Dialect is a set of flags that selects how to encode values for a client where the specification
// allows two encodings. The zero Dialect suits most clients. The flag values are stored, so they must
// not change.
type Dialect uint8

const (
	// TaggedTimes writes a Time in CBOR with tag 1. Anjay Lite needs the tag. Zephyr cannot
	// read it in SenML CBOR.
	TaggedTimes Dialect = 1 << iota
	// NamedInstances makes a Create request in TLV specify an unused instance ID. Anjay Lite treats a
	// Create without an instance ID as a request for instance 0.
	NamedInstances

	allDialects = TaggedTimes | NamedInstances
)

// A spelling is one way to encode the values of a command line in a given content format, together with the
// Dialect (encoding flags) that produces it.
type spelling struct {
	dialect Dialect
	request exchange.Request
}

// spellings returns the alternative encodings of a command line, in the order in which they are tried on a
// device. All of them use the same content format as the request that was already sent. The result index is
// that request's position in the list, or -1 if it is not in the list.
func (l *Line) spellings(d *Device, sent exchange.Request) (list []spelling, index int) {
	if l.Verb != Write && l.Verb != WriteComposite && l.Verb != Create {
		return nil, -1
	}
	find := func(r exchange.Request) int {
		return slices.IndexFunc(list, func(s spelling) bool { return bytes.Equal(s.request.Payload, r.Payload) })
	}
	line := *l
	device := *d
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

// nextSpelling returns a request that encodes the command line differently, for a retry after the device has
// rejected the previous request (the argument sent) as malformed. The result ok is false if all encodings
// have been tried.
func (l *Line) nextSpelling(d *Device, sent exchange.Request) (req exchange.Request, ok bool) {
	list, i := l.spellings(d, sent)
	if i < 0 || i+1 == len(list) {
		return exchange.Request{}, false
	}
	return list[i+1].request, true
}

// DialectOf returns the Dialect (encoding flags) of a request that was built for this command line by
// [Line.Request] or [Line.Fallback]. If the device accepts that request, the caller stores the result in
// Device.Dialect.
func (l *Line) DialectOf(d *Device, sent exchange.Request) Dialect {
	if list, i := l.spellings(d, sent); i >= 0 {
		return list[i].dialect
	}
	return d.Dialect
}
