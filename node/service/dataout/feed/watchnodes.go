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
	"dormouse/internal/util/timing"
	"dormouse/node/core/owner"
)

// A node watches the logs on other nodes by long polling. While it has watchers, it keeps one call
// pending at each other leader. That call covers all watched tenants, because a node serves only a
// limited number of concurrent calls. The leader counts its commits. The call carries the last count
// that the caller knows, and the response lists the logs that have had a commit since then.
const (
	maxWait      = 5 * time.Second        // a call returns after this time even if nothing was committed
	callPause    = 5 * time.Millisecond   // pause between calls, so that one call covers many commits of a busy leader
	leadersEvery = 250 * time.Millisecond // interval for checking the shards' leaders and retrying a failed call
)

// count is a value of a node's counter of change log commits. The counter restarts with the node's process,
// so the field life holds a random number that identifies the process run.
type count struct{ life, commits uint64 }

func (c count) append(dst []byte) []byte {
	return binary.AppendUvarint(binary.BigEndian.AppendUint64(dst, c.life), c.commits)
}

func readCount(f *wire.Fields) count { return count{f.Uint64(), f.Uvarint()} }

// commits records the latest commit to each change log in the shards that this node leads, so that the
// node can respond to watch calls from other nodes.
type commits struct {
	shards ids.Shards

	mu   sync.Mutex // guards the following fields
	now  count
	last map[string][]uint64 // by tenant and shard, the counter's value at the log's latest commit
	next chan struct{}       // closed by the next commit; nil if no call is waiting
}

func (c *commits) init(shards ids.Shards) {
	c.shards, c.now.life, c.last = shards, rand.Uint64()|1, map[string][]uint64{}
}

// note records a commit to a tenant's log in a shard, and wakes the pending watch calls.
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

// appendSince builds the response to another node's long poll for change log commits, and appends it to dst.
// The response holds this node's current commit counter, followed by the logs that have changed since the
// counter had the value known. Each log is identified by an index into tenants and a shard. If none of these
// tenants' logs has changed, appendSince also returns a channel that the next commit closes.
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

// serveWatch handles another node's watch call (owner.KindWatch). It responds as soon as one of the
// requested tenants' logs has a new commit, or after maxWait.
func (l *Log) serveWatch(ctx context.Context, request, dst []byte) (ids.Shard, []byte, error) {
	f := wire.NewFields(request)
	known := readCount(&f)
	var tenants []string
	for f.Len() > 0 {
		tenants = append(tenants, f.Text())
	}
	if f.Err() != nil {
		return 0, nil, owner.RequestError("malformed request to watch the change log")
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

// watchNodes keeps one watch call pending at every other node that leads a shard, for as long as this
// node has watchers. It runs until ctx is done. It also wakes the watchers of a shard whose leader has
// changed, because their last read may have gone to the previous leader.
func (l *Log) watchNodes(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	calls := map[ids.Node]context.CancelFunc{}
	leaders := make([]ids.Node, l.env.Shards) // by shard; 0 if this node is the leader or the leader is unknown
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

// updateLeaders refreshes leaders with the current leader of each shard, and wakes the given tenants'
// watchers for each shard whose leader has changed.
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

// watchNode repeatedly makes watch calls to one other node, to learn of its change log commits, until
// ctx is done.
func (l *Log) watchNode(ctx context.Context, node ids.Node) {
	var known count
	var asked <-chan struct{} // identifies the set of tenants in the last call
	for ctx.Err() == nil {
		tenants, changed := l.watches.remoteTenants()
		if changed != asked { // the known count does not apply to a newly added tenant
			known = count{}
			asked = changed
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

// callWatch makes one long-polling call that asks another node for new commits to the tenants' change logs.
// It wakes the local watchers of the logs that have changed, and returns that node's current commit counter.
// Closing the channel changed cancels the call.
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
		i := f.Uvarint()
		shard := f.Uvarint()
		if f.CutOff() || i >= uint64(len(tenants)) || shard >= uint64(l.env.Shards) {
			return known, owner.ErrAnswer
		}
		l.watches.wake(tenants[i], ids.Shard(shard), false)
	}
	return now, f.Err()
}
