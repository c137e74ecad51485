package store

import (
	"bytes"
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// A change of one device reads the same few records several times, and looks for many kinds of records that the device
// does not have. While many devices are being changed, each shard therefore remembers what its reads have found: the
// records, and the gaps between them. A gap reaches to the next record, so it also answers the reads of the following
// devices. Writes keep the memo true, and no caller can tell that it exists (docs/decisions/read-memo.md).

const (
	// memoTime is how long reads are remembered after the last call of ExpectRepeatedReads.
	memoTime = time.Second
	// A shard's memo is emptied when it exceeds maxMemoOfShard bytes, or grows while all memos exceed maxMemoBytes.
	maxMemoOfShard = 2 << 20
	maxMemoBytes   = 24 << 20
	// maxGapSteps is the number of deleted records from which looking for the end of a gap costs more than it saves.
	maxGapSteps = 1024
)

// memos holds what the memos of all shards share.
type memos struct {
	bytes atomic.Int64

	mu    sync.Mutex  // guards timer
	timer *time.Timer // switches the memos off
}

// memo holds the remembered reads of one shard.
type memo struct {
	all  *memos
	isOn atomic.Bool // changes only while the shard's deferred.mu is held, and thus between two unsynced writes

	// mu guards all below. While the memo is on, it is held during each unsynced write, which may be stalled. Readers
	// therefore do without the memo instead of waiting.
	mu      sync.Mutex
	classes map[wire.Class]*classMemo
	bytes   int
	version uint64 // changes whenever a read that is under way may have become outdated
	pauses  int    // the number of running writes that bypass the memo
}

type classMemo struct {
	spans         knownSpans
	wasMissing    bool // the last key that had to be looked up had no record
	hasCostlyGaps bool
}

// ExpectRepeatedReads makes the store remember its reads for a short time. It is for changes of many devices, and must
// be called again while they last. It never waits.
func (s *Store) ExpectRepeatedReads() {
	if !s.memos.mu.TryLock() {
		return
	}
	defer s.memos.mu.Unlock()
	isCrowded := s.memos.bytes.Load() > maxMemoBytes*3/4 // the shards that are done must make room
	for i := range s.deferred {
		d := &s.deferred[i]
		if d.memo.isOn.Load() && !isCrowded {
			continue
		}
		if d.mu.TryLock() { // otherwise the next call tries again
			d.memo.restart(true)
			d.mu.Unlock()
		}
	}
	if s.memos.timer == nil {
		s.memos.timer = time.AfterFunc(memoTime, func() { s.switchMemos(false) })
	}
	s.memos.timer.Reset(memoTime)
}

// switchMemos empties all memos, and switches them on or off.
func (s *Store) switchMemos(isOn bool) {
	for i := range s.deferred {
		d := &s.deferred[i]
		d.mu.Lock()
		d.memo.restart(isOn)
		d.mu.Unlock()
	}
}

// restart must be called with the shard's deferred.mu held.
func (m *memo) restart(isOn bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.isOn.Store(isOn)
	m.forget()
}

// pauseMemos must enclose each change of records that does not pass through Store.writeLater.
func (s *Store) pauseMemos() (resume func()) {
	count := func(change int) {
		for i := range s.deferred {
			m := &s.deferred[i].memo
			m.mu.Lock()
			m.pauses += change
			m.forget()
			m.mu.Unlock()
		}
	}
	count(1)
	return func() { count(-1) }
}

// memoOf returns nil if the reads of a class are not remembered at present.
func (s *Store) memoOf(shard ids.Shard, class wire.Class) *memo {
	d := s.deferredOf(shard)
	if d == nil || !d.memo.isOn.Load() || class == wire.ClassLog { // appending to a log does not pause the memos
		return nil
	}
	return &d.memo
}

// The caller of the methods forget, grow and class must hold mu.

func (m *memo) forget() {
	m.all.bytes.Add(int64(-m.bytes))
	m.classes, m.bytes = nil, 0
	m.version++
}

func (m *memo) grow(by int) {
	m.bytes += by
	total := m.all.bytes.Add(int64(by))
	if m.bytes > maxMemoOfShard || total > maxMemoBytes {
		m.forget()
	}
}

func (m *memo) class(class wire.Class) *classMemo {
	if m.classes == nil {
		m.classes = map[wire.Class]*classMemo{}
	}
	if m.classes[class] == nil {
		m.classes[class] = new(classMemo)
	}
	return m.classes[class]
}

// follow calls write, and applies the batch that it has written. Readers see both happen at the same moment.
func (m *memo) follow(b *wire.Batch, write func() error) error {
	if !m.isOn.Load() {
		return write()
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	err := write()
	if err != nil {
		m.forget()
		return err
	}
	m.version++
	growth := 0
	_ = b.Each(func(w wire.Write) error { // a Batch is well formed
		c := m.classes[w.Class]
		if c != nil {
			growth += c.spans.apply(w)
		}
		return nil
	})
	m.grow(growth)
	return nil
}

// lesson collects what one read finds. Its spans are contiguous.
type lesson struct {
	class   wire.Class
	version uint64 // of the memo before the read
	spans   []*knownSpan

	isMissing, isCostly bool
}

// learn remembers a lesson, unless the shard may have changed during the read.
func (m *memo) learn(l *lesson) {
	if !m.mu.TryLock() {
		return
	}
	defer m.mu.Unlock()
	if l.version != m.version || m.pauses > 0 || !m.isOn.Load() {
		return
	}
	c := m.class(l.class)
	c.wasMissing = l.isMissing
	c.hasCostlyGaps = c.hasCostlyGaps || l.isCostly
	if len(l.spans) > 0 {
		m.grow(c.spans.replace(l.spans[0].key, l.spans[len(l.spans)-1].until, l.spans...))
	}
}

// getWithMemo is Store.Get while the memo is on.
func (s *Store) getWithMemo(m *memo, shard ids.Shard, class wire.Class, key, dst []byte) (value []byte, found bool, err error) {
	if !m.mu.TryLock() {
		return s.getStored(shard, class, key, dst)
	}
	c := m.class(class)
	value, found, isKnown := c.spans.get(key)
	l := lesson{class: class, version: m.version}
	expectsGap := c.wasMissing && !c.hasCostlyGaps
	m.mu.Unlock()
	if isKnown {
		return append(dst, value...), found, nil
	}
	next := successor(key)
	if expectsGap {
		value = dst
		err = s.scanWithMemo(m, shard, class, key, next, false, func(_, stored []byte) bool {
			value, found = append(dst, stored...), true
			return false
		})
		if err == nil { // otherwise the damage may be in a table that the Bloom filters exclude
			return value, found, nil
		}
	}
	value, found, err = s.getStored(shard, class, key, dst)
	if err == nil && len(value)-len(dst) <= maxKnownValue {
		l.spans = []*knownSpan{{next[:len(key)], next, bytes.Clone(value[len(dst):]), found}}
		l.isMissing = !found
		m.learn(&l)
	}
	return value, found, err
}

// scanWithMemo is Store.Scan while the memo is on.
func (s *Store) scanWithMemo(m *memo, shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	if !isBelow(from, to) {
		return nil
	}
	if !m.mu.TryLock() {
		return s.scanStored(shard, class, from, to, reverse, f)
	}
	c := m.class(class)
	list, isKnown := c.spans.records(from, to)
	l := lesson{class: class, version: m.version}
	horizon, looksAhead := to, !c.hasCostlyGaps
	if !isKnown && len(to) > 0 && looksAhead {
		horizon = c.spans.nextKnown(to)
	}
	m.mu.Unlock()
	if isKnown {
		visitKnown(list, reverse, f)
		return nil
	}
	if reverse {
		return s.scanStored(shard, class, from, to, reverse, f)
	}
	// The bounds are copied, because f may reuse their memory.
	err := s.scanAndLearn(&l, shard, from, bytes.Clone(to), bytes.Clone(horizon), looksAhead, f)
	if err == nil {
		m.learn(&l)
	}
	return err
}

func visitKnown(list []knownSpan, reverse bool, f func(key, value []byte) bool) {
	for i := range list {
		if reverse {
			i = len(list) - 1 - i
		}
		if !f(slices.Clip(list[i].key), slices.Clip(list[i].value)) {
			return
		}
	}
}

// scanAndLearn scans a range in ascending order, and fills the lesson. It also looks for the next
// record below horizon. Damage beyond the range does not make it fail. The lesson keeps the memory of horizon.
func (s *Store) scanAndLearn(l *lesson, shard ids.Shard, from, to, horizon []byte, looksAhead bool, f func(key, value []byte) bool) error {
	v, err := s.current(shard, rangeOfScan(l.class, from, horizon))
	if err != nil {
		return s.scanStored(shard, l.class, from, to, false, f)
	}
	it, err := v.iterate(keySpan{appendKey(nil, shard, l.class, from), appendEnd(nil, shard, l.class, horizon)})
	if err != nil {
		return s.scanStored(shard, l.class, from, to, false, f)
	}
	defer it.Close() // its error is that of the last step
	last := &knownSpan{key: bytes.Clone(from)}
	rest := bytes.Clone(from)
	// finishWithinRange continues after a failure. It clones the iterator, so that f still sees one moment.
	finishWithinRange := func() error {
		bounds := pebble.IterOptions{LowerBound: appendKey(nil, shard, l.class, rest), UpperBound: appendEnd(nil, shard, l.class, to)}
		clone, err := it.Clone(pebble.CloneOptions{IterOptions: &bounds})
		if err == nil {
			err = cmp.Or(walk(clone, false, f), clone.Close())
		}
		return explainFailedScan(shard, l.class, err)
	}
	isLearning := true
	l.isMissing = true
	// endSpan ends the last span before a key that has a record, or at the horizon.
	endSpan := func(until []byte) {
		if isLearning && isBelow(last.key, until) {
			last.until = until
			l.spans = append(l.spans, last)
		}
	}
	// stop also learns the gap behind the last record, because a caller that looks for one record often reads its neighbours next.
	stop := func() {
		until := successor(last.key)
		if isLearning && looksAhead {
			it.Next()
			if it.Valid() {
				until = bytes.Clone(it.Key()[prefixLen:])
			}
			l.isCostly = it.Stats().InternalStats.PointCount > maxGapSteps
		}
		endSpan(until)
	}
	for it.First(); it.Valid() && isBelow(it.Key()[prefixLen:], to); it.Next() {
		value, err := it.ValueAndErr()
		if err != nil {
			return finishWithinRange()
		}
		l.isMissing = false
		key := it.Key()[prefixLen:]
		if isLearning {
			own := bytes.Clone(key)
			if len(own) > 0 {
				endSpan(own)
			}
			isLearning = len(value) <= maxKnownValue && len(l.spans) < maxKnownOfScan
			if isLearning {
				last = &knownSpan{key: own, value: bytes.Clone(value), hasRecord: true}
			}
		}
		if !f(key, value) {
			stop()
			return nil
		}
		rest = append(append(rest[:0], key...), 0)
	}
	switch {
	case it.Error() != nil:
		return finishWithinRange()
	case it.Valid():
		endSpan(bytes.Clone(it.Key()[prefixLen:]))
	default:
		endSpan(horizon)
	}
	stats := it.Stats()
	l.isCostly = stats.InternalStats.PointCount > maxGapSteps && isLearning
	return nil
}
