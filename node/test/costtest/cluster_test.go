//go:build !race

package costtest

import (
	"bytes"
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/bootstrap"
	"dormouse/actors/client"
	"dormouse/actors/endpoint"
	"dormouse/actors/intake"
	"dormouse/actors/shell"
	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/codec/model"
	"dormouse/codec/wire"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/transport/route"
	"dormouse/persistence/seal"
	"dormouse/persistence/store"
)

const shardCount = 4

// cluster is one or more nodes in a synctest bubble. The first node leads all shards and receives all datagrams.
type cluster struct {
	t       *testing.T
	engines []*shards.Engine // by node ID, minus one
	env     *endpoint.Env
	shell   *shell.Shell
	guard   route.Guard

	reads, keys, written, betweenNodes atomic.Int64

	mu     sync.Mutex
	frames []frame
	sent   []byte // the payloads of the datagrams in outbox
	outbox []shell.Out
}

// frame holds Raft messages on their way between two nodes.
type frame struct {
	from, to ids.Node
	bytes    []byte
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newCluster(t *testing.T, nodes int, deviceTypes *devicetype.Set) *cluster {
	c := &cluster{t: t, engines: make([]*shards.Engine, nodes)}
	leader := c.openNode(1)
	for id := ids.Node(2); id <= ids.Node(nodes); id++ {
		c.openNode(id)
	}
	for _, e := range c.engines {
		e.Start()
	}
	c.settle()
	for id := ids.Node(2); id <= ids.Node(nodes); id++ {
		for shard := range ids.Shard(shardCount) {
			for _, change := range []shards.Change{shards.AddLearner, shards.Promote} {
				done := make(chan error, 1)
				c.engines[0].Change(shard, change, id, func(err error) { done <- err })
				c.pass(time.Second)
				check(t, <-done)
			}
		}
	}
	c.openShell(leader, deviceTypes)
	return c
}

func (c *cluster) openNode(id ids.Node) countingStore {
	s, err := store.Open(store.Options{
		Dir: c.t.TempDir(), LowSpace: -1, FullSpace: -1, BallastBytes: -1,
		MemTableBytes: 64 << 20, // large enough for the whole test, because a flush would allocate at an unknown moment
		Create:        func() (ids.Shards, ids.Key, error) { return shardCount, ids.Key{1}, nil },
	})
	check(c.t, err)
	counting := countingStore{s, c}
	engine, err := shards.Open(shards.Options{
		Self: id, Shards: shardCount, Found: id == 1, Storage: counting, Linger: -1,
		Send: func(to ids.Node, bytes []byte) {
			c.betweenNodes.Add(int64(len(bytes)))
			c.mu.Lock()
			defer c.mu.Unlock()
			c.frames = append(c.frames, frame{id, to, bytes})
		},
		Fetch: func(ctx context.Context, from ids.Node, request []byte) ([]byte, error) {
			return c.engines[from-1].Serve(ctx, id, request)
		},
	})
	check(c.t, err)
	c.engines[id-1] = engine
	c.t.Cleanup(func() {
		engine.Close()
		check(c.t, s.Close())
	})
	return counting
}

func (c *cluster) openShell(s countingStore, deviceTypes *devicetype.Set) {
	ring, err := seal.New(bytes.Repeat([]byte{7}, seal.KeySize))
	check(c.t, err)
	c.env = &endpoint.Env{
		Config: endpoint.Config{AwakeTime: 5 * time.Second, RequestTimeout: time.Minute, MaxRequestTimeout: time.Minute, MaxPending: 10, MaxQueued: 10},
		State:  s, Key: s.Key(), Shards: shardCount, Model: model.Core(), Seal: ring,
		Random: rand.New(rand.NewPCG(1, 1)).Uint32, Full: func() bool { return false },
		Protocols: func(string) *devicetype.Set { return deviceTypes },
	}
	bootstraps := &bootstrap.Env{Configs: &client.Configs{Env: c.env}, Random: c.env.Random}
	c.shell, err = shell.New(shell.Options{
		Env: c.env, Loops: 1, ContactBytes: 16 << 20, Propose: c.engines[0].Propose, Send: c.collect,
		Load:   func(s *endpoint.Shard, id ids.Endpoint) (shell.Cell, error) { return client.Load(s, id, bootstraps) },
		Events: shell.Events{Panicked: func(p shell.Panic) { c.t.Errorf("%s\n%s", p.Reason, p.Stack) }},
	})
	check(c.t, err)
	c.shell.Start()
	c.t.Cleanup(func() { c.shell.Stop() })
	for shard := range ids.Shard(shardCount) {
		c.shell.Lead(shard, c.succeeds)
	}
	c.guard = route.Guard{
		Shell: c.shell, Front: noHandshakes{}, Key: c.env.Key, Shards: shardCount,
		Count: func(fault intake.Fault) { c.t.Errorf("a datagram was dropped: %v", fault) },
	}
	c.settle()
}

// succeeds is a callback that fails the test if it is called with an error.
func (c *cluster) succeeds(err error) {
	if err != nil {
		c.t.Error(err)
	}
}

// collect keeps the datagrams that the shell sends. Once its buffers have grown, it does not allocate.
func (c *cluster) collect(datagrams []shell.Out) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, d := range datagrams {
		c.sent = append(c.sent, d.Payload...)
		c.outbox = append(c.outbox, shell.Out{Path: d.Path, Payload: c.sent[len(c.sent)-len(d.Payload):]})
	}
}

// settle returns when no node has anything left to do at the current time. It delivers frames one at a time,
// so that the nodes take the same steps in every run.
func (c *cluster) settle() {
	for next := 0; ; next++ {
		synctest.Wait()
		c.mu.Lock()
		if next == len(c.frames) {
			c.frames = c.frames[:0]
			c.mu.Unlock()
			return
		}
		f := c.frames[next]
		c.mu.Unlock()
		check(c.t, c.engines[f.to-1].Receive(f.from, f.bytes))
	}
}

// pass lets simulated time pass, in steps that are short enough for the heartbeats of Raft.
func (c *cluster) pass(d time.Duration) {
	const step = 250 * time.Millisecond
	for c.settle(); d > 0; d -= step {
		<-time.After(step)
		c.settle()
	}
}

// noHandshakes stands in for the DTLS handshakes, which the test skips.
type noHandshakes struct{}

func (noHandshakes) Handles(wire.ReturnPath, []byte) bool { return false }
func (noHandshakes) Receive(wire.ReturnPath, []byte)      {}

// countingStore adds the reads and writes of a node's store to the counts of the cluster.
type countingStore struct {
	*store.Store
	cluster *cluster
}

func (s countingStore) Get(shard ids.Shard, class wire.Class, key, dst []byte) ([]byte, bool, error) {
	s.cluster.reads.Add(1)
	return s.Store.Get(shard, class, key, dst)
}

func (s countingStore) Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	s.cluster.reads.Add(1)
	return s.Store.Scan(shard, class, from, to, reverse, f)
}

func (s countingStore) Commit(batches []wire.ShardBatch, sync bool) error {
	for _, b := range batches {
		_ = b.Batch.Each(func(w wire.Write) error { // Commit reports a malformed batch
			s.cluster.keys.Add(1)
			s.cluster.written.Add(int64(len(w.Key) + len(w.Value)))
			return nil
		})
	}
	return s.Store.Commit(batches, sync)
}

func (s countingStore) Moment() (shards.Moment, error) { return s.Store.Moment() }
