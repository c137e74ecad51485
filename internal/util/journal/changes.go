package journal

import (
	"cmp"
	"slices"
	"sort"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// maxSpans limits the memory of Changes. A class with more separate ranges may count as changed everywhere.
const maxSpans = 1 << 16

// span is a range of keys that does not include its end. An empty end is the end of the class.
type span struct{ from, to string }

func (s span) endsAfter(key string) bool { return s.to == "" || s.to > key }

func spanOfPrefix(prefix []byte) span { return span{string(prefix), string(wire.PrefixEnd(prefix))} }

// Changes is a set of key ranges that may have been written.
type Changes struct {
	spans map[wire.Class][]span // sorted, and without overlaps
}

// ChangesSince reads what has been written since an epoch began. The scanner must be a snapshot that has this epoch.
func ChangesSince(s wire.Scanner, shard ids.Shard, e Epoch) (Changes, error) {
	spans := map[wire.Class][]span{}
	first := e.key(nil, kindNote)
	err := wire.Walk(s, shard, wire.ClassJournal, first, []byte{kindNote + 1}, false, func(key, _ []byte) (bool, error) {
		f := wire.NewFields(key)
		f.Cut(len(first))
		class := wire.Class(f.Byte())
		switch f.Byte() {
		case formPrefix:
			spans[class] = append(spans[class], spanOfPrefix(f.Rest()))
		case formRange:
			spans[class] = append(spans[class], span{f.Text(), string(f.Rest())})
		default:
			f.Fail()
		}
		if f.CutOff() {
			return false, errRecord
		}
		if len(spans[class]) >= 2*maxSpans {
			spans[class] = merge(spans[class])
		}
		return true, nil
	})
	for class, list := range spans {
		spans[class] = merge(list)
	}
	return Changes{spans}, err
}

// merge sorts spans, drops the empty ones, and joins those that overlap.
func merge(list []span) (merged []span) {
	slices.SortFunc(list, func(a, b span) int { return cmp.Compare(a.from, b.from) })
	for _, s := range list {
		switch last := len(merged) - 1; {
		case !s.endsAfter(s.from):
		case last < 0 || !merged[last].endsAfter(s.from):
			merged = append(merged, s)
		case merged[last].to != "" && s.endsAfter(merged[last].to):
			merged[last].to = s.to
		}
	}
	if len(merged) > maxSpans {
		return []span{{}}
	}
	return merged
}

// Touch reports whether a key from first up to and including last may have been written. An empty last is the end of
// the class. The result is always true for a class that is not tracked.
func (c Changes) Touch(class wire.Class, first, last []byte) bool {
	list := c.spans[class]
	from := string(first)
	i := sort.Search(len(list), func(i int) bool { return list[i].endsAfter(from) })
	return !Tracks(class) || i < len(list) && (len(last) == 0 || list[i].from <= string(last))
}
