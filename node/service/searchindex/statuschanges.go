package searchindex

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

const (
	// maxStatusChanges limits the statuses that one query reloads one by one, in all shards together. Each shard has an
	// equal share, but at least minStatusChanges.
	maxStatusChanges, minStatusChanges = 4096, 32
	// missedSpeedup is how many times sooner a table's statuses are scanned if more of them have changed.
	missedSpeedup = 10
	// alarmSourceOffset is the position of the source's ID in the key of an open alarm.
	alarmSourceOffset = 2
)

// statusChanges notes the devices of a shard whose queues or open alarms have changed. Such changes are rare compared
// with contacts, and users look for them at once, so they do not wait for the next scan of the statuses.
type statusChanges struct {
	limit int // of devices

	followed atomic.Bool // no change has been missed since the last scan began
	mu       sync.Mutex  // guards the fields below, and changes of followed
	devices  map[ids.Endpoint]struct{}
	scanning bool
	since    time.Time // when followed was last set
}

// note takes note of a write whose key has a device's ID at the given offset.
func (c *statusChanges) note(w *wire.Write, offset int) {
	if !c.followed.Load() {
		return
	}
	id, isSingle := endpointOfWrite(w, offset)
	c.mu.Lock()
	defer c.mu.Unlock()
	if !isSingle || len(c.devices) >= c.limit {
		c.followed.Store(false)
		c.devices = nil
		return
	}
	if c.devices == nil {
		c.devices = map[ids.Endpoint]struct{}{}
	}
	c.devices[id] = struct{}{}
}

// take returns the sorted devices whose statuses must be reloaded. During a scan they remain noted, because the scan may
// have read them before they changed, and its result will replace the reloaded statuses.
func (c *statusChanges) take() []ids.Endpoint {
	c.mu.Lock()
	defer c.mu.Unlock()
	devices := slices.Sorted(maps.Keys(c.devices))
	if !c.scanning {
		c.devices = nil
	}
	return devices
}

// beginScan must be called before a scan reads any status, and endScan after its result has been installed.
func (c *statusChanges) beginScan() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.followed.Swap(true) {
		c.since = time.Now()
	}
	c.scanning = true
}

// hasFollowedSince reports whether every change after the given time has been noted.
func (c *statusChanges) hasFollowedSince(t time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.followed.Load() && !t.Before(c.since)
}

func (c *statusChanges) endScan() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.scanning = false
}

// drop stops noting changes until the next scan.
func (c *statusChanges) drop() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.followed.Store(false)
	c.devices = nil
}

// withReloadedStatuses returns a copy of the table in which the statuses of the given devices are current.
func (t *Table) withReloadedStatuses(a *statusReader, devices []ids.Endpoint) (*Table, error) {
	next := *t
	next.rows = slices.Clone(t.rows)
	return &next, next.loadStatuses(a, devices)
}
