package searchindex

import (
	"context"
	"sync"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Inputs is a set of the kinds of records from which a result was computed.
type Inputs uint8

const (
	// KeyRecords are the credentials and the configurations of devices.
	KeyRecords Inputs = 1 << iota
	// ObjectRecords are the records of managed objects, including the registrations of devices, and the index of their
	// tenants.
	ObjectRecords
	// GroupRecords are the records of managed objects that are not LwM2M devices, the index of their tenants, and all
	// relations between objects.
	GroupRecords
)

// maxMemosPerShard limits the results that a Memo keeps for one shard.
const maxMemosPerShard = 32

// writeCounts has the number of a shard's writes to each kind of records.
type writeCounts struct{ keys, objects, groups int64 }

func (c writeCounts) restrictTo(inputs Inputs) writeCounts {
	if inputs&KeyRecords == 0 {
		c.keys = 0
	}
	if inputs&ObjectRecords == 0 {
		c.objects = 0
	}
	if inputs&GroupRecords == 0 {
		c.groups = 0
	}
	return c
}

// outdateMemos outdates the results that were computed from the records of a class.
func (s *slot) outdateMemos(class wire.Class) {
	switch class {
	case wire.ClassCredentials, wire.ClassProvision:
		s.keyWrites.Add(1)
	case wire.ClassRegistration:
		s.objectWrites.Add(1)
	case wire.ClassObject, wire.ClassOwned:
		s.objectWrites.Add(1)
		s.groupWrites.Add(1)
	case wire.ClassRelation:
		s.groupWrites.Add(1)
	}
}

// countWrites returns the writes to a shard so far, and makes sure that later ones are counted.
func (r *Roster) countWrites(ctx context.Context, shard ids.Shard) (writeCounts, error) {
	s := &r.slots[shard]
	err := s.take(ctx)
	if err != nil {
		return writeCounts{}, err
	}
	defer s.leave()
	r.track(s)
	return writeCounts{keys: s.keyWrites.Load(), objects: s.objectWrites.Load(), groups: s.groupWrites.Load()}, nil
}

// Memo keeps small results that take a scan of a shard to compute, such as counts. A result is kept until a commit
// changes a record of the kinds that it was computed from, so it is never stale. A Memo is safe for concurrent use.
type Memo[K comparable, T any] struct {
	roster *Roster
	mu     sync.Mutex
	shards []map[K]memoEntry[T]
}

type memoEntry[T any] struct {
	result T
	inputs Inputs
	writes writeCounts // before the result was computed
}

// NewMemo returns an empty Memo that learns of commits from the roster.
func NewMemo[K comparable, T any](r *Roster) *Memo[K, T] {
	return &Memo[K, T]{roster: r, shards: make([]map[K]memoEntry[T], r.Shards)}
}

// Get returns a shard's result for a key, as of all commits before the call. It calls compute if it has no such result.
// The caller must not modify the result.
func (m *Memo[K, T]) Get(ctx context.Context, shard ids.Shard, key K, compute func() (T, Inputs, error)) (result T, err error) {
	writes, err := m.roster.countWrites(ctx, shard)
	if err != nil {
		return result, err
	}
	m.mu.Lock()
	kept, isKept := m.shards[shard][key]
	m.mu.Unlock()
	if isKept && kept.writes.restrictTo(kept.inputs) == writes.restrictTo(kept.inputs) {
		return kept.result, nil
	}
	result, inputs, err := compute()
	if err != nil {
		return result, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.shards[shard] == nil || len(m.shards[shard]) >= maxMemosPerShard {
		m.shards[shard] = map[K]memoEntry[T]{}
	}
	m.shards[shard][key] = memoEntry[T]{result, inputs, writes}
	return result, nil
}
