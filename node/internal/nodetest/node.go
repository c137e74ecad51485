// Package nodetest is a node in memory, for the tests of services. It leads all shards, and
// commits each turn before the call returns. It has no timers, and sends no datagrams.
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

// Node is an owner.Gate. It runs one turn at a time.
type Node struct {
	// Env has four shards and format level 3. A test may change it before the first turn.
	Env *endpoint.Env

	commit func(ids.Shard, *wire.Batch) error
	turns  sync.Mutex // held during a turn and its commit, because a shard is for one goroutine
	mu     sync.Mutex // guards shards
	shards map[ids.Shard]*endpoint.Shard
}

// New makes a node that reads state, usually a storetest.Store, and writes with commit.
func New(state endpoint.State, commit func(ids.Shard, *wire.Batch) error) *Node {
	var next atomic.Uint32
	return &Node{commit: commit, shards: map[ids.Shard]*endpoint.Shard{}, Env: &endpoint.Env{
		State: state, Shards: 4, Model: model.Core(), Random: func() uint32 { return next.Add(0x9e3779b9) },
		Full: func() bool { return false }, Level: func() format.Level { return format.Third },
	}}
}

// Leads implements owner.Gate.
func (n *Node) Leads(ids.Shard) bool { return true }

// Post implements owner.Gate. It loads the endpoint for this one event.
func (n *Node) Post(id ids.Endpoint, ev endpoint.Event) error {
	var loadErr error
	err := n.Do(n.Env.Shards.Of(id), func(now time.Time, s *endpoint.Shard, fx *endpoint.Effects) {
		var e *endpoint.Endpoint
		if e, loadErr = endpoint.LoadFrom(s, id); loadErr == nil {
			e.Handle(now, ev, fx)
		}
	}, nil)
	if err != nil {
		return err
	}
	return loadErr
}

// Do implements owner.Gate.
func (n *Node) Do(id ids.Shard, turn func(time.Time, *endpoint.Shard, *endpoint.Effects), _ func(error)) error {
	shard, err := n.loadShard(id)
	if err != nil {
		return err
	}
	var fx endpoint.Effects
	err = n.runTurn(shard, turn, &fx)
	for _, reply := range fx.Replies {
		reply(err)
	}
	return nil
}

func (n *Node) runTurn(s *endpoint.Shard, turn func(time.Time, *endpoint.Shard, *endpoint.Effects), fx *endpoint.Effects) error {
	n.turns.Lock()
	defer n.turns.Unlock()
	now := time.Now()
	turn(now, s, fx)
	s.Log.MakeRows(&fx.Batch, now, n.Env.Full)
	err := n.commit(s.ID, &fx.Batch)
	s.SettleLog(&fx.Batch, err)
	return err
}

// Restart drops what the node has in memory, as a change of the leader does.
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
