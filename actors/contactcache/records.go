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
	pool   *Pool
	places map[ids.Endpoint]place
	lists  [maxSteps + 1]list // indexed by slot size in steps
	pages  int
	lost   bool // a record was evicted or did not fit, so the map is incomplete
}

func newRecords(pool *Pool) records { return records{pool: pool, places: map[ids.Endpoint]place{}} }

type list struct {
	pages []uint32
	count uint32
}

type place struct{ steps, index uint32 }

func slotsInPage(steps uint32) uint32 { return pageSize / (steps * step) }

func (r *records) slot(p place) []byte {
	n := slotsInPage(p.steps)
	size := p.steps * step
	page := r.pool.memory[int(r.lists[p.steps].pages[p.index/n])*pageSize:]
	return page[p.index%n*size:][:size]
}

func owner(slot []byte) ids.Endpoint { return ids.Endpoint(binary.LittleEndian.Uint64(slot)) }

func (r *records) get(id ids.Endpoint) ([]byte, bool) {
	record, found := r.view(id)
	return bytes.Clone(record), found
}

// view is like get, but returns the slot's own memory, which is valid until the next put or remove.
func (r *records) view(id ids.Endpoint) ([]byte, bool) {
	p, found := r.places[id]
	if !found {
		return nil, false
	}
	slot := r.slot(p)
	return slot[slotHeader:][:binary.LittleEndian.Uint16(slot[8:])], true
}

func (r *records) template(id ids.Endpoint) uint64 {
	if p, found := r.places[id]; found {
		return binary.LittleEndian.Uint64(r.slot(p)[10:])
	}
	return 0
}

func (r *records) setTemplate(id ids.Endpoint, template uint64) {
	if p, found := r.places[id]; found {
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
	p, found := r.places[id]
	if p.steps != steps {
		defer r.setTemplate(id, r.template(id))
		if found {
			r.remove(id)
		}
		if steps > maxSteps || !r.makeRoom(steps) {
			r.lost = true
			return
		}
		p = place{steps, r.lists[steps].count}
		r.lists[steps].count++
		r.places[id] = p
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
	if len(r.places) == 0 {
		return
	}
	p := place{index: rand.Uint32N(uint32(len(r.places)))}
	for p.index >= r.lists[p.steps].count {
		p.index -= r.lists[p.steps].count
		p.steps++
	}
	r.remove(owner(r.slot(p)))
	r.lost = true
}

// remove deletes the record of an endpoint, if present, and fills the gap with the last record of the
// same list. A page that becomes empty is returned to the pool.
func (r *records) remove(id ids.Endpoint) {
	p, found := r.places[id]
	if !found {
		return
	}
	l := &r.lists[p.steps]
	l.count--
	last := r.slot(place{p.steps, l.count})
	copy(r.slot(p), last)
	r.places[owner(last)] = p
	delete(r.places, id)
	if l.count%slotsInPage(p.steps) == 0 {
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
