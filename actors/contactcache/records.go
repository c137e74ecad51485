package contactcache

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"

	"dormouse/codec/ids"
)

// Each record is stored in a slot with the layout endpoint(8) length(2) template(8) contact, where the
// numbers are sizes in bytes. A slot's size is a multiple of step, up to maxSteps*step bytes. Longer
// records are not cached.
const (
	slotHeader = 18
	step       = 16
	maxSteps   = 128
)

// records is a map from endpoint IDs to byte records, stored in the memory pages of a Pool. Records occupy
// fixed-size slots, and each slot size has its own gap-free list of slots. Emptied pages can therefore be
// reused for larger slots when the records of many devices grow.
type records struct {
	pool  *Pool
	index index
	lists [maxSteps + 1]list // indexed by slot size in steps
	pages int
	lost  bool // a record was evicted or did not fit, so the map is incomplete
}

func newRecords(pool *Pool) records { return records{pool: pool} }

type list struct {
	pages []uint32
	count uint32
}

// place locates a slot by its size in steps (8 bits) and its number in the list of that size (24 bits). No slot has the
// place zero.
type place uint32

// maxSlots is the most slots of one size that a place can number.
const maxSlots = 1 << 24

func placeOf(steps, number uint32) place { return place(steps*maxSlots + number) }

func (p place) steps() uint32 { return uint32(p) / maxSlots }

func (p place) number() uint32 { return uint32(p) % maxSlots }

func slotsInPage(steps uint32) uint32 { return pageSize / (steps * step) }

func (r *records) slot(p place) []byte {
	n := slotsInPage(p.steps())
	size := p.steps() * step
	page := r.pool.memory[int(r.lists[p.steps()].pages[p.number()/n])*pageSize:]
	return page[p.number()%n*size:][:size]
}

// position returns where the index has the entry of an endpoint.
func (r *records) position(id ids.Endpoint) (position uint32, found bool) {
	return r.index.find(hashOf(id), func(p place) bool { return owner(r.slot(p)) == id })
}

// find returns the place of an endpoint's record, or zero if there is none.
func (r *records) find(id ids.Endpoint) (p place, found bool) {
	position, found := r.position(id)
	if !found {
		return 0, false
	}
	return r.index.entries[position].place, true
}

func owner(slot []byte) ids.Endpoint { return ids.Endpoint(binary.LittleEndian.Uint64(slot)) }

func (r *records) get(id ids.Endpoint) ([]byte, bool) {
	record, found := r.view(id)
	return bytes.Clone(record), found
}

// view is like get, but returns the slot's own memory, which is valid until the next put or remove.
func (r *records) view(id ids.Endpoint) ([]byte, bool) {
	p, found := r.find(id)
	if !found {
		return nil, false
	}
	slot := r.slot(p)
	return slot[slotHeader:][:binary.LittleEndian.Uint16(slot[8:])], true
}

func (r *records) template(id ids.Endpoint) uint64 {
	if p, found := r.find(id); found {
		return binary.LittleEndian.Uint64(r.slot(p)[10:])
	}
	return 0
}

func (r *records) setTemplate(id ids.Endpoint, template uint64) {
	if p, found := r.find(id); found {
		binary.LittleEndian.PutUint64(r.slot(p)[10:], template)
	}
}

// put adds or replaces the record of an endpoint and preserves its template ID. If the record does not
// fit, put drops it and sets r.lost.
func (r *records) put(id ids.Endpoint, contact []byte) {
	if r.pages > r.pool.share() { // a new cache has reduced the share, so evict two records per put
		r.evict()
		r.evict()
	}
	steps := uint32((slotHeader + len(contact) + step - 1) / step)
	p, found := r.find(id)
	if p.steps() != steps {
		defer r.setTemplate(id, r.template(id))
		if found {
			r.remove(id)
		}
		if steps > maxSteps || r.lists[steps].count == maxSlots || !r.makeRoom(steps) {
			r.lost = true
			return
		}
		p = placeOf(steps, r.lists[steps].count)
		r.lists[steps].count++
		r.index.add(entry{hashOf(id), p})
	}
	slot := r.slot(p)
	binary.LittleEndian.PutUint64(slot, uint64(id))
	binary.LittleEndian.PutUint16(slot[8:], uint16(len(contact)))
	copy(slot[slotHeader:], contact)
}

// makeRoom tries to provide a free slot of steps*step bytes, and reports whether it succeeded. If the pool
// has no page available, it evicts a random record, which frees a slot either immediately or for a later
// call. Without eviction, the records of devices that have fallen silent would stay cached forever.
func (r *records) makeRoom(steps uint32) bool {
	l := &r.lists[steps]
	if l.count%slotsInPage(steps) != 0 {
		return true
	}
	if r.pages < r.pool.share() {
		if page, ok := r.pool.take(); ok {
			l.pages = append(l.pages, page)
			r.pages++
			return true
		}
	}
	r.evict()
	return l.count%slotsInPage(steps) != 0
}

// evict removes a random record. Evicting the oldest record would be the worst choice, because its
// device is the next to wake.
func (r *records) evict() {
	if r.index.count == 0 {
		return
	}
	steps, number := uint32(0), rand.Uint32N(uint32(r.index.count))
	for number >= r.lists[steps].count {
		number -= r.lists[steps].count
		steps++
	}
	r.remove(owner(r.slot(placeOf(steps, number))))
	r.lost = true
}

// remove deletes the record of an endpoint, if present, and fills the gap with the last record of the
// same list. A page that becomes empty is returned to the pool.
func (r *records) remove(id ids.Endpoint) {
	position, found := r.position(id)
	if !found {
		return
	}
	p := r.index.entries[position].place
	l := &r.lists[p.steps()]
	l.count--
	last := r.slot(placeOf(p.steps(), l.count))
	lastPosition, _ := r.position(owner(last))
	copy(r.slot(p), last)
	r.index.entries[lastPosition].place = p
	r.index.remove(position)
	if l.count%slotsInPage(p.steps()) == 0 {
		r.pool.give(l.pages[len(l.pages)-1])
		l.pages = l.pages[:len(l.pages)-1]
		r.pages--
	}
}

func (r *records) clear() {
	for i := range r.lists {
		r.pool.give(r.lists[i].pages...)
	}
	*r = newRecords(r.pool)
}
