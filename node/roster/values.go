package roster

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

const (
	// maxValueColumns bounds the columns of a shard. A further one replaces the least recently used.
	maxValueColumns = 8
	// maxValueChanges bounds the devices whose new values wait for the next question. Beyond it the
	// column is dropped.
	maxValueChanges = 1 << 16
)

// valueColumns are the resources by which somebody has sorted or filtered a shard within Idle. Each commit hands
// them its values, so a column is read only once and is always current.
type valueColumns struct {
	any atomic.Bool // list is not empty

	mu   sync.Mutex // guards list and each changes; commits wait for it, so nothing slow is done under it
	list []*followedColumn
}

// unreadKey stands among the changes for a key that must be looked up, because one write does not tell
// which instance is the lowest. No value has this key.
var unreadKey = SortKey{number: missingKey, text: "unread"}

// followedColumn is a ValueColumn with the changes that it does not hold yet.
type followedColumn struct {
	resourceRecords
	idle    *time.Timer
	changes map[ids.Endpoint]SortKey

	read chan struct{} // closed once column or err is set
	err  error

	merging sync.Mutex // guards column
	column  *ValueColumn
}

// StartValues begins to read a column, unless it is there. It lets the shards of a search be read
// side by side.
func (r *Roster) StartValues(shard ids.Shard, resource Resource) { r.followColumn(shard, resource) }

// Values returns a column with all values that were committed before the call. The first question
// reads it, and ctx bounds the wait for that: ErrCounting.
func (r *Roster) Values(ctx context.Context, shard ids.Shard, resource Resource) (*ValueColumn, error) {
	for {
		c := r.followColumn(shard, resource)
		select {
		case <-c.read: // it is given even if the time ran out at other shards
		default:
			select {
			case <-c.read:
			case <-ctx.Done():
				return nil, ErrCounting
			}
		}
		if c.err != nil {
			return nil, c.err
		}
		if column, err := r.mergeChanges(shard, c); column != nil || err != nil {
			return column, err
		}
	}
}

// mergeChanges brings a column up to date. It returns nil if the column was dropped meanwhile.
func (r *Roster) mergeChanges(shard ids.Shard, c *followedColumn) (_ *ValueColumn, err error) {
	v := &r.slots[shard].values
	c.merging.Lock()
	defer c.merging.Unlock()
	v.mu.Lock()
	changes, followed := c.changes, slices.Contains(v.list, c)
	c.changes = nil
	v.mu.Unlock()
	if !followed {
		return nil, nil
	}
	for id, key := range changes {
		if key != unreadKey {
			continue
		}
		if changes[id], err = c.readKey(r.State, shard, id); err != nil {
			r.dropColumn(v, c)
			return nil, err
		}
	}
	if len(changes) > 0 {
		c.column = c.column.withChanges(changes)
	}
	return c.column, nil
}

// followColumn returns the column of a resource, and marks it as used. A new column takes note of
// commits before it is read, so it misses none.
func (r *Roster) followColumn(shard ids.Shard, resource Resource) *followedColumn {
	v := &r.slots[shard].values
	v.mu.Lock()
	defer v.mu.Unlock()
	if i := slices.IndexFunc(v.list, func(c *followedColumn) bool { return c.Resource == resource }); i >= 0 {
		c := v.list[i]
		v.list = append(slices.Delete(v.list, i, i+1), c)
		c.idle.Reset(Idle)
		return c
	}
	if len(v.list) == maxValueColumns {
		r.dropColumnLocked(v, v.list[0])
	}
	c := &followedColumn{resourceRecords: newResourceRecords(resource), read: make(chan struct{})}
	c.idle = time.AfterFunc(Idle, func() { r.dropColumn(v, c) })
	v.list = append(v.list, c)
	v.any.Store(true)
	r.kept.Add(1)
	go r.fillColumn(shard, c)
	return c
}

// fillColumn reads a new column, unless it was dropped while it waited for its turn.
func (r *Roster) fillColumn(shard ids.Shard, c *followedColumn) {
	defer close(c.read)
	r.looks <- struct{}{}
	defer func() { <-r.looks }()
	v := &r.slots[shard].values
	v.mu.Lock()
	followed := slices.Contains(v.list, c)
	v.mu.Unlock()
	if !followed {
		return
	}
	t, err := r.Table(context.Background(), shard)
	if err == nil {
		c.column, err = readColumn(r.State, shard, t, &c.resourceRecords)
	}
	if c.err = err; err != nil {
		r.dropColumn(v, c)
	}
}

func (r *Roster) dropColumn(v *valueColumns, c *followedColumn) {
	v.mu.Lock()
	defer v.mu.Unlock()
	r.dropColumnLocked(v, c)
}

func (r *Roster) dropColumnLocked(v *valueColumns, c *followedColumn) {
	if i := slices.Index(v.list, c); i >= 0 {
		c.idle.Stop()
		v.list = slices.Delete(v.list, i, i+1)
		v.any.Store(len(v.list) > 0)
		r.kept.Add(-1)
	}
}

// noteValues hands the values of a committed batch to the columns of its shard.
func (r *Roster) noteValues(v *valueColumns, b *wire.Batch) {
	_ = b.Each(func(w wire.Write) error { // it was written, so it is whole
		if w.Class != wire.ClassValue {
			return nil
		}
		v.mu.Lock()
		defer v.mu.Unlock()
		for i := len(v.list) - 1; i >= 0; i-- {
			if c := v.list[i]; !c.noteWrite(&w) {
				r.dropColumnLocked(v, c)
			}
		}
		return nil
	})
}

// noteWrite records what a write does to the column. It returns false if the column must be read again.
func (c *followedColumn) noteWrite(w *wire.Write) bool {
	id, ok := keyed(w.Key)
	key := NoKey
	switch {
	case w.Kind == wire.DeleteRange:
		if _, single := one(w.Key, w.Value); !single || len(w.Key) != 8 {
			return false
		}
	case !ok || !c.isOwn(w.Key) && !c.isInstance(w.Key):
		return true
	default:
		hasValue := false
		if w.Kind == wire.Put && c.isOwn(w.Key) {
			key, hasValue = c.keyOf(w.Value)
		}
		if !hasValue {
			key = unreadKey
		}
	}
	if c.changes == nil {
		c.changes = map[ids.Endpoint]SortKey{}
	}
	c.changes[id] = key
	return len(c.changes) <= maxValueChanges
}

// ValueColumns returns how many columns are in memory, over all shards.
func (r *Roster) ValueColumns() (n int) {
	for i := range r.slots {
		v := &r.slots[i].values
		v.mu.Lock()
		n += len(v.list)
		v.mu.Unlock()
	}
	return n
}
