// Package nodetest provides an in-memory node for testing services. The node leads all shards, has no
// timers and sends no datagrams. By default it commits each turn (one unit of work in a shard) before
// the call returns. After Pause it runs turns asynchronously, as a real shard does, so that a test can
// cancel a caller whose change is still queued.
package nodetest

import (
	"sync"
	"sync/atomic"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/model"
	"dormouse/codec/wire"
)

// Node is an in-memory implementation of owner.Gate for tests. It runs one turn (one unit of work in a
// shard) at a time.
type Node struct {
	// Env is the environment of the node's endpoints. It initially has four shards and the newest format level.
	// A test may change it before the node's first use.
	Env *endpoint.Env
	// Now returns the time of a turn. It is initially time.Now. A test may replace it while no turn is running.
	Now func() time.Time

	commit func(ids.Shard, *wire.Batch) error
	turns  sync.Mutex // held during a turn and its commit, because a shard is not safe for concurrent use
	mu     sync.Mutex // guards the fields below
	shards map[ids.Shard]*endpoint.Shard
	// queueEnd is closed when the last queued turn or pause has ended. It is nil while the node is synchronous.
	queueEnd chan struct{}
}

// New returns a test node that reads records from state, usually a storetest.Store, and writes batches
// by calling commit.
func New(state wire.Reader, commit func(ids.Shard, *wire.Batch) error) *Node {
	var next atomic.Uint32
	return &Node{commit: commit, Now: time.Now, shards: map[ids.Shard]*endpoint.Shard{}, Env: &endpoint.Env{
		State: state, Shards: 4, Model: model.Core(), Random: func() uint32 { return next.Add(0x9e3779b9) },
		Full: func() bool { return false }, Level: func() format.Level { return format.Program().Newest },
	}}
}

// Leads implements owner.Gate.
func (n *Node) Leads(ids.Shard) bool { return true }

// Pause permanently switches the node to asynchronous mode, in which Post and Do queue their work and
// return, and another goroutine runs the queued work in order. Work that is queued after Pause does not
// run until resume is called. In a synctest bubble, synctest.Wait returns when the queue is idle.
func (n *Node) Pause() (resume func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.queueEnd == nil {
		n.queueEnd = make(chan struct{})
		close(n.queueEnd)
	}
	resumed := make(chan struct{})
	n.enqueueLocked(func() { <-resumed })
	return sync.OnceFunc(func() { close(resumed) })
}

// enqueueLocked runs f on a new goroutine once all previously queued functions have finished. The
// caller must hold n.mu.
func (n *Node) enqueueLocked(f func()) {
	previous := n.queueEnd
	end := make(chan struct{})
	n.queueEnd = end
	go func() {
		defer close(end)
		<-previous
		f()
	}()
}

// Post implements owner.Gate. It loads the endpoint from the store for each event, and does not cache
// it.
func (n *Node) Post(id ids.Endpoint, ev endpoint.Event) error {
	return n.Do(n.Env.Shards.Of(id), func(now time.Time, s *endpoint.Shard, fx *endpoint.Effects) {
		e, err := endpoint.LoadFrom(s, id)
		if err != nil {
			endpoint.Reject(ev, err)
			return
		}
		e.Handle(now, ev, fx)
	}, nil)
}

// Do implements owner.Gate.
func (n *Node) Do(id ids.Shard, turn func(time.Time, *endpoint.Shard, *endpoint.Effects), _ func(error)) error {
	shard, err := n.loadShard(id)
	if err != nil {
		return err
	}
	run := func() { n.runTurn(shard, turn) }
	n.mu.Lock()
	asynchronous := n.queueEnd != nil
	if asynchronous {
		n.enqueueLocked(run)
	}
	n.mu.Unlock()
	if !asynchronous {
		run()
	}
	return nil
}

// runTurn calls turn, commits the resulting batch and calls the replies, all with exclusive access to the shard.
func (n *Node) runTurn(s *endpoint.Shard, turn func(time.Time, *endpoint.Shard, *endpoint.Effects)) {
	n.turns.Lock()
	defer n.turns.Unlock()
	now := n.Now()
	var fx endpoint.Effects
	turn(now, s, &fx)
	s.FinishBatch(&fx.Batch, now)
	err := n.commit(s.ID, &fx.Batch)
	s.SettleLog(&fx.Batch, err)
	for _, reply := range fx.Replies {
		reply(err)
	}
}

// Restart discards the in-memory state of all shards, which simulates a change of leader.
func (n *Node) Restart() {
	n.mu.Lock()
	defer n.mu.Unlock()
	clear(n.shards)
}

func (n *Node) loadShard(id ids.Shard) (shard *endpoint.Shard, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.shards[id] == nil {
		if shard, err = endpoint.NewShard(n.Env, id); err != nil {
			return nil, err
		}
		n.shards[id] = shard
	}
	return n.shards[id], nil
}
