package feed

import (
	"context"
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/timing"
	"dormouse/node/owner"
)

// While anybody watches, a node has one waiting call at each other leader, for all its tenants:
// a node serves only so many calls at a time. The leader counts its commits. The call names the
// count that it knows, and is answered with the logs that had a commit since.
const (
	maxWait      = 5 * time.Second        // after it a call is answered without news
	callPause    = 5 * time.Millisecond   // between two calls, so that a busy leader's commits share one
	leadersEvery = 250 * time.Millisecond // how often a watching node looks at who leads, and retries a call
)

// count says how far a node's commits are known. life tells the runs of the node's process apart.
type count struct{ life, commits uint64 }

func (c count) append(dst []byte) []byte {
	return binary.AppendUvarint(binary.BigEndian.AppendUint64(dst, c.life), c.commits)
}

func readCount(f *wire.Fields) count { return count{f.Uint64(), f.Uvarint()} }

// commits remembers the last commit to each log under this node's lead.
type commits struct {
	shards ids.Shards

	mu   sync.Mutex // guards what follows
	now  count
	last map[string][]uint64 // by tenant and shard: the count of commits then
	next chan struct{}       // is closed by the next commit; nil if no call waits
}

func (c *commits) init(shards ids.Shards) {
	c.shards, c.now.life, c.last = shards, rand.Uint64()|1, map[string][]uint64{}
}

func (c *commits) note(tenant string, shard ids.Shard) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last[tenant] == nil {
		c.last[tenant] = make([]uint64, c.shards)
	}
	c.now.commits++
	c.last[tenant][shard] = c.now.commits
	if c.next != nil {
		close(c.next)
		c.next = nil
	}
}

func (c *commits) forget(tenant string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.last, tenant)
}

// appendSince appends the present count, and each log of the tenants that had a commit after known.
// If there is none, it also returns a channel that the next commit closes.
func (c *commits) appendSince(dst []byte, known count, tenants []string) ([]byte, <-chan struct{}) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if known.life != c.now.life {
		known.commits = 0
	}
	dst = c.now.append(dst)
	head := len(dst)
	for i, tenant := range tenants {
		for shard, last := range c.last[tenant] {
			if last > known.commits {
				dst = binary.AppendUvarint(binary.AppendUvarint(dst, uint64(i)), uint64(shard))
			}
		}
	}
	if len(dst) > head {
		return dst, nil
	}
	if c.next == nil {
		c.next = make(chan struct{})
	}
	return dst, c.next
}

// serveWatch answers a request of owner.KindWatch.
func (l *Log) serveWatch(ctx context.Context, request, dst []byte) (ids.Shard, []byte, error) {
	f := wire.NewFields(request)
	known := readCount(&f)
	var tenants []string
	for f.Len() > 0 {
		tenants = append(tenants, f.Text())
	}
	if f.Err() != nil {
		return 0, nil, owner.RequestError("a malformed watch")
	}
	ctx, cancel := context.WithTimeout(ctx, maxWait)
	defer cancel()
	for {
		answer, next := l.commits.appendSince(dst, known, tenants)
		if next == nil {
			return 0, answer, nil
		}
		select {
		case <-next:
		case <-ctx.Done():
			return 0, answer, nil
		}
	}
}

// watchNodes keeps a call waiting at each other leader while anybody watches, until ctx is done.
// It also wakes the watchers of a shard whose leader has changed, as they may have read at the old one.
func (l *Log) watchNodes(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	calls := map[ids.Node]context.CancelFunc{}
	leaders := make([]ids.Node, l.env.Shards) // 0 for this node, or for none
	for ctx.Err() == nil {
		tenants, changed := l.watches.remoteTenants()
		l.updateLeaders(leaders, tenants)
		for node, cancel := range calls {
			if len(tenants) == 0 || !slices.Contains(leaders, node) {
				cancel()
				delete(calls, node)
			}
		}
		var tick <-chan time.Time
		if len(tenants) > 0 {
			tick = time.After(leadersEvery)
			for _, node := range leaders {
				if node != 0 && calls[node] == nil {
					callCtx, cancel := context.WithCancel(ctx)
					calls[node] = cancel
					running.Go(func() { l.watchNode(callCtx, node) })
				}
			}
		}
		select {
		case <-ctx.Done():
		case <-changed:
		case <-tick:
		}
	}
}

func (l *Log) updateLeaders(leaders []ids.Node, tenants []string) {
	for shard := range ids.Shard(l.env.Shards) {
		node, self, known := l.Options.Door.Cluster.Owner(shard)
		if self || !known {
			node = 0
		}
		if node != leaders[shard] && known {
			for _, tenant := range tenants {
				l.watches.wake(tenant, shard, false)
			}
		}
		leaders[shard] = node
	}
}

// watchNode calls one node again and again, until ctx is done.
func (l *Log) watchNode(ctx context.Context, node ids.Node) {
	var known count
	var asked <-chan struct{} // stands for the tenants of the last call
	for ctx.Err() == nil {
		tenants, changed := l.watches.remoteTenants()
		if changed != asked { // the count says nothing of a new tenant
			known, asked = count{}, changed
		}
		pause := callPause
		if now, err := l.callWatch(ctx, node, known, tenants, changed); err == nil {
			known = now
		} else {
			pause = leadersEvery
		}
		timing.SleepOrWake(ctx, pause, changed)
	}
}

// callWatch makes one waiting call, and wakes the watchers that its answer concerns. It gives up
// when changed is closed.
func (l *Log) callWatch(ctx context.Context, node ids.Node, known count, tenants []string, changed <-chan struct{}) (count, error) {
	ctx, cancel := context.WithTimeout(ctx, maxWait+owner.Patience)
	defer cancel()
	go func() {
		select {
		case <-changed:
			cancel()
		case <-ctx.Done():
		}
	}()
	request := known.append([]byte{owner.Version})
	for _, tenant := range tenants {
		request = wire.AppendText(request, tenant)
	}
	answer, err := l.Options.Door.Ask(ctx, node, owner.KindWatch, request)
	if err != nil {
		return known, err
	}
	f := wire.NewFields(answer)
	now := readCount(&f)
	for f.Len() > 0 {
		i, shard := f.Uvarint(), f.Uvarint()
		if f.CutOff() || i >= uint64(len(tenants)) || shard >= uint64(l.env.Shards) {
			return known, owner.ErrAnswer
		}
		l.watches.wake(tenants[i], ids.Shard(shard), false)
	}
	return now, f.Err()
}
