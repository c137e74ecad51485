package feed

import (
	"maps"
	"slices"
	"sync"

	"dormouse/codec/ids"
)

// watcher is one call of Watch or WatchLed.
type watcher struct {
	wake     func(ids.Shard)
	anywhere bool // it also wants to know of shards that other nodes lead
}

// watches are the watchers on this node.
type watches struct {
	mu       sync.RWMutex // guards what follows; read-locked while watchers are woken
	byTenant map[string][]*watcher
	remote   map[string]int // how many watchers of a tenant have anywhere set
	changed  chan struct{}  // is closed and replaced when remote gains or loses a tenant
}

func (w *watches) init() {
	w.byTenant, w.remote, w.changed = map[string][]*watcher{}, map[string]int{}, make(chan struct{})
}

// Watch calls wake after rows of the tenant were committed to a shard, at any node, and after its
// readers were changed. It may also call it without cause. Call Watch before the first Read: then
// no row is missed, also when leaders change. If a Read fails, its caller must try again by itself.
//
// wake is called concurrently. It must not block, and must call neither Watch nor stop. It is not
// called after stop has returned.
func (l *Log) Watch(tenant string, wake func(ids.Shard)) (stop func()) {
	return l.watches.add(tenant, &watcher{wake, true})
}

// WatchLed is Watch for the shards that this node leads. It calls no other node.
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
		if w.byTenant[tenant] = slices.DeleteFunc(w.byTenant[tenant], func(o *watcher) bool { return o == one }); len(w.byTenant[tenant]) == 0 {
			delete(w.byTenant, tenant)
		}
		w.countLocked(tenant, one, -1)
	})
}

func (w *watches) countLocked(tenant string, one *watcher, by int) {
	if !one.anywhere {
		return
	}
	before := len(w.remote)
	if w.remote[tenant] += by; w.remote[tenant] == 0 {
		delete(w.remote, tenant)
	}
	if len(w.remote) != before {
		close(w.changed)
		w.changed = make(chan struct{})
	}
}

// remoteTenants returns the tenants that are watched at other nodes, and a channel that is closed
// when they change.
func (w *watches) remoteTenants() ([]string, <-chan struct{}) {
	w.mu.RLock()
	defer w.mu.RUnlock()
	return slices.Collect(maps.Keys(w.remote)), w.changed
}

// wake calls the watchers of a tenant. led says that this node leads the shard.
func (w *watches) wake(tenant string, shard ids.Shard, led bool) {
	w.mu.RLock()
	defer w.mu.RUnlock()
	for _, one := range w.byTenant[tenant] {
		if led || one.anywhere {
			one.wake(shard)
		}
	}
}

// noteCommit is called for each row that a shard commits under this node's lead. It does not block.
func (l *Log) noteCommit(shard ids.Shard, tenant string, bytes int) {
	l.commits.note(tenant, shard)
	l.watches.wake(tenant, shard, true)
	step := l.headroom()
	if written := l.shards[shard].written.Add(int64(bytes)); written/step != (written-int64(bytes))/step {
		l.runner.Wake(shard)
	}
}

// ForgetTenant drops what this node remembers of a removed tenant.
func (l *Log) ForgetTenant(tenant string) { l.commits.forget(tenant) }
