// Package systemtest provides an in-memory store for the system group, so that tests can run without a
// cluster.
package systemtest

import (
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
)

// Store implements system.Store in memory. It always acts as the leader of the system group.
type Store struct{ records storetest.Store }

// New returns an empty Store.
func New() *Store { return &Store{} }

// Get implements system.Store.
func (m *Store) Get(_ ids.Shard, c wire.Class, key, dst []byte) ([]byte, bool, error) {
	return m.records.Get(ids.System, c, key, dst)
}

// Scan implements system.Store.
func (m *Store) Scan(_ ids.Shard, c wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	return m.records.Scan(ids.System, c, from, to, reverse, f)
}

// Lead implements system.Store.
func (m *Store) Lead() (uint64, bool) { return 1, true }

// Propose implements system.Store.
func (m *Store) Propose(_ uint64, b *wire.Batch, done func(error)) {
	m.records.Apply(ids.System, b)
	go done(nil)
}
