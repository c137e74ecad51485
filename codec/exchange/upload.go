package exchange

import (
	"bytes"
	"hash/fnv"
	"slices"
	"time"

	"dormouse/codec/coap"
)

// Upload is a body that a device sends in Block1 blocks (Register, Update,
// Send), one at a time: the first block of another one takes its place. Blocks
// belong together by code, path, query, format and Request-Tag; their tokens may
// differ (RFC 7959 section 2.5, RFC 9175 section 3), and query and format may
// stand with the first block alone. The zero value is ready.
type Upload struct {
	key      uint64        // code, path, Request-Tag
	said     []coap.Option // query and format
	body     []byte
	deadline time.Time
}

// Len is the number of bytes that are kept of an unfinished body.
func (u *Upload) Len() int { return len(u.body) }

// Deadline is when an unfinished body is dropped, the zero time for none.
func (u *Upload) Deadline() time.Time { return u.deadline }

// Tick drops an unfinished body that waited for ExchangeLifetime.
func (u *Upload) Tick(now time.Time) {
	if !u.deadline.IsZero() && !now.Before(u.deadline) {
		*u = Upload{}
	}
}

// Handle takes a request that is not a repetition. Either the body is done, or
// a is the answer to this message: 2.31, 4.00 for a malformed block, 4.08 for
// one that does not continue what came before, 4.13 with Size1 for a body above
// limit bytes. A body of one message aliases it; another is the caller's, and m
// gets the query and the format of the first block where it has none itself.
func (u *Upload) Handle(now time.Time, m *coap.Message, limit int) (body []byte, done bool, a *Answer) {
	u.Tick(now)
	b, blocked, err := m.Block(coap.OptBlock1)
	total, _ := m.Uint(coap.OptSize1)
	switch {
	case err != nil || blocked && !fits(b, m.Payload):
		return nil, false, &Answer{Code: coap.BadRequest}
	case len(m.Payload) > limit || blocked && uint64(total) > uint64(limit):
		return nil, false, u.tooLarge(limit)
	case !blocked:
		return m.Payload, true, nil
	case b.Num == 0 && !b.More:
		*u = Upload{}
		return m.Payload, true, nil
	case b.Num == 0:
		*u = Upload{key: uploadKey(m), said: saidBy(m)}
	}
	return u.add(now, b, m, limit)
}

// add appends a block to the body it continues.
func (u *Upload) add(now time.Time, b coap.Block, m *coap.Message, limit int) (body []byte, done bool, a *Answer) {
	switch {
	case b.Num > 0 && (u.deadline.IsZero() || u.key != uploadKey(m) || !u.continued(m)):
		return nil, false, &Answer{Code: coap.RequestEntityIncomplete}
	case u.repeated(b, m.Payload):
		return nil, false, &Answer{Code: coap.Continue}
	case b.Offset() != len(u.body):
		*u = Upload{}
		return nil, false, &Answer{Code: coap.RequestEntityIncomplete}
	case len(u.body)+len(m.Payload) > limit:
		return nil, false, u.tooLarge(limit)
	}
	u.body = append(u.body, m.Payload...)
	if !b.More {
		body = u.body
		u.complete(m)
		*u = Upload{}
		return body, true, nil
	}
	u.deadline = now.Add(ExchangeLifetime)
	return nil, false, &Answer{Code: coap.Continue}
}

// repeated reports whether a block equals bytes that the body already has. The
// device may not have heard our answer. Zephyr also repeats bytes after a 2.31
// with a smaller block size, because it continues with block 1 of that size.
func (u *Upload) repeated(b coap.Block, payload []byte) bool {
	return b.More && b.Num > 0 && b.Offset() < len(u.body) && bytes.HasPrefix(u.body[b.Offset():], payload)
}

func (u *Upload) tooLarge(limit int) *Answer {
	*u = Upload{}
	var m coap.Message
	m.AddUint(coap.OptSize1, uint32(limit))
	return &Answer{Code: coap.RequestEntityTooLarge, Options: m.Options}
}

// fits reports a block that is full, or the last and not larger.
func fits(b coap.Block, payload []byte) bool {
	return len(payload) == b.Size() || !b.More && len(payload) < b.Size()
}

func uploadKey(m *coap.Message) uint64 {
	f := fnv.New64a()
	f.Write([]byte{byte(m.Code)})
	for _, o := range m.Options {
		switch o.ID {
		case coap.OptUriPath, coap.OptRequestTag:
			f.Write([]byte{byte(o.ID >> 8), byte(o.ID), byte(len(o.Value))})
			f.Write(o.Value)
		}
	}
	return f.Sum64()
}

// saidByFirst are the options that a later block need not repeat.
var saidByFirst = []coap.OptionID{coap.OptContentFormat, coap.OptUriQuery}

// saidBy copies those of m.
func saidBy(m *coap.Message) (list []coap.Option) {
	for _, id := range saidByFirst {
		for _, o := range options(m.Options, id) {
			list = append(list, coap.Option{ID: o.ID, Value: bytes.Clone(o.Value)})
		}
	}
	return list
}

// options are those of one number, which stand together.
func options(list []coap.Option, id coap.OptionID) []coap.Option {
	first := slices.IndexFunc(list, func(o coap.Option) bool { return o.ID == id })
	if first < 0 {
		return nil
	}
	n := slices.IndexFunc(list[first:], func(o coap.Option) bool { return o.ID != id })
	if n < 0 {
		return list[first:]
	}
	return list[first : first+n]
}

// continued reports that m contradicts none of the options of the first block.
func (u *Upload) continued(m *coap.Message) bool {
	for _, id := range saidByFirst {
		same := func(a, b coap.Option) bool { return bytes.Equal(a.Value, b.Value) }
		if given := options(m.Options, id); len(given) > 0 && !slices.EqualFunc(given, options(u.said, id), same) {
			return false
		}
	}
	return true
}

// complete gives m what the first block alone said.
func (u *Upload) complete(m *coap.Message) {
	for _, id := range saidByFirst {
		if len(options(m.Options, id)) > 0 {
			continue
		}
		for _, o := range options(u.said, id) {
			m.Add(o.ID, o.Value)
		}
	}
}
