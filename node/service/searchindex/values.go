package searchindex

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
	// maxValueColumns is the maximum number of resources per shard whose values are cached for sorting and
	// filtering devices (see ValueColumn). An additional resource replaces the least recently used one.
	maxValueColumns = 8
	// maxValueChanges is the maximum number of devices whose new resource values are buffered for a
	// ValueColumn until the next query merges them. If there are more, the column is dropped.
	maxValueChanges = 1 << 16
)

// valueColumns caches a shard's values of the resources that device searches have recently sorted or filtered
// by, with one ValueColumn per resource. A column is kept for the duration [Idle] after its last use. It is
// read from the store only once, and is then kept current by every commit.
type valueColumns struct {
	any atomic.Bool // list is not empty

	mu   sync.Mutex // guards list and each column's changes; commits wait for it, so hold it only briefly
	list []*followedColumn
}

// unreadKey is a placeholder in followedColumn.changes that means that a device's sort key must be read from
// the store. It is needed for multi-instance resources: they sort by their lowest instance, and a single
// write does not show which instance that is. No real value has this key.
var unreadKey = SortKey{number: missingKey, text: "unread"}

// followedColumn is a ValueColumn together with the committed changes that have not been merged into it
// yet.
type followedColumn struct {
	resourceRecords
	idle    *time.Timer
	changes map[ids.Endpoint]SortKey

	read chan struct{} // closed once column or err is set
	err  error

	merging sync.Mutex // guards column
	column  *ValueColumn
}

// StartValues starts loading the values of one resource for all devices of a shard in the background, unless
// they are already cached. A search calls it for all shards before it calls [Roster.Values], so that the
// shards are read concurrently.
func (r *Roster) StartValues(shard ids.Shard, resource Resource) { r.followColumn(shard, resource) }

// Values returns the values of one resource for all devices of a shard, including every value that was
// committed before the call. The first call must wait until the values have been read from the store, and
// returns ErrCounting if ctx ends before that.
func (r *Roster) Values(ctx context.Context, shard ids.Shard, resource Resource) (*ValueColumn, error) {
	for {
		c := r.followColumn(shard, resource)
		select {
		case <-c.read: // return a loaded column even if the deadline passed at other shards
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

// mergeChanges merges the buffered changes into c and returns the updated column. It returns nil if c
// has been dropped in the meantime.
func (r *Roster) mergeChanges(shard ids.Shard, c *followedColumn) (_ *ValueColumn, err error) {
	v := &r.slots[shard].values
	c.merging.Lock()
	defer c.merging.Unlock()
	v.mu.Lock()
	changes := c.changes
	followed := slices.Contains(v.list, c)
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

// followColumn returns the cache (column) of a shard's values of one resource, and marks it as recently used.
// If there is no such column, it creates one and loads it in the background. A new column starts tracking
// commits before it is loaded, so it misses no change.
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

// fillColumn loads a new column (a cache of one resource's values) from the store, and then closes c.read.
// The number of concurrent scans is limited, so it may have to wait. If the column is dropped during that
// wait, nothing is loaded.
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
	c.err = err
	if err != nil {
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

// noteValues passes the resource values in a committed batch to the shard's cached value columns, to keep
// them current.
func (r *Roster) noteValues(v *valueColumns, b *wire.Batch) {
	_ = b.Each(func(w wire.Write) error { // a committed batch is well-formed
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

// noteWrite buffers the effect of a committed write on the column. It returns false if the column
// cannot be kept current and must be dropped.
func (c *followedColumn) noteWrite(w *wire.Write) bool {
	id, ok := endpointOfKey(w.Key)
	key := NoKey
	switch {
	case w.Kind == wire.DeleteRange:
		if _, single := endpointOfWrite(w, 0); !single || len(w.Key) != 8 {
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

// ValueColumns returns the number of [ValueColumn] caches that are in memory, over all shards.
func (r *Roster) ValueColumns() (n int) {
	for i := range r.slots {
		v := &r.slots[i].values
		v.mu.Lock()
		n += len(v.list)
		v.mu.Unlock()
	}
	return n
}
