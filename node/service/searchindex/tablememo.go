package searchindex

import (
	"sync"
	"weak"

	"dormouse/codec/ids"
)

// TableMemo keeps small results that take a pass over a Table to compute. A Table never changes, so a result holds until
// the shard has another one. The zero value is ready to use, and is safe for concurrent use.
type TableMemo[K comparable, T any] struct {
	mu     sync.Mutex
	shards map[ids.Shard]tableResults[K, T]
}

type tableResults[K comparable, T any] struct {
	table   weak.Pointer[Table] // an idle table must be able to leave memory
	results map[K]T
}

// Get returns the result of a shard's table for a key. It calls compute if it has no such result. The result must not
// share the table's memory, and the caller must not modify it.
func (m *TableMemo[K, T]) Get(shard ids.Shard, t *Table, key K, compute func() T) T {
	table := weak.Make(t)
	m.mu.Lock()
	kept := m.shards[shard]
	result, isKept := kept.results[key]
	m.mu.Unlock()
	if isKept && kept.table == table {
		return result
	}
	result = compute()
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.shards == nil {
		m.shards = map[ids.Shard]tableResults[K, T]{}
	}
	kept = m.shards[shard]
	if kept.table != table || len(kept.results) >= maxMemosPerShard {
		kept = tableResults[K, T]{table, map[K]T{}}
		m.shards[shard] = kept
	}
	kept.results[key] = result
	return result
}
