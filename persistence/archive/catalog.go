package archive

import (
	"encoding/binary"
	"fmt"
	"iter"
	"slices"
	"strings"
)

// maxPacks is the number of packs that the slots of a catalog can address. Full packs would hold about 70 TB.
const maxPacks = 1<<32/maxPackChunks - 1

// catalog finds chunks in a set of packs. It needs 6 bytes for each chunk beside the packs' tables, where a map would
// need about 50.
type catalog struct {
	packs []*pack  // ordered by name
	slots []uint32 // a hash table with linear probing; 0 is empty, and other values number the packs' entries from 1
}

// place is one copy of a chunk: an entry in the table of a pack.
type place struct {
	pack  *pack
	entry int
}

func (p place) extent() (from, to int64) { return p.pack.extent(p.entry) }

func (p place) size() int64 {
	from, to := p.extent()
	return to - from
}

func newCatalog(packs []*pack) (*catalog, error) {
	if len(packs) > maxPacks {
		return nil, fmt.Errorf("the location has more than %d objects with chunks", maxPacks)
	}
	slices.SortFunc(packs, func(a, b *pack) int { return strings.Compare(a.name, b.name) })
	packs = slices.CompactFunc(packs, func(a, b *pack) bool { return a.name == b.name })
	chunks := 0
	for _, p := range packs {
		chunks += p.table.len()
	}
	c := &catalog{packs, make([]uint32, chunks*3/2+1)}
	for n, p := range packs {
		for i := range p.table.len() {
			slot := c.firstSlot(p.table.id(i))
			for c.slots[slot] != 0 {
				slot = (slot + 1) % len(c.slots)
			}
			c.slots[slot] = uint32(n)*maxPackChunks + uint32(i) + 1
		}
	}
	return c, nil
}

func (c *catalog) firstSlot(id ID) int {
	return int(binary.BigEndian.Uint64(id[:]) % uint64(len(c.slots)))
}

// copies iterates over the places of a chunk.
func (c *catalog) copies(id ID) iter.Seq[place] {
	return func(yield func(place) bool) {
		for slot := c.firstSlot(id); c.slots[slot] != 0; slot = (slot + 1) % len(c.slots) {
			n := c.slots[slot] - 1
			if at := (place{c.packs[n/maxPackChunks], int(n % maxPackChunks)}); at.pack.table.id(at.entry) == id && !yield(at) {
				return
			}
		}
	}
}

// find returns the first copy of a chunk that is in a reliable pack, or else any copy.
func (c *catalog) find(id ID) (at place, found bool) {
	for at = range c.copies(id) {
		if at.pack.reliable() {
			break
		}
	}
	return at, at.pack != nil
}

// holds reports whether a reliable pack contains the chunk.
func (c *catalog) holds(id ID) bool {
	at, found := c.find(id)
	return found && at.pack.reliable()
}

// holdsAll reports whether reliable packs contain all chunks of a backup.
func (c *catalog) holdsAll(m *Manifest) bool {
	for _, id := range m.Chunks() {
		if !c.holds(id) {
			return false
		}
	}
	return true
}

// reusable iterates over the chunks in the reliable packs.
func (c *catalog) reusable(yield func(ID) bool) {
	for _, p := range c.packs {
		for i := range p.table.len() {
			if p.reliable() && !yield(p.table.id(i)) {
				return
			}
		}
	}
}

// packsOf returns the packs from which a backup is read. If chunks are missing, it also returns an error.
func (c *catalog) packsOf(m *Manifest) (packs []*pack, err error) {
	seen := map[*pack]bool{}
	for _, id := range m.Chunks() {
		if at, found := c.find(id); found && !seen[at.pack] {
			seen[at.pack] = true
			packs = append(packs, at.pack)
		} else if !found && err == nil {
			err = missingPack(id)
		}
	}
	return packs, err
}

func missingPack(id ID) error {
	return fmt.Errorf("%w: the object below %s/ that contains the chunk %s is missing", ErrIncomplete, packsName, id)
}

func namesOf(packs []*pack) (names []string) {
	for _, p := range packs {
		names = append(names, p.name)
	}
	return names
}

func sizeOf(packs []*pack) (size int64) {
	for _, p := range packs {
		size += p.size
	}
	return size
}

// selectPacks returns the packs for which f is true.
func selectPacks(packs []*pack, f func(*pack) bool) []*pack {
	return slices.DeleteFunc(slices.Clone(packs), func(p *pack) bool { return !f(p) })
}
