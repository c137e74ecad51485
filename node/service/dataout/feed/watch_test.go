package feed

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
	"dormouse/node/core/nodetest"
	"dormouse/node/core/owner"
)

// testCluster is nodes that share one store. One of them leads all shards.
type testCluster struct {
	store   storetest.Store
	leader  atomic.Uint64
	nodes   sync.Map     // of *member by ids.Node
	waiting atomic.Int32 // calls of owner.KindWatch
}

// memberCluster is the owner.Cluster of a member.
type memberCluster struct{ *member }

// member is a node of a testCluster.
type member struct {
	*logNode
	cluster *testCluster
	id      ids.Node
	life    context.Context
	kill    context.CancelFunc
}

func (c *testCluster) start(t *testing.T, id ids.Node) *member {
	m := &member{logNode: &logNode{t: t, ctx: t.Context(), store: &c.store}, cluster: c, id: id}
	m.life, m.kill = context.WithCancel(t.Context())
	m.node = nodetest.New(&c.store, func(shard ids.Shard, b *wire.Batch) error { c.store.Apply(shard, b); return nil })
	door := owner.NewDoor(owner.Options{Cluster: memberCluster{m}, Env: m.node.Env, Logger: slog.New(slog.DiscardHandler)})
	m.Log = New(Options{Door: door})
	door.Open(m.node, m.Log)
	c.nodes.Store(id, m)
	go m.Run(m.life)
	return m
}

func (m *member) lead() {
	m.cluster.leader.Store(uint64(m.id))
	m.Options.Door.LeadGained(0)
}

func (m memberCluster) Owner(ids.Shard) (ids.Node, bool, bool) {
	leader := ids.Node(m.cluster.leader.Load())
	return leader, leader == m.id, true
}

func (m memberCluster) Read(shard ids.Shard, done func(error)) { done(m.Options.Door.Leads(shard)) }

func (m memberCluster) Call(ctx context.Context, to ids.Node, kind byte, request []byte) ([]byte, error) {
	found, _ := m.cluster.nodes.Load(to)
	other := found.(*member)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(other.life, cancel)()
	if kind == owner.KindWatch {
		m.cluster.waiting.Add(1)
		defer m.cluster.waiting.Add(-1)
	}
	answer, err := other.Options.Door.Serve(ctx, m.id, kind, request)
	if err = errors.Join(err, ctx.Err(), other.life.Err()); err != nil {
		return nil, err
	}
	return answer, nil
}

// wakes collects the shards for which a watcher was woken.
type wakes struct {
	mu     sync.Mutex
	shards []ids.Shard
}

func (w *wakes) wake(shard ids.Shard) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.shards = append(w.shards, shard)
}

// within lets time pass, and reports whether shard 0 was woken since the last call.
func (w *wakes) within(d time.Duration) bool {
	<-time.After(d) // of the synctest bubble
	synctest.Wait()
	w.mu.Lock()
	defer w.mu.Unlock()
	woken := slices.Contains(w.shards, 0)
	w.shards = nil
	return woken
}

func TestWatchAtAnotherNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		expect := func(ok bool, fault string) {
			t.Helper()
			if !ok {
				t.Error(fault)
			}
		}
		var c testCluster
		c.leader.Store(1)
		one, two, three := c.start(t, 1), c.start(t, 2), c.start(t, 3)
		at := three.addReader(acme, alarms, 0)[0]
		three.addReader(Reader{Tenant: "other", ID: 1}, alarms, 0)
		var first, second, other, led wakes
		defer three.WatchLed("acme", led.wake)()
		expect(!led.within(time.Second) && c.waiting.Load() == 0, "WatchLed calls another node")

		stops := []func(){three.Watch("acme", first.wake), three.Watch("acme", second.wake)}
		one.logDeletions("acme", alarms, "a") // before any call waits
		expect(first.within(20*time.Millisecond), "a row is missed before the first call")
		stops = append(stops, three.Watch("other", other.wake))
		one.logDeletions("other", alarms, "x") // while a call without that tenant waits
		expect(other.within(20*time.Millisecond), "a row of a new tenant is missed")
		first.within(0)
		expect(!first.within(time.Minute+time.Second) && c.waiting.Load() == 1, "idle watchers do not share one call, or are woken")
		second.within(0)
		one.logDeletions("acme", alarms, "b")
		expect(first.within(0) && second.within(0) && !other.within(0), "a row does not wake just its tenant's watchers at once")
		at = three.want("acme", at, alarms, Limits{Messages: 1}, "a b")

		one.kill()
		one.logDeletions("acme", alarms, "c") // it tells nobody any more
		two.lead()
		expect(first.within(time.Second), "the last row of a dead leader is missed")
		at = three.want("acme", at, alarms, Limits{}, "c")

		two.kill()
		two = c.start(t, 2) // it counts its commits from the beginning
		first.within(time.Second)
		two.logDeletions("acme", alarms, "d")
		expect(first.within(0), "a row of a restarted leader is missed")

		three.lead()
		expect(led.within(time.Second) && c.waiting.Load() == 0, "a new leader does not wake its watchers, or calls on")
		three.want("acme", at, alarms, Limits{}, "d")
		two.lead()
		for _, stop := range stops {
			first.within(time.Second)
			stop()
		}
		two.logDeletions("acme", alarms, "e")
		expect(!first.within(time.Second) && c.waiting.Load() == 0, "watchers that have stopped are still served")
	})
}
