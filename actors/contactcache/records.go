package contactcache

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"

	"dormouse/codec/ids"
)

// A record lies in a slot: endpoint(8) length(2) template(8) contact. Slots have up to maxSteps times step
// bytes, and a longer record is not kept.
const (
	slotHeader = 18
	step       = 16
	maxSteps   = 128
)

// records are a map in the pages of a pool. Each size of slot has a list without gaps, so the
// pages follow when the records of a whole fleet grow.
type records struct {
	pool   *Pool
	places map[ids.Endpoint]place
	lists  [maxSteps + 1]list // by size
	pages  int
	lost   bool // a record was given up, or found no room
}

func newRecords(pool *Pool) records { return records{pool: pool, places: map[ids.Endpoint]place{}} }

type list struct {
	pages []uint32
	count uint32
}

type place struct{ steps, index uint32 }

func slotsInPage(steps uint32) uint32 { return pageSize / (steps * step) }

func (r *records) slot(p place) []byte {
	n, size := slotsInPage(p.steps), p.steps*step
	page := r.pool.memory[int(r.lists[p.steps].pages[p.index/n])*pageSize:]
	return page[p.index%n*size:][:size]
}

func owner(slot []byte) ids.Endpoint { return ids.Endpoint(binary.LittleEndian.Uint64(slot)) }

func (r *records) get(id ids.Endpoint) ([]byte, bool) {
	p, found := r.places[id]
	if !found {
		return nil, false
	}
	slot := r.slot(p)
	return bytes.Clone(slot[slotHeader:][:binary.LittleEndian.Uint16(slot[8:])]), true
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

func (r *records) put(id ids.Endpoint, contact []byte) {
	if r.pages > r.pool.share() { // another cache has come: two go for each new one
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

// makeRoom reports that a list has a free slot at its end. If it gets no page, some record
// goes, which makes room now or later: devices that have fallen silent must not stay for ever.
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

// evict gives up any record. The oldest would be the worst choice: its device wakes next.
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

// remove closes the gap with the last record of the list.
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
