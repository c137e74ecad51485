package retention

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// These are keys in wire.ClassOperationIndex.
var (
	cursorsKey     = []byte{'x'}
	deferredPrefix = []byte{'d'}
)

func deferredKey(id ids.Operation) []byte { return id.Append(bytes.Clone(deferredPrefix)) }

const (
	cursorsVersion = 1
	startOverEvery = 30 * 24 * time.Hour
)

// cursors records how far a shard's operations have been examined.
type cursors struct {
	fingerprint uint64          // of everything whose change makes the cursors start over
	periods     []int64         // all retention periods in use, in days and in ascending order
	next        []ids.Operation // for each period, the first operation that has not been examined at that age
}

// loadCursors returns a shard's cursors for the current rules.
func (s *OperationExpiry) loadCursors(shard ids.Shard, now time.Time) (c cursors, err error) {
	tenants, err := s.Tenants()
	if err != nil {
		return c, err
	}
	offset := startOverEvery / time.Duration(s.Door.Env.Shards) * time.Duration(shard)
	hash := fnv.New64a()
	fmt.Fprintln(hash, now.Add(offset).Truncate(startOverEvery).Unix())
	for _, tenant := range tenants {
		policy, err := s.Policy(tenant)
		if err != nil {
			return c, err
		}
		if policy.DefaultDays > 0 {
			c.periods = append(c.periods, policy.DefaultDays)
		}
		for _, r := range policy.Rules {
			c.periods = append(c.periods, r.MaximumAge)
			fmt.Fprintln(hash, tenant, r.Source, r.MaximumAge, r.Fragment)
		}
	}
	slices.Sort(c.periods)
	c.periods = slices.Compact(c.periods)
	fmt.Fprintln(hash, c.periods)
	c.fingerprint = hash.Sum64()
	c.next = make([]ids.Operation, len(c.periods))
	record, _, err := s.Door.Env.State.Get(shard, wire.ClassOperationIndex, cursorsKey, nil)
	if f := wire.NewFields(record); f.Byte() == cursorsVersion && f.Uint64() == c.fingerprint {
		for i := range c.next {
			c.next[i] = ids.Operation(f.Uint64())
		}
	}
	return c, err
}

func (c *cursors) put(b *wire.Batch) {
	record := binary.BigEndian.AppendUint64([]byte{cursorsVersion}, c.fingerprint)
	for _, id := range c.next {
		record = id.Append(record)
	}
	b.Put(wire.ClassOperationIndex, cursorsKey, record)
}
