package feed

import (
	"maps"
	"slices"
	"sync"

	"dormouse/codec/ids"
)

// watcher is a callback that Watch or WatchLed has registered.
type watcher struct {
	wake     func(ids.Shard)
	anywhere bool // also wake for shards that other nodes lead
}

// watches is the registry of the change log watchers on this node.
type watches struct {
	mu       sync.RWMutex // guards the following fields; read-locked while watchers are called
	byTenant map[string][]*watcher
	remote   map[string]int // per tenant, the number of watchers with anywhere set
	changed  chan struct{}  // closed and replaced when a tenant is added to or removed from remote
}

func (w *watches) init() {
	w.byTenant = map[string][]*watcher{}
	w.remote = map[string]int{}
	w.changed = make(chan struct{})
}

// Watch registers the callback wake, which is called whenever a shard on any node appends to the tenant's
// change log or changes the log's readers. Calling the returned function stop unregisters the callback, which
// is not called after stop has returned.
//
// A caller that calls Watch before its first Read misses no change, even if a shard's leader changes. After a
// failed Read, however, the caller must retry without waiting for the callback.
//
// The callback may be called spuriously and concurrently. It must not block, and must not call Watch or stop.
func (l *Log) Watch(tenant string, wake func(ids.Shard)) (stop func()) {
	return l.watches.add(tenant, &watcher{wake, true})
}

// WatchLed is like Watch, but wakes the caller only for the shards that this node leads. It makes no
// calls to other nodes.
func (l *Log) WatchLed(tenant string, wake func(ids.Shard)) (stop func()) {
	return l.watches.add(tenant, &watcher{wake, false})
}

func (w *watches) add(tenant string, one *watcher) (stop func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.byTenant[tenant] = append(w.byTenant[tenant], one)
	w.countLocked(tenant, one, +1)
	return sync.OnceFunc(func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.byTenant[tenant] = slices.DeleteFunc(w.byTenant[tenant], func(o *watcher) bool { return o == one })
		if len(w.byTenant[tenant]) == 0 {
			delete(w.byTenant, tenant)
		}
		w.countLocked(tenant, one, -1)
	})
}

// countLocked adjusts the number of a tenant's watchers that need notifications from other nodes. If the
// given watcher needs them, countLocked adds the argument by to that number. Otherwise it does nothing. The
// caller must hold w.mu.
func (w *watches) countLocked(tenant string, one *watcher, by int) {
	if !one.anywhere {
		return
	}
	before := len(w.remote)
	w.remote[tenant] += by
	if w.remote[tenant] == 0 {
		delete(w.remote, tenant)
	}
	if len(w.remote) != before {
		close(w.changed)
		w.changed = make(chan struct{})
	}
}

// remoteTenants returns the tenants whose logs this node must watch on other nodes, and a channel that
// is closed when that set of tenants changes.
func (w *watches) remoteTenants() ([]string, <-chan struct{}) {
	w.mu.RLock()
	defer w.mu.RUnlock()
	return slices.Collect(maps.Keys(w.remote)), w.changed
}

// wake notifies a tenant's watchers that a shard's change log may have new changes. The argument led says
// whether this node leads the shard. If it does not, the watchers registered with WatchLed are skipped.
func (w *watches) wake(tenant string, shard ids.Shard, led bool) {
	w.mu.RLock()
	defer w.mu.RUnlock()
	for _, one := range w.byTenant[tenant] {
		if led || one.anywhere {
			one.wake(shard)
		}
	}
}

// noteCommit is called for each change log row that is committed in a shard that this node leads. It
// wakes local and remote watchers, and triggers an early trim if the shard has written enough bytes. It
// does not block.
func (l *Log) noteCommit(shard ids.Shard, tenant string, bytes int) {
	l.commits.note(tenant, shard)
	l.watches.wake(tenant, shard, true)
	step := l.headroom()
	if written := l.shards[shard].written.Add(int64(bytes)); written/step != (written-int64(bytes))/step {
		l.runner.Wake(shard)
	}
}

// ForgetTenant discards the commit counters that this node keeps in memory for a removed tenant.
func (l *Log) ForgetTenant(tenant string) { l.commits.forget(tenant) }
