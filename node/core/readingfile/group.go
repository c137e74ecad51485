package readingfile

import (
	"hash/maphash"
	"slices"
	"sync"

	"dormouse/codec/series"
)

const (
	// A row group stays in memory until it has groupRows rows, or until its dictionaries may hold groupText bytes.
	groupRows = 256 << 10
	groupText = 16 << 20
	// A group that reaches manyRows gets the memory for all its rows.
	manyRows = 8 << 10
	// longText is the length, in bytes, above which a text could fill the footer of a large file. The footer has the least
	// and the greatest text of each column in each row group.
	longText = 128
)

// These are the indexes of group.texts.
const (
	deviceTexts = iota
	seriesTexts
)

// group has the cells of a row group until they are encoded. A storedColumn says which of its slices has a column.
type group struct {
	rows     int
	integers [2][]int64
	doubles  [4][]float64
	exact    [3][]exactCell // for the doubles with the same index
	texts    [2]textTable

	encoder chunkEncoder
}

// exactCell is the text of a number that its double does not identify.
type exactCell struct {
	row  int
	text string
}

// groups keeps the memory of finished files, because an archive writes one file after another.
var groups = sync.Pool{New: func() any { return new(group) }}

func (g *group) addIntegers(first, second int64) {
	g.integers[0] = append(g.integers[0], first)
	g.integers[1] = append(g.integers[1], second)
}

func (g *group) addNumber(index int, n series.Number) {
	nearest, exact := splitNumber(n)
	g.doubles[index] = append(g.doubles[index], nearest)
	if exact != "" {
		g.exact[index] = append(g.exact[index], exactCell{g.rows, exact})
	}
}

// reserve makes room for a full group. Growing in small steps would allocate five times as much.
func (g *group) reserve() {
	for i := range g.integers {
		reserve(&g.integers[i])
	}
	for i := range g.doubles {
		reserve(&g.doubles[i])
	}
	for i := range g.texts {
		reserve(&g.texts[i].rows)
	}
}

// reserve makes room for a full group in a column, unless the file does not use it.
func reserve[T any](cells *[]T) {
	if len(*cells) > 0 && cap(*cells) < groupRows {
		*cells = append(make([]T, 0, groupRows), *cells...)
	}
}

func (g *group) isFull() bool {
	return g.rows >= groupRows || g.texts[deviceTexts].bytes+g.texts[seriesTexts].bytes >= groupText
}

// reset empties the group, and keeps its memory.
func (g *group) reset() {
	g.rows = 0
	for i := range g.integers {
		g.integers[i] = g.integers[i][:0]
	}
	for i := range g.doubles {
		g.doubles[i] = g.doubles[i][:0]
	}
	clear(g.exact[:])
	for i := range g.texts {
		g.texts[i].reset()
	}
}

// textTable has three columns of texts that belong together, such as the ID and the names of a device. It keeps each
// combination once, so that a row needs at most one lookup.
type textTable struct {
	entries []textEntry
	rows    []int32 // indexes of entries
	latest  int32   // the entry of the latest row
	// slots is a hash table with linear probing, whose length is a power of two. It has the indexes of entries plus 1.
	// With a Go map, writing the file of a million devices takes 1.7 times as long.
	slots []int32

	bytes     int                  // the most that the dictionaries of the three columns hold
	longTexts [3]map[string]string // by column
}

type textEntry struct {
	texts [3]string
	hash  uint32
	// next is the entry that followed this one the last time. Devices and series mostly return in the same order.
	next int32
}

func (e *textEntry) has(a, b, c string) bool {
	return e.texts[0] == a && e.texts[1] == b && e.texts[2] == c
}

// add adds the texts of a row.
func (t *textTable) add(a, b, c string) {
	if len(t.entries) == 0 {
		t.latest = t.find(a, b, c)
	}
	previous := t.latest
	expected := t.entries[previous].next
	switch {
	case t.entries[expected].has(a, b, c):
		t.latest = expected
	case !t.entries[previous].has(a, b, c):
		t.latest = t.find(a, b, c)
		t.entries[previous].next = t.latest
	}
	t.rows = append(t.rows, t.latest)
}

var textSeed = maphash.MakeSeed()

// find returns the index of the entry with the given texts, which it adds if necessary.
func (t *textTable) find(a, b, c string) int32 {
	if 2*len(t.entries) >= len(t.slots) {
		t.growSlots()
	}
	hash := uint32(maphash.String(textSeed, a) + 3*maphash.String(textSeed, b) + 5*maphash.String(textSeed, c))
	mask := uint32(len(t.slots) - 1)
	at := hash & mask
	for ; t.slots[at] != 0; at = (at + 1) & mask {
		index := t.slots[at] - 1
		if t.entries[index].hash == hash && t.entries[index].has(a, b, c) {
			return index
		}
	}
	index := int32(len(t.entries))
	t.slots[at] = index + 1
	t.entries = append(t.entries, textEntry{[3]string{a, b, c}, hash, index})
	t.count(&t.entries[index])
	return index
}

func (t *textTable) growSlots() {
	t.slots = make([]int32, max(16, 2*len(t.slots)))
	t.entries = slices.Grow(t.entries, len(t.slots)/2-len(t.entries))
	mask := uint32(len(t.slots) - 1)
	for i := range t.entries {
		at := t.entries[i].hash & mask
		for t.slots[at] != 0 {
			at = (at + 1) & mask
		}
		t.slots[at] = int32(i + 1)
	}
}

// count adds the texts of a new entry to t.bytes. A long text counts only once, because it would otherwise split the file
// into more row groups than its footer can list. The entries share one copy of it.
func (t *textTable) count(e *textEntry) {
	for column, text := range e.texts {
		if len(text) <= longText {
			t.bytes += len(text)
			continue
		}
		known, isKnown := t.longTexts[column][text]
		if isKnown {
			e.texts[column] = known
			continue
		}
		if t.longTexts[column] == nil {
			t.longTexts[column] = map[string]string{}
		}
		t.longTexts[column][text] = text
		t.bytes += len(text)
	}
}

func (t *textTable) reset() {
	clear(t.entries)
	clear(t.slots)
	*t = textTable{entries: t.entries[:0], rows: t.rows[:0], slots: t.slots}
}
