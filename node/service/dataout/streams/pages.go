package streams

import (
	"context"
	"sync"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/node/service/dataout/feed"
)

const (
	// pageMessages and pageBytes limit the size of a page read from the change log, and therefore the
	// memory that a slow client can occupy.
	pageMessages, pageBytes = 200, 64 << 10
	// maxCachedBytes limits the total size of the log pages in a node's cache.
	maxCachedBytes = 16 << 20
	// overhead is the estimated memory use of a page or a message in addition to its data, in bytes.
	overhead = 320
	// readTimeout is the timeout for reading one page. It limits how long a shard without a leader can
	// delay the other shards.
	readTimeout = 2 * time.Second
)

// pageKey identifies a page of a tenant's change log in the cache. Followers that have caught up with
// the log request the same keys, and so share pages.
type pageKey struct {
	tenant *tenantLog
	shard  ids.Shard
	after  changelog.Cursor
	kinds  changelog.Kinds
	since  uint64
}

// page is the cached result of one read from the change log. It must not be modified after done is
// closed.
type page struct {
	feed.Page
	key     pageKey
	version uint64 // the shard's version in tenantLog.versions before the read
	began   time.Time
	done    chan struct{}
	err     error
	bytes   int
}

// pageCache caches recent pages of the change logs, so that followers share the work of reading and
// rendering them.
type pageCache struct {
	mu    sync.Mutex // guards the following fields; not held during a read
	pages map[pageKey]*page
	order []*page // the pages that have been read, oldest first
	bytes int
}

// get returns a page of the change log, and reads it only if it is neither cached nor already being read. If
// the shard has logged new changes since the page was cached, the page is still reused, provided that it
// advances the caller's position. A page that does not is read again. So is a page from before the time started, at
// which the caller began to follow the log, because the new changes may be an erasure.
func (c *pageCache) get(ctx context.Context, h *Hub, key pageKey, started time.Time) (*page, error) {
	version := key.tenant.versions[key.shard].Load()
	c.mu.Lock()
	p := c.pages[key]
	if p == nil || p.bytes > 0 && p.version != version && (p.Next == key.after || p.began.Before(started)) {
		if c.pages == nil {
			c.pages = map[pageKey]*page{}
		}
		p = &page{key: key, version: version, began: time.Now(), done: make(chan struct{})}
		c.pages[key] = p
		h.working.Go(func() { c.read(h.running, h.o.Log, p) }) // not under ctx, because other followers may be waiting for the page
	}
	c.mu.Unlock()
	select {
	case <-p.done:
		return p, p.err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// read fills p from the change log and closes p.done. It evicts the oldest pages if the cache exceeds
// maxCachedBytes, and does not cache a failed read.
func (c *pageCache) read(ctx context.Context, log *feed.Log, p *page) {
	defer close(p.done)
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	got, err := log.Read(ctx, p.key.tenant.stored, p.key.shard, p.key.after, p.key.kinds, feed.Limits{Messages: pageMessages, Bytes: pageBytes, Since: p.key.since})
	c.mu.Lock()
	defer c.mu.Unlock()
	p.Page = got
	p.err = err
	if err != nil {
		delete(c.pages, p.key)
		return
	}
	p.bytes = overhead
	for i := range p.Messages {
		p.bytes += overhead + len(p.Messages[i].Data) + 8*len(p.Messages[i].Parents)
		for _, data := range p.Messages[i].Earlier {
			p.bytes += len(data)
		}
	}
	c.order = append(c.order, p)
	c.bytes += p.bytes
	for c.bytes > maxCachedBytes {
		c.dropFirstLocked()
	}
}

// dropOld evicts the cached pages that are older than upkeepInterval, because live followers have moved
// past them by then.
func (c *pageCache) dropOld() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for len(c.order) > 0 && time.Since(c.order[0].began) >= upkeepInterval {
		c.dropFirstLocked()
	}
}

func (c *pageCache) dropFirstLocked() {
	p := c.order[0]
	c.order[0] = nil
	c.order = c.order[1:]
	c.bytes -= p.bytes
	if c.pages[p.key] == p {
		delete(c.pages, p.key)
	}
}
