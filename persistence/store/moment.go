package store

import (
	"fmt"
	"sync"

	"github.com/cockroachdb/pebble/v2"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Moment is the store as it was at one moment. It holds back the space of what
// was overwritten since: who takes one closes it soon, and before the store.
type Moment struct {
	store    *Store
	snapshot *pebble.Snapshot
	view     view
	once     sync.Once
}

// Moment keeps the store as it is now, with all writes that have returned. The
// store's Close waits for the Close of every Moment.
func (s *Store) Moment() (*Moment, error) {
	if err := s.gate.enter(); err != nil {
		return nil, err
	}
	generation := s.holes.Load().generation
	snapshot, err := s.snapshot()
	if err != nil {
		s.gate.leave()
		return nil, err
	}
	return &Moment{store: s, snapshot: snapshot, view: view{snapshot, &s.holes, generation}}, nil
}

// Get is that of Store.
func (m *Moment) Get(shard ids.Shard, class wire.Class, key, dst []byte) (value []byte, found bool, err error) {
	return getFrom(m.view, shard, class, key, dst)
}

// Scan is that of Store.
func (m *Moment) Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	return scan(m.view, shard, class, from, to, reverse, f)
}

// Close lets go of the moment. It may be called again.
func (m *Moment) Close() error {
	var err error
	m.once.Do(func() {
		err = m.snapshot.Close()
		m.store.gate.leave()
	})
	if err != nil {
		return fmt.Errorf("cannot close a snapshot of the store: %w", err)
	}
	return nil
}
