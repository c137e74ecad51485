package history

import (
	"bytes"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// maxPending bounds the writes that a recorder remembers if nobody tells it of commits. A
// node never has more bytes than this on their way to the log.
const maxPending = 64 << 20

// pending is a State that shows a recorder its own writes before they are committed. It logs
// the writes as they come, and sorts them only when somebody reads.
type pending struct {
	base    State
	log     []byte // writes in the form of a wire.Batch
	dropped int    // bytes that were before log, and are committed

	indexed int // bytes of log that classes reflects
	classes map[wire.Class]*changes
}

// changes are the pending writes of one class.
type changes struct {
	records []wire.Write // Puts and Deletes in order of their keys, the last one of each
	ranges  []wire.Write // DeleteRanges, which hide committed records only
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

// note logs the writes that b has behind its first start bytes.
func (p *pending) note(b *wire.Batch, start int) {
	if len(p.log) > maxPending {
		p.committed(p.end())
	}
	p.log = append(p.log, b.Bytes()[start:]...)
}

// end is the position behind the last write.
func (p *pending) end() int { return p.dropped + len(p.log) }

// committed forgets the writes before a position.
func (p *pending) committed(position int) {
	if n := position - p.dropped; n == len(p.log) {
		*p = pending{base: p.base, dropped: position}
	} else if n > 0 {
		*p = pending{base: p.base, dropped: position, log: p.log[n:]}
	}
}

// undo forgets the writes from a position on.
func (p *pending) undo(position int) {
	*p = pending{base: p.base, dropped: p.dropped, log: p.log[:max(0, position-p.dropped)]}
}

// changesOf returns the pending writes of a class, nil for none.
func (p *pending) changesOf(class wire.Class) *changes {
	if p.indexed < len(p.log) {
		writes, err := wire.ParseBatch(p.log[p.indexed:])
		if err != nil {
			panic("history: " + err.Error()) // a Batch wrote them
		}
		if p.indexed = len(p.log); p.classes == nil {
			p.classes = map[wire.Class]*changes{}
		}
		_ = writes.Each(func(w wire.Write) error { // returns the error of this function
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
		c.records, c.ranges = slices.Delete(c.records, at, max(at, end)), append(c.ranges, w)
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

// Get implements State.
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

// Scan implements State. f must not write.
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
	next, step := start, 1
	if reverse {
		next, step = end-1, -1
	}
	going := true
	// catchUp visits the pending records up to key, or all for nil. It reports whether one has that key.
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

// view is the device's data with what the recorder has written, committed or not.
func (r *Recorder) view() *Place {
	r.pending.base = r.place.State
	return &Place{&r.pending, r.place.Shard, r.place.Tenant, r.place.Device}
}

// Written is the position behind the recorder's last write.
func (r *Recorder) Written() int { return r.pending.end() }

// Committed says that the writes before a position are in the store, so that the recorder
// forgets its copy of them.
func (r *Recorder) Committed(position int) { r.pending.committed(position) }

// Atomically adds to b all that write records. If write fails, b and the recorder stay as they were.
func (r *Recorder) Atomically(b *wire.Batch, write func(*wire.Batch) error) error {
	mark, position := r.mark, r.pending.end()
	var own wire.Batch
	if err := write(&own); err != nil {
		r.mark, r.shapes, r.alarms, r.cachedAlarm = mark, nil, nil, nil
		r.pending.undo(position)
		return err
	}
	b.Append(&own)
	return nil
}
