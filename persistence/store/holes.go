package store

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Overwriting records does not repair a table, because the compaction that would drop the damaged block has to read
// it. The store therefore cuts the damaged span out of all tables. This leaves a hole in each affected shard, in which
// reads fail until another node's copy has been written.

var holesKey = []byte("\x00holes")

type hole struct {
	keySpan // within one class of one shard
	file    string
	// filled is the generation in which the hole was filled, or 0. Older snapshots still lack its records.
	filled int
}

func (h hole) shard() ids.Shard { return ids.Shard(binary.BigEndian.Uint16(h.from[1:])) }

// holeSet is immutable.
type holeSet struct {
	generation int
	list       []hole
}

// hides reports whether a reader that began in a generation would miss records of a span.
func (set *holeSet) hides(span keySpan, generation int) bool {
	for _, h := range set.list {
		if (h.filled == 0 || h.filled > generation) && !h.intersect(span).isEmpty() {
			return true
		}
	}
	return false
}

func (set *holeSet) open() []hole {
	return slices.DeleteFunc(slices.Clone(set.list), func(h hole) bool { return h.filled != 0 })
}

func appendHoles(dst []byte, holes []hole) []byte {
	for _, h := range holes {
		for _, field := range []string{h.file, string(h.from), string(h.to)} {
			dst = wire.AppendText(dst, field)
		}
	}
	return dst
}

func parseHoles(b []byte) (holes []hole, err error) {
	f := wire.NewFields(bytes.Clone(b))
	for f.Len() > 0 {
		h := hole{file: f.Text(), keySpan: keySpan{f.Bytes(), f.Bytes()}}
		if f.CutOff() || len(h.from) < prefixLen || h.isEmpty() {
			return nil, fmt.Errorf("%w: the list of ranges that await a repair is invalid", ErrVersion)
		}
		holes = append(holes, h)
	}
	return holes, nil
}

func (s *Store) loadHoles(db *pebble.DB) error {
	value, closer, err := db.Get(holesKey)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	defer closer.Close()
	holes, err := parseHoles(value)
	s.holes.Store(&holeSet{list: holes})
	return err
}

// changeHoles stores a changed copy of the holes, and then makes it visible.
func (s *Store) changeHoles(change func(*holeSet)) error {
	s.holesMu.Lock()
	defer s.holesMu.Unlock()
	err := s.releaseAll() // a hole counts as filled only with the records that fill it
	if err != nil {
		return err
	}
	old := s.holes.Load()
	next := &holeSet{old.generation + 1, slices.Clone(old.list)}
	change(next)
	err = s.db.Set(holesKey, appendHoles(nil, next.open()), pebble.Sync)
	if err != nil {
		return fmt.Errorf("cannot store the ranges that await a repair: %w", err)
	}
	s.holes.Store(next)
	return nil
}

// CutOut deletes the damaged part of a table, with all other versions of those records. Reads there fail until the
// caller has copied the records from another node and has called MarkFilled for each shard.
func (s *Store) CutOut(ctx context.Context, d Damage) error {
	if d.AffectsNode || d.span.isEmpty() {
		return d.Err()
	}
	err := s.gate.enter()
	if err != nil {
		return err
	}
	defer s.gate.leave()
	defer s.pauseMemos()()
	err = s.changeHoles(func(set *holeSet) {
		set.list = slices.DeleteFunc(set.list, func(h hole) bool { // those of an earlier attempt
			return d.span.contains(h.from) && bytes.Compare(h.to, d.span.to) <= 0
		})
		for _, part := range d.span.split(s.shards) {
			set.list = append(set.list, hole{keySpan: part.keySpan, file: d.File})
		}
	})
	if err != nil {
		return err
	}
	defer s.updateFindings()
	return s.db.Excise(ctx, pebble.KeyRange{Start: d.span.from, End: d.span.to})
}

// MarkFilled ends the holes that CutOut has left in a shard.
func (s *Store) MarkFilled(shard ids.Shard) error {
	err := s.gate.enter()
	if err != nil {
		return err
	}
	defer s.gate.leave()
	return s.changeHoles(func(set *holeSet) {
		for i, h := range set.list {
			if h.filled == 0 && h.shard() == shard {
				set.list[i].filled = set.generation
			}
		}
	})
}
