package statusindex

import (
	"bytes"
	"math"

	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// maxPassed is how many other operations a scan steps over before it seeks the next candidate instead.
const maxPassed = 8

// Candidates is a view of Reader whose scans visit only the candidates of a group. It is for ranges whose keys consist of
// Prefix and an operation ID, such as the operations themselves or a tenant's index of them. A scan must specify its
// lower bound.
type Candidates struct {
	wire.Reader
	Group  Group
	Prefix []byte
}

func (c Candidates) key(id ids.Operation) []byte { return id.Append(bytes.Clone(c.Prefix)) }

// Scan implements wire.Reader.
func (c Candidates) Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, visit func(key, value []byte) bool) error {
	last, err := operations.LastIndexed(c.Reader, shard)
	low, high := idOf(from), ids.Operation(math.MaxUint64)
	if len(to) == len(from) {
		high = idOf(to)
	}
	split := min(max(last+1, low), high)
	more := true
	visitAndNote := func(key, value []byte) bool { more = visit(key, value); return more }
	for _, isIndexed := range [...]bool{!reverse, reverse} {
		switch {
		case err != nil || !more:
		case isIndexed:
			err = c.scanIndexed(shard, class, span{low, split, reverse}, visitAndNote)
		case split < high:
			err = c.Reader.Scan(shard, class, c.key(split), c.key(high), reverse, visitAndNote)
		}
	}
	return err
}

// span is the range of IDs, from low up to but excluding high, that a scan has yet to cover.
type span struct {
	low, high ids.Operation
	reverse   bool
}

func (s *span) contains(id ids.Operation) bool { return s.low <= id && id < s.high }

// skipTo removes the IDs that come before id in the direction of the scan.
func (s *span) skipTo(id ids.Operation) {
	if s.reverse {
		s.high = id + 1
	} else {
		s.low = id
	}
}

// skipPast is like skipTo, and also removes id itself.
func (s *span) skipPast(id ids.Operation) {
	if s.reverse {
		s.high = id
	} else {
		s.low = id + 1
	}
}

// readAhead is the number of candidates that are read from the index at a time.
const readAhead = 128

// scanIndexed intersects the records with the candidates. Each side skips ahead to the other, so the cost depends on
// whichever has fewer IDs.
func (c Candidates) scanIndexed(shard ids.Shard, class wire.Class, rest span, visit func(key, value []byte) bool) (err error) {
	var ahead []ids.Operation
	for mustSeek := true; mustSeek && rest.low < rest.high; {
		if len(ahead) == 0 {
			err = c.Reader.Scan(shard, wire.ClassOperationIndex, c.Group.key(rest.low), c.Group.key(rest.high), rest.reverse, func(key, _ []byte) bool {
				ahead = append(ahead, idOf(key))
				return len(ahead) < readAhead
			})
			if err != nil || len(ahead) == 0 {
				return err
			}
		}
		rest.skipTo(ahead[0])
		mustSeek = false
		passed := 0
		err = c.Reader.Scan(shard, class, c.key(rest.low), c.key(rest.high), rest.reverse, func(key, value []byte) bool {
			id := idOf(key)
			for rest.skipTo(id); len(ahead) > 0 && !rest.contains(ahead[0]); {
				ahead = ahead[1:]
			}
			if len(ahead) > 0 && ahead[0] == id {
				rest.skipPast(id)
				ahead = ahead[1:]
				passed = 0
				return visit(key, value)
			}
			passed++
			mustSeek = len(ahead) == 0 || passed >= maxPassed
			return !mustSeek
		})
		if err != nil {
			return err
		}
	}
	return nil
}
