package history

import (
	"bytes"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// maxPending limits, in bytes, a recorder's copy of its uncommitted writes, in case the caller never calls
// [Recorder.Committed]. Older writes can safely be forgotten, because a node never has more uncommitted bytes
// than this.
const maxPending = 64 << 20

// pending is a wire.Reader that overlays a recorder's uncommitted writes on the committed data. It appends
// the writes to a log as they happen, and indexes them only when they are read.
type pending struct {
	base    wire.Reader
	log     []byte // the writes, encoded as a wire.Batch
	dropped int    // number of committed bytes that have been removed from the front of log

	indexed int // number of bytes of log that are indexed in classes
	classes map[wire.Class]*changes
}

// changes is the index of the uncommitted writes to one record class.
type changes struct {
	records []wire.Write // the latest Put or Delete for each key, in key order
	ranges  []wire.Write // range deletions, which hide only committed records
}

func (p *pending) put(b *wire.Batch, class wire.Class, key, value []byte) {
	defer p.note(b, len(b.Bytes()))
	b.Put(class, key, value)
}

func (p *pending) delete(b *wire.Batch, class wire.Class, key []byte) {
	defer p.note(b, len(b.Bytes()))
	b.Delete(class, key)
}

func (p *pending) deleteRange(b *wire.Batch, class wire.Class, from, to []byte) {
	defer p.note(b, len(b.Bytes()))
	b.DeleteRange(class, from, to)
}

// note copies the writes that follow the given byte offset in b to the log of uncommitted writes, so that reads can see
// them.
func (p *pending) note(b *wire.Batch, start int) {
	if len(p.log) > maxPending {
		p.committed(p.end())
	}
	p.log = append(p.log, b.Bytes()[start:]...)
}

// end returns the log position after the last write.
func (p *pending) end() int { return p.dropped + len(p.log) }

// committed discards the logged writes before position, which are now in the store.
func (p *pending) committed(position int) {
	if n := position - p.dropped; n == len(p.log) {
		*p = pending{base: p.base, dropped: position}
	} else if n > 0 {
		*p = pending{base: p.base, dropped: position, log: p.log[n:]}
	}
}

// undo discards the logged writes at and after position.
func (p *pending) undo(position int) {
	*p = pending{base: p.base, dropped: p.dropped, log: p.log[:max(0, position-p.dropped)]}
}

// changesOf brings the index up to date and returns the uncommitted writes to a class, or nil if there
// are none.
func (p *pending) changesOf(class wire.Class) *changes {
	if p.indexed < len(p.log) {
		writes, err := wire.ParseBatch(p.log[p.indexed:])
		if err != nil {
			panic("history: " + err.Error()) // cannot happen: a wire.Batch produced the log
		}
		p.indexed = len(p.log)
		if p.classes == nil {
			p.classes = map[wire.Class]*changes{}
		}
		_ = writes.Each(func(w wire.Write) error { // the callback never returns an error
			if p.classes[w.Class] == nil {
				p.classes[w.Class] = &changes{}
			}
			p.classes[w.Class].apply(w)
			return nil
		})
	}
	return p.classes[class]
}

func (c *changes) search(key []byte) (at int, found bool) {
	return slices.BinarySearchFunc(c.records, key, func(w wire.Write, key []byte) int { return bytes.Compare(w.Key, key) })
}

func (c *changes) apply(w wire.Write) {
	switch at, found := c.search(w.Key); {
	case w.Kind == wire.DeleteRange:
		end, _ := c.search(w.Value)
		c.records = slices.Delete(c.records, at, max(at, end))
		c.ranges = append(c.ranges, w)
	case found:
		c.records[at] = w
	default:
		c.records = slices.Insert(c.records, at, w)
	}
}

// hides reports whether a pending DeleteRange covers a key.
func (c *changes) hides(key []byte) bool {
	return slices.ContainsFunc(c.ranges, func(w wire.Write) bool {
		return bytes.Compare(w.Key, key) <= 0 && bytes.Compare(key, w.Value) < 0
	})
}

// Get returns the value of a key as it will be once the recorder's pending writes are committed.
func (p *pending) Get(shard ids.Shard, class wire.Class, key, dst []byte) (value []byte, found bool, err error) {
	if c := p.changesOf(class); c != nil {
		if at, found := c.search(key); found {
			return append(dst, c.records[at].Value...), c.records[at].Kind == wire.Put, nil
		}
		if c.hides(key) {
			return dst, false, nil
		}
	}
	return p.base.Get(shard, class, key, dst)
}

// Scan calls f for each record in the key range [from, to), as the range will be once the recorder's pending writes are
// committed, until f returns false. f must not write through the recorder.
func (p *pending) Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	c := p.changesOf(class)
	if c == nil {
		return p.base.Scan(shard, class, from, to, reverse, f)
	}
	start, _ := c.search(from)
	end := len(c.records)
	if len(to) > 0 {
		end, _ = c.search(to)
	}
	next := start
	step := 1
	if reverse {
		next = end - 1
		step = -1
	}
	going := true
	// catchUp visits the uncommitted records up to key, or all of them if key is nil. It reports
	// whether one of them has exactly that key.
	catchUp := func(key []byte) (replaced bool) {
		for ; going && start <= next && next < end; next += step {
			w := &c.records[next]
			if key != nil && bytes.Compare(w.Key, key)*step > 0 {
				break
			}
			replaced = bytes.Equal(w.Key, key)
			going = w.Kind == wire.Delete || f(w.Key, w.Value)
		}
		return replaced
	}
	err := p.base.Scan(shard, class, from, to, reverse, func(key, value []byte) bool {
		if replaced := catchUp(key); going && !replaced && !c.hides(key) {
			going = f(key, value)
		}
		return going
	})
	if err == nil {
		catchUp(nil)
	}
	return err
}

// view returns a reader for the device's history that also sees the recorder's uncommitted writes.
func (r *Recorder) view() *Place {
	r.pending.base = r.place.State
	return &Place{&r.pending, r.place.Shard, r.place.Tenant, r.place.Device}
}

// Written returns the position after the recorder's last write. Pass it to Committed once those writes
// have been committed.
func (r *Recorder) Written() int { return r.pending.end() }

// Committed tells the recorder that its writes before position (see Written) are in the store, so that
// it can discard its copy of them.
func (r *Recorder) Committed(position int) { r.pending.committed(position) }

// Atomically calls write with a temporary batch, and appends that batch to b if write succeeds. If
// write fails, b is unchanged and the recorder's state is rolled back.
func (r *Recorder) Atomically(b *wire.Batch, write func(*wire.Batch) error) error {
	mark := r.mark
	position := r.pending.end()
	var own wire.Batch
	if err := write(&own); err != nil {
		r.mark = mark
		r.shapes = nil
		r.alarms = nil
		r.cachedAlarm = nil
		r.pending.undo(position)
		return err
	}
	b.Append(&own)
	return nil
}
