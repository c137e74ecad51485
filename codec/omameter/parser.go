package omameter

import (
	"fmt"

	"dormouse/codec/cbor"
	"dormouse/codec/series"
)

// maxDepth is the deepest array nesting in any valid layout: payload, blocks, block, values, value.
const maxDepth = 5

// item is a parsed CBOR value: either a number or an array of items.
type item struct {
	kind    cbor.Kind
	number  series.Number
	integer int64 // the number if it is a non-negative integer; otherwise negative
	items   []item
}

// parser parses a meter payload and remembers the first error, as a description of what was expected.
// After an error, its methods return harmless values, so callers need to check only at the end.
type parser struct{ expected string }

func (p *parser) fail(format string, args ...any) {
	if p.expected == "" {
		p.expected = fmt.Sprintf(format, args...)
	}
}

// readArray returns the items of the top-level CBOR array in b.
func (p *parser) readArray(b []byte) []item {
	r := cbor.NewReader(b)
	top := p.readItem(r, maxDepth)
	if top.kind != cbor.KindArray {
		p.fail("a CBOR array, with or without the byte 02 before it")
	}
	if r.End() != nil {
		p.fail("a single array with no bytes after it")
	}
	return top.items
}

// readItem parses the next CBOR value, which must be a number or an array nested at most depth levels
// deep.
func (p *parser) readItem(r *cbor.Reader, depth int) item {
	head, err := r.Next()
	if err == nil && head.Kind != cbor.KindArray {
		return p.readNumber(head)
	}
	if err == nil && depth == 0 {
		p.fail("arrays that are nested at most %d levels deep", maxDepth)
	}
	array := item{kind: cbor.KindArray, integer: -1}
	for more := true; more && err == nil && p.expected == ""; {
		more, err = r.More(&head)
		if more {
			array.items = append(array.items, p.readItem(r, depth-1))
		}
	}
	if err != nil {
		p.fail("complete and well-formed CBOR")
	}
	return array
}

func (p *parser) readNumber(head cbor.Item) item {
	if v, ok := head.Int64(); ok && head.Exponent == 0 {
		return item{kind: head.Kind, number: series.Int(v), integer: v}
	}
	text, _ := head.Number()
	number, err := series.ParseNumber(text)
	if head.Kind == cbor.KindFloat {
		number, err = series.Float(head.Float)
	}
	if err != nil {
		p.fail("only arrays and finite numbers")
	}
	return item{kind: head.Kind, number: number, integer: -1}
}

func (p *parser) readList(it item, what string) []item {
	if it.kind != cbor.KindArray {
		p.fail("%s", what)
	}
	return it.items
}

// readInteger returns the value of a CBOR item that must be an integer in the range [least, most]. For any
// other item, it records an error and returns the lower bound, so the result is always in range. The lower
// bound must not be negative.
func (p *parser) readInteger(it item, least, most int64, what string) int64 {
	if it.integer < least || it.integer > most {
		p.fail("%s from %d to %d", what, least, most)
		return least
	}
	return it.integer
}

func (p *parser) readTime(it item) int64 {
	return p.readInteger(it, 0, MaxTime, "a time in Unix seconds")
}

func (p *parser) readNumbers(items []item) (numbers []series.Number) {
	for _, it := range items {
		if it.kind == cbor.KindArray {
			p.fail("a number as a value")
		}
		numbers = append(numbers, it.number)
	}
	return numbers
}
