package omameter

import (
	"bytes"
	"fmt"
	"math"

	"dormouse/codec/cbor"
	"dormouse/codec/series"
)

// The kinds of payloads that an event object delivers.
const (
	CurrentState = 1
	StateChanges = 2
	EventLog     = 3
)

// MaxTime is the last second of the year 9999, in Unix seconds. No time in a Payload is later.
const MaxTime = 253402300799

// cborMark indicates that CBOR follows. The reference firmware begins a payload with it, but other meters omit it.
const cborMark = 0x02

// Payload is one parsed delivery of a meter. It contains either interval readings or the entries for
// one event code.
type Payload struct {
	Object, Instance uint16  // the source that the meter names; set only for intervals
	Blocks           []Block // in the order in which the meter sent them

	Code    int     // the vendor's event code
	Kind    int     // CurrentState, StateChanges or EventLog; 0 for intervals or an empty payload
	Entries []Entry // in the order in which the meter sent them
}

// Block is a sequence of one or more consecutive intervals. Values[i] holds the one or more numbers of
// the interval that ends at Time + i × Period. Time is in Unix seconds, and Period is in seconds and at
// least 1.
type Block struct {
	Time, Period int64
	Values       [][]series.Number
}

// Entry is the state of a meter event at a time in Unix seconds. State is 0 or 1, except in an
// EventLog.
type Entry struct {
	Time   int64
	State  int64
	Values []series.Number
}

// Parse parses a meter payload, omitting blocks without values. It returns the zero Payload for input
// that carries no new data: no array, an empty array, or an interval payload that ends after the
// instance. An error describes what was expected.
func Parse(b []byte) (Payload, error) {
	b = bytes.TrimPrefix(b, []byte{cborMark})
	if len(b) == 0 || endsAfterInstance(b) {
		return Payload{}, nil
	}
	var p parser
	payload := p.readPayload(p.readArray(b))
	if p.expected != "" {
		return Payload{}, fmt.Errorf("expected %s; to decode a payload with a different layout, use a decoder script", p.expected)
	}
	return payload, nil
}

// endsAfterInstance recognizes a truncated meter payload: a CBOR array that announces three items, but ends
// after the object ID and the instance ID. That is not well-formed CBOR, but the reference meter firmware
// sends it when it has recorded intervals and none of them is due for delivery.
func endsAfterInstance(b []byte) bool {
	const arrayOfThree = 0x83
	head, found := bytes.CutPrefix(b, []byte{arrayOfThree})
	if !found {
		return false
	}
	var p parser
	r := cbor.NewReader(head)
	p.readInteger(p.readItem(r, 0), math.MaxUint8+1, math.MaxUint16, "an object ID")
	p.readInteger(p.readItem(r, 0), 0, math.MaxUint16-1, "an instance ID")
	return p.expected == "" && r.End() == nil
}

// readPayload parses the top-level array of a meter payload, which holds either interval readings or events.
// The first item tells them apart: an event code fits in 8 bits, whereas a meter object's ID does not. The
// second item cannot be used for this, because 2 and 3 are both valid instance IDs and the codes for the
// kinds of logs.
func (p *parser) readPayload(top []item) Payload {
	if len(top) == 0 {
		return Payload{}
	}
	if len(top) != 3 && len(top) != 4 {
		p.fail("an array of 3 or 4 items")
		return Payload{}
	}
	first := p.readInteger(top[0], 0, math.MaxUint16, "an object ID or an event code")
	switch isCode := first <= math.MaxUint8; {
	case isCode && len(top) == 4:
		return Payload{Code: int(first), Kind: CurrentState, Entries: []Entry{p.readState(top[1], top[2], top[3])}}
	case isCode:
		log := Payload{Code: int(first), Kind: int(p.readInteger(top[1], StateChanges, EventLog, "a log type"))}
		for _, entry := range p.readList(top[2], "a list of entries") {
			log.Entries = append(log.Entries, p.readEntry(entry.items, log.Kind))
		}
		return log
	case len(top) == 4:
		p.fail("[object, instance, blocks], or an event code up to 255")
	}
	return Payload{
		Object:   uint16(first),
		Instance: uint16(p.readInteger(top[1], 0, math.MaxUint16-1, "an instance ID")),
		Blocks:   p.readBlocks(top[2]),
	}
}

// readBlocks parses either a single block or a list of blocks, omitting blocks without values.
func (p *parser) readBlocks(it item) (blocks []Block) {
	list := p.readList(it, "a block or a list of blocks")
	if len(list) > 0 && list[0].kind != cbor.KindArray {
		list = []item{it}
	}
	for _, one := range list {
		if b := p.readBlock(one.items); len(b.Values) > 0 {
			blocks = append(blocks, b)
		}
	}
	return blocks
}

func (p *parser) readBlock(parts []item) Block {
	if len(parts) != 3 {
		p.fail("a block [time, period, values]")
		return Block{}
	}
	b := Block{Time: p.readTime(parts[0]), Period: p.readInteger(parts[1], 1, math.MaxUint32, "a period in seconds")}
	values := p.readList(parts[2], "a list of values")
	if int64(len(values)-1) > (MaxTime-b.Time)/b.Period {
		p.fail("intervals that end before the year 10000")
	}
	b.Values = make([][]series.Number, len(values))
	for i, v := range values {
		numbers := v.items
		if len(numbers) == 0 {
			numbers = values[i : i+1]
		}
		b.Values[i] = p.readNumbers(numbers)
	}
	return b
}

// readState parses a current-state entry. It accepts the kind and the time in either order.
func (p *parser) readState(kind, time, state item) Entry {
	if kind.integer > EventLog {
		kind, time = time, kind
	}
	if kind.integer != CurrentState {
		p.fail("a current state entry of the form [event code, 1, time, state], where 1 is the entry type")
	}
	return Entry{Time: p.readTime(time), State: p.readInteger(state, 0, 1, "a state")}
}

// readEntry parses one entry of a log. It rejects a state change to any value other than 0 or 1,
// because some meters put a sensor's value in that position, which would raise an alarm that never
// clears.
func (p *parser) readEntry(parts []item, kind int) Entry {
	if len(parts) < 2 {
		p.fail("an entry [time, state, value]")
		return Entry{}
	}
	rest := parts[1:]
	if len(rest) == 1 && len(rest[0].items) > 0 {
		rest = rest[0].items
	}
	most := int64(1)
	if kind == EventLog {
		most = math.MaxInt64
	}
	return Entry{Time: p.readTime(parts[0]), State: p.readInteger(rest[0], 0, most, "a state"), Values: p.readNumbers(rest[1:])}
}
