package store

import (
	"bytes"
	"cmp"
	"iter"
	"slices"
)

// version is one write to a key. Of several, the one with the highest sequence number counts.
type version struct {
	key, value []byte
	sequence   uint64
	isPut      bool
}

func compareVersions(a, b version) int {
	return cmp.Or(bytes.Compare(a.key, b.key), cmp.Compare(b.sequence, a.sequence))
}

type rangeDeletion struct {
	keySpan
	sequence uint64
}

// cursor is the position in a sorted source of versions. Its version is valid until it advances.
type cursor struct {
	version
	next func() (version, bool)
	stop func()
}

// merger yields the versions of several sources in order. Only a few tables overlap, so a list is fast enough.
type merger struct{ cursors []*cursor }

func (m *merger) add(source iter.Seq[version]) {
	c := new(cursor)
	c.next, c.stop = iter.Pull(source)
	m.cursors = append(m.cursors, c)
	m.advance(c)
}

func (m *merger) advance(c *cursor) {
	v, found := c.next()
	c.version = v
	if !found {
		m.cursors = slices.DeleteFunc(m.cursors, func(other *cursor) bool { return other == c })
	}
}

// first returns nil at the end.
func (m *merger) first() *cursor {
	if len(m.cursors) == 0 {
		return nil
	}
	return slices.MinFunc(m.cursors, func(a, b *cursor) int { return compareVersions(a.version, b.version) })
}

func (m *merger) stop() {
	for _, c := range m.cursors {
		c.stop()
	}
}

// deletionSweep applies range deletions to keys that arrive in ascending order.
type deletionSweep struct{ waiting, begun []rangeDeletion }

func (d *deletionSweep) deletes(v version) bool {
	for len(d.waiting) > 0 && bytes.Compare(d.waiting[0].from, v.key) <= 0 {
		d.begun = append(d.begun, d.waiting[0])
		d.waiting = d.waiting[1:]
	}
	d.begun = slices.DeleteFunc(d.begun, func(r rangeDeletion) bool { return !r.contains(v.key) })
	return slices.ContainsFunc(d.begun, func(r rangeDeletion) bool { return r.sequence > v.sequence })
}

// merge emits the newest version of each key, unless that is deleted. It opens each table when it gets there.
func (s *salvage) merge() error {
	for i := range s.tables {
		s.prepareTable(&s.tables[i])
	}
	slices.SortFunc(s.tables, func(a, b salvagedTable) int { return bytes.Compare(a.start, b.start) })
	slices.SortFunc(s.deletions, func(a, b rangeDeletion) int { return bytes.Compare(a.from, b.from) })
	slices.SortFunc(s.logged, compareVersions)
	var m merger
	defer m.stop()
	m.add(slices.Values(s.logged))
	sweep := deletionSweep{waiting: s.deletions}
	tables := s.tables
	var previous []byte
	for c := m.first(); c != nil || len(tables) > 0; c = m.first() {
		if len(tables) > 0 && (c == nil || bytes.Compare(tables[0].start, c.key) <= 0) {
			m.add(s.versionsOf(tables[0]))
			tables = tables[1:]
			continue
		}
		isDeleted := sweep.deletes(c.version)
		if c.isPut && !isDeleted && !bytes.Equal(c.key, previous) {
			err := s.emit(c.key, c.value)
			if err != nil {
				return err
			}
		}
		previous = append(previous[:0], c.key...)
		m.advance(c)
	}
	return nil
}
