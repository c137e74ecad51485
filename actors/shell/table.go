package shell

import (
	"slices"
	"time"

	"dormouse/codec/ids"
)

// places is a hash table of a shard's cells, by handle. Two endpoints seldom share a handle (2^-32 a pair).
//
// Unlike a Go map, it shrinks after a storm has woken many devices. Each message of a sleeping device searches it, adds
// a cell and removes the cell, which is cheap only while the table is small enough for the processor's cache.
type places struct {
	buckets []*cell // a power of two, or none; the cells of a bucket are linked by nextInBucket
	count   int
}

const leastBuckets = 64

func (p *places) bucket(handle uint32) **cell { return &p.buckets[int(handle)&(len(p.buckets)-1)] }

// first returns the first cell with the handle, or nil. The others follow as its siblings.
func (p *places) first(handle uint32) *cell {
	if p.count == 0 {
		return nil
	}
	return firstWithHandle(*p.bucket(handle), handle)
}

// sibling returns the next cell with the same handle, or nil.
func (c *cell) sibling() *cell { return firstWithHandle(c.nextInBucket, c.id.Handle()) }

func firstWithHandle(c *cell, handle uint32) *cell {
	for c != nil && c.id.Handle() != handle {
		c = c.nextInBucket
	}
	return c
}

func (p *places) find(id ids.Endpoint) *cell {
	c := p.first(id.Handle())
	for c != nil && c.id != id {
		c = c.sibling()
	}
	return c
}

func (p *places) add(c *cell) {
	if 2*p.count >= len(p.buckets) {
		p.resize(max(2*len(p.buckets), leastBuckets))
	}
	p.link(c)
	p.count++
}

func (p *places) link(c *cell) {
	bucket := p.bucket(c.id.Handle())
	c.nextInBucket = *bucket
	*bucket = c
}

func (p *places) remove(c *cell) {
	link := p.bucket(c.id.Handle())
	for *link != c {
		link = &(*link).nextInBucket
	}
	*link = c.nextInBucket
	c.nextInBucket = nil
	p.count--
	if len(p.buckets) > leastBuckets && 16*p.count < len(p.buckets) {
		p.resize(len(p.buckets) / 2)
	}
}

func (p *places) resize(buckets int) {
	cells := p.all()
	p.buckets = make([]*cell, buckets)
	for _, c := range slices.Backward(cells) { // siblings keep their order
		p.link(c)
	}
}

func (p *places) all() []*cell {
	cells := make([]*cell, 0, p.count)
	for _, first := range p.buckets {
		for c := first; c != nil; c = c.nextInBucket {
			cells = append(cells, c)
		}
	}
	return cells
}

// each visits all cells. f may remove cells, which are then not visited any more.
func (p *places) each(f func(c *cell)) {
	for _, c := range p.all() {
		if p.find(c.id) == c {
			f(c)
		}
	}
}

// ages are cells of a loop that are awake, by their last event.
type ages struct {
	oldest, newest *cell
	awake          int
	idle           time.Duration // after which they sleep
}

// enlist makes c the newest of those awake.
func (a *ages) enlist(c *cell, now int64) {
	c.last, c.older, c.newer = now, a.newest, nil
	if a.newest != nil {
		a.newest.newer = c
	} else {
		a.oldest = c
	}
	a.newest = c
	a.awake++
}

// delist takes c out of those awake.
func (a *ages) delist(c *cell) {
	if c.older != nil {
		c.older.newer = c.newer
	} else {
		a.oldest = c.newer
	}
	if c.newer != nil {
		c.newer.older = c.older
	} else {
		a.newest = c.older
	}
	c.older, c.newer = nil, nil
	a.awake--
}

// touch makes c the newest again.
func (a *ages) touch(c *cell, now int64) {
	if a.newest == c {
		c.last = now
		return
	}
	a.delist(c)
	a.enlist(c, now)
}
