package shards_test

import (
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/disk"
	"dormouse/internal/testkit/seedtest"
	"dormouse/internal/testkit/suite"
)

const period = 40 * time.Millisecond

// likeACluster has the batching of a real cluster, and delays the frames of each node by a random time up to skew.
func likeACluster(r *rand.Rand, skew time.Duration) func(*shards.Options) {
	return func(o *shards.Options) {
		o.Linger, o.LingerPerEntry, o.Period = 16*time.Millisecond, 1500*time.Microsecond, period
		send := o.Send
		delay := time.Duration(r.Int64N(int64(skew)))
		var last time.Time
		o.Send = func(to ids.Node, frame []byte) {
			wait := max(delay, time.Until(last)+1) // in order
			last = time.Now().Add(wait)
			time.AfterFunc(wait, func() { send(to, frame) })
		}
	}
}

// scatter starts nodes that lead the shards in turn. Each shard has two random followers.
func (w *net) scatter(r *rand.Rand, nodes int, options func(*shards.Options)) (leaders []*member) {
	disks := make([]*disk.Disk, nodes)
	for i := range disks {
		disks[i] = disk.New()
	}
	var holders [][3]ids.Node
	for _, s := range all(w.n) {
		others := r.Perm(nodes - 1)
		node := func(offset int) ids.Node { return ids.Node((int(s)+offset)%nodes + 1) }
		h := [3]ids.Node{node(0), node(1 + others[0]), node(1 + others[1])}
		holders = append(holders, h)
		b := new(wire.Batch)
		shards.PutGroup(b, h[0], h[1:]...)
		for _, n := range h {
			_ = disks[n-1].Commit([]wire.ShardBatch{{Shard: s, Batch: b}}, true) // the batch is well-formed
		}
	}
	for i, d := range disks {
		w.start(ids.Node(i+1), d, false, options)
	}
	<-time.After(time.Second)
	var promotions sync.WaitGroup
	for s, h := range holders {
		leader := w.nodes[h[0]]
		leaders = append(leaders, leader)
		promotions.Go(func() {
			for _, n := range h[1:] {
				for leader.change(ids.Shard(s), shards.Promote, n) != nil {
					<-time.After(100 * time.Millisecond)
				}
			}
		})
	}
	promotions.Wait()
	return leaders
}

func TestSyncsDoNotGrowWithTheCluster(t *testing.T) {
	suite.Integration(t)
	const perNode = 1100
	r := rand.New(rand.NewPCG(seedtest.Next(t), 0))
	for nodes, count := range map[int]ids.Shards{3: 32, 9: 64, 30: 128} {
		if testing.Short() && nodes > 3 {
			continue
		}
		// Frames that are a period apart have the same effect as clocks that disagree.
		for skew, limit := range map[time.Duration]int64{time.Millisecond: 60, period: 210} {
			in(t, count, func(w *net) {
				leaders := w.scatter(r, nodes, likeACluster(r, skew))
				var answers sync.WaitGroup
				load := func(sends int) {
					for range sends {
						s := r.IntN(len(leaders))
						answers.Add(1)
						leaders[s].engine.ProposeRoutine(ids.Shard(s), 0, put("k", strings.Repeat("v", 400)), func(err error) {
							if err != nil {
								w.t.Error(err)
							}
							answers.Done()
						})
						<-time.After(time.Second / time.Duration(nodes*perNode))
					}
				}
				load(nodes * perNode / 10)
				before := map[ids.Node]int64{}
				for id, m := range w.nodes {
					before[id] = m.engine.Stats().Rounds
				}
				load(nodes * perNode)
				var most int64
				for id, m := range w.nodes {
					most = max(most, m.engine.Stats().Rounds-before[id])
				}
				answers.Wait()
				w.t.Logf("%d nodes that are up to %v apart make at most %d syncs a second", nodes, skew, most)
				if most > limit {
					w.t.Errorf("want at most %d", limit)
				}
			})
		}
	}
}

func TestOnlyOverlappingRoutineProposalsWaitForThePeriod(t *testing.T) {
	in(t, 1, func(w *net) {
		r := rand.New(rand.NewPCG(1, 0))
		e := w.scatter(r, 3, likeACluster(r, 100*time.Microsecond))[0].engine
		slowest := func(propose func(ids.Shard, *wire.Batch, func(error))) (longest time.Duration) {
			for range 100 {
				took, err := answered(w.t, func(done func(error)) { propose(0, put("k", "v"), done) })
				if err != nil {
					w.t.Error(err)
				}
				longest = max(longest, took)
			}
			return longest
		}
		routine := func(shard ids.Shard, b *wire.Batch, done func(error)) { e.ProposeRoutine(shard, 0, b, done) }
		if took := slowest(routine); took > 2*time.Millisecond {
			w.t.Errorf("a lone client waited for %v", took)
		}
		var others sync.WaitGroup
		for range 2 {
			others.Go(func() {
				for range 3 {
					slowest(routine)
				}
			})
		}
		if took := slowest(routine); took < period || took > period*5/4 {
			w.t.Errorf("one of three clients waited for up to %v", took)
		}
		if took := slowest(e.Propose); took > period/3 {
			w.t.Errorf("an urgent proposal waited for %v", took)
		}
		others.Wait()
	})
}
