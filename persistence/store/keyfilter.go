package store

import (
	"encoding/binary"
	"math/bits"
	"sync"

	"dormouse/codec/wire"
)

// keyFilter is a Bloom filter of the keys that some writes change. It can wrongly report an overlap, but never misses
// one. It notes the first four and the first eight bytes of each key, because a read of one device's records stays
// within such a prefix.
//
// Most classes are written far more often than they are read. Keys are therefore noted only for the classes that were
// asked about between the last two calls of clear. A write to another class overlaps all of that class.
//
// Its methods may be called concurrently.
type keyFilter struct {
	capacity int // the bytes of writes for which it is dimensioned

	mu      sync.Mutex // guards all below
	classes [256]classChange
	words   []uint64 // nil until the first write

	isAsked, isNoted [256]bool // by class
}

// classChange says what the writes do to one class of records.
type classChange byte

const (
	changesKeys classChange = 1 << iota
	changesAll
)

// bytesPerWord gives a filter one word for about every two writes.
const bytesPerWord = 128

// keyRange describes the keys of a class that a read may touch. They all begin with the same prefix, which has the
// length 0, 4 or 8. A shorter key counts as padded with zeros.
type keyRange struct {
	class  wire.Class
	length int
	prefix uint64
}

// firstBytes returns the first eight bytes of a key as a number.
func firstBytes(key []byte) uint64 {
	if len(key) >= 8 {
		return binary.BigEndian.Uint64(key)
	}
	var padded [8]byte
	copy(padded[:], key)
	return binary.BigEndian.Uint64(padded[:])
}

func rangeOfKey(class wire.Class, key []byte) keyRange { return keyRange{class, 8, firstBytes(key)} }

// rangeOfScan takes the arguments of Store.Scan.
func rangeOfScan(class wire.Class, from, to []byte) keyRange {
	if len(to) == 0 {
		return keyRange{class: class}
	}
	first, last := firstBytes(from), firstBytes(to)
	if len(to) <= 8 && to[len(to)-1] != 0 { // every smaller key differs within the first eight bytes
		last--
	}
	switch {
	case first == last:
		return keyRange{class, 8, first}
	case first>>32 == last>>32:
		return keyRange{class, 4, first >> 32}
	}
	return keyRange{class: class}
}

// placeOf returns the word and the bits that stand for a prefix.
func (f *keyFilter) placeOf(r keyRange) (word *uint64, mask uint64) {
	const odd = 0x9e3779b97f4a7c15
	high, low := bits.Mul64(r.prefix^(uint64(r.class)<<8|uint64(r.length))*odd, odd)
	hash := (high ^ low) * odd
	index, _ := bits.Mul64(hash, uint64(len(f.words)))
	return &f.words[index], 1<<(hash>>16&63) | 1<<(hash>>22&63) | 1<<(hash>>28&63)
}

func (f *keyFilter) add(b *wire.Batch) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.words == nil {
		f.words = make([]uint64, f.capacity/bytesPerWord+1)
	}
	_ = b.Each(func(w wire.Write) error { // a Batch is well formed
		if w.Kind == wire.DeleteRange || !f.isNoted[w.Class] {
			f.classes[w.Class] |= changesAll
			return nil
		}
		f.classes[w.Class] |= changesKeys
		prefix := firstBytes(w.Key)
		for _, r := range [...]keyRange{{w.Class, 8, prefix}, {w.Class, 4, prefix >> 32}} {
			word, mask := f.placeOf(r)
			*word |= mask
		}
		return nil
	})
}

// mayOverlap reports whether a write may change a key of the range.
func (f *keyFilter) mayOverlap(r keyRange) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.isAsked[r.class] = f.isAsked[r.class] || r.length > 0
	change := f.classes[r.class]
	if change != changesKeys || r.length == 0 {
		return change != 0
	}
	word, mask := f.placeOf(r)
	return *word&mask == mask
}

func (f *keyFilter) clear() {
	f.mu.Lock()
	defer f.mu.Unlock()
	clear(f.classes[:])
	clear(f.words)
	f.isNoted = f.isAsked
	clear(f.isAsked[:])
}
