package placement

import (
	"context"
	"encoding/binary"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/cryptotest"
	"time"

	"dormouse/cluster/ring"
	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/disk"
)

const (
	tick        = 100 * time.Millisecond
	gossipDelay = time.Second // until the other nodes notice a failure
	settleDelay = 8 * time.Second
	shardBytes  = 100 // the size that every replica is taken to have
)

var (
	topologyKey, outagesKey = []byte("topology"), []byte("outages")

	changes = map[ring.MoveKind]shards.Change{
		ring.AddLearner: shards.AddLearner, ring.Promote: shards.Promote, ring.Transfer: shards.Transfer, ring.Demote: shards.Demote, ring.Remove: shards.Remove,
		ring.Replace: shards.Replace,
	}
)

// world simulates a cluster on one goroutine, with a virtual clock. The planner, the Raft groups and the copying of
// shards are real, and each node reads the plan from its own replica of the system group. Disks, the network, gossip
// and the list of members are simulated.
type world struct {
	*testing.T
	rand        *rand.Rand
	now         time.Duration
	shards      ids.Shards
	repairAfter time.Duration
	machines    []*machine // the ID of each is its index plus 1

	acknowledged map[ids.Shard][][]byte // the keys of the writes that were committed
	copies       int                    // the replicas that were added to shards of devices
	changedAt    time.Duration          // when a plan or a move was last committed
	// checksSteps makes the test fail as soon as a group has fewer than three voters or, with three zones, a
	// majority in one zone.
	checksSteps bool
	// afterTurn is called whenever a node has made a turn, if it is not nil.
	afterTurn func()
}

type machine struct {
	Member
	*process  // nil while the node is down
	disk      *disk.Disk
	capacity  int64
	isRemoved bool
	isCutOff  bool          // it reaches only the other nodes that are cut off
	isPaused  bool          // it does nothing, and its frames wait
	since     time.Duration // when it last started, failed or changed sides
}

// process is what a node loses in a crash.
type process struct {
	engine    *shards.Engine
	planner   Planner
	survey    *Survey
	pending   map[ids.Shard]ring.MoveKind
	isWriting bool
	hasFrames bool
	jobs      []func() // copies and installations that have not run yet
}

// newWorld returns a settled cluster with one node for each letter, which names the node's zone.
func newWorld(t *testing.T, seed uint64, zones string, count ids.Shards) *world {
	cryptotest.SetGlobalRandom(t, seed) // Raft draws its timeouts from crypto/rand
	w := &world{T: t, rand: rand.New(rand.NewPCG(seed, 0)), shards: count, repairAfter: 10 * time.Second, acknowledged: map[ids.Shard][][]byte{}}
	for _, zone := range zones {
		w.join(string(zone))
	}
	w.settle()
	w.checksSteps, w.copies = true, 0
	return w
}

func (w *world) must(err error) {
	if err != nil {
		w.Helper()
		w.Fatalf("at %v: %v", w.now, err)
	}
}

func (w *world) node(id ids.Node) *machine { return w.machines[id-1] }
func (m *machine) isRunning() bool         { return m.process != nil }
func (m *machine) isConnected() bool       { return m.isAwake() && !m.isCutOff }
func (m *machine) isAwake() bool           { return m.isRunning() && !m.isPaused }
func (m *machine) isMember() bool          { return !m.isRemoved }
func (m *machine) reaches(o *machine) bool { return o.isAwake() && o.isCutOff == m.isCutOff }

func (w *world) join(zone string) *machine {
	m := &machine{Member: Member{ID: ids.Node(len(w.machines) + 1), Zone: zone}, disk: disk.New(), capacity: 1 << 40}
	w.machines = append(w.machines, m)
	w.start(m)
	return m
}

func (w *world) start(m *machine) {
	p := &process{pending: map[ids.Shard]ring.MoveKind{}}
	var err error
	p.engine, err = shards.Open(shards.Options{
		Self: m.ID, Run: w.rand.Uint64() | 1, Shards: w.shards, Found: len(w.machines) == 1, Storage: m.disk, FetchBytes: -1, Linger: -1,
		Events: shards.Events{Fatal: w.must, Led: func(shard ids.Shard, _ uint64) { w.checkData(m, shard) }},
		Go:     func(job func()) { p.jobs = append(p.jobs, job) },
		Others: func() []ids.Node { return idsOf(w.membersSeenBy(m)) },
		Fetch: func(_ context.Context, from ids.Node, request []byte) ([]byte, error) {
			return m.fetch(w.node(from), request)
		},
		Send: func(to ids.Node, frame []byte) {
			if peer := w.node(to); m.reaches(peer) || peer.isPaused {
				w.must(peer.engine.Receive(m.ID, frame))
				peer.hasFrames = true
			}
		},
	})
	w.must(err)
	m.process, m.since = p, w.now
	p.engine.Begin()
}

func (m *machine) fetch(from *machine, request []byte) ([]byte, error) {
	var read func() ([]byte, error)
	err := errors.New("the node does not respond")
	if m.reaches(from) {
		from.engine.ServeLater(m.ID, request, func(r func() ([]byte, error), e error) { read, err = r, e })
		from.engine.Turn(0)
	}
	if err != nil {
		return nil, err
	}
	return read()
}

// kill cuts the power of nodes, which lose some of the writes that they have not synced.
func (w *world) kill(machines ...*machine) {
	for _, m := range machines {
		m.process, m.since, m.disk = nil, w.now, m.disk.Crash(w.rand.IntN(m.disk.Unsynced()+1))
	}
}

func (w *world) cutOff(m *machine) { m.isCutOff, m.since = true, w.now }

func (w *world) pause(m *machine) {
	m.isPaused = true
	m.since = w.now
}

// revive resumes and reconnects a node, and starts it if it is down.
func (w *world) revive(m *machine) {
	m.isCutOff = false
	m.isPaused = false
	m.since = w.now
	if !m.isRunning() {
		w.start(m)
	}
}

// run lets time pass, while a client writes to random shards.
func (w *world) run(d time.Duration) {
	for end := w.now + d; w.now < end; w.now += tick {
		if w.rand.IntN(3) == 0 {
			w.write(w.shards.All()[w.rand.IntN(int(w.shards)+1)])
		}
		for _, m := range w.machines {
			if !m.isAwake() {
				continue
			}
			if (w.now/tick+time.Duration(m.ID))%2 == 0 {
				w.place(m)
			}
			if len(m.jobs) > 0 && w.rand.IntN(3) == 0 {
				job := m.jobs[0]
				m.jobs = m.jobs[1:]
				job()
			}
			w.turn(m, 1)
		}
		for _, m := range w.machines {
			if m.isAwake() && m.hasFrames {
				m.hasFrames = false
				w.turn(m, 0)
			}
		}
	}
}

func (w *world) turn(m *machine, ticks int) {
	m.engine.Turn(ticks)
	if w.afterTurn != nil {
		w.afterTurn()
	}
}

// settle runs until nothing has changed for longer than any timeout.
func (w *world) settle() {
	w.Helper()
	began := w.now
	for w.changedAt = w.now; w.now-w.changedAt < 15*time.Second; w.run(time.Second) {
		if w.now-began > 10*time.Minute {
			w.Fatalf("the cluster does not come to rest\n%s", w.describe())
		}
	}
}

func (w *world) write(shard ids.Shard) {
	if m, _ := w.leader(shard); m != nil {
		b, key := new(wire.Batch), binary.BigEndian.AppendUint64(nil, w.rand.Uint64())
		b.Put(wire.ClassValue, key, nil)
		m.engine.Propose(shard, b, func(err error) {
			if err == nil {
				w.acknowledged[shard] = append(w.acknowledged[shard], key)
			}
		})
	}
}

// leader returns the node that leads a shard in the highest term, or nil.
func (w *world) leader(shard ids.Shard) (leader *machine, status shards.Status) {
	for _, m := range filter(w.machines, (*machine).isAwake) {
		if s, _ := m.engine.Status(shard); s.Leads && s.Term > status.Term {
			leader, status = m, s
		}
	}
	return leader, status
}

func (w *world) replicas(m *machine) (list []shards.Status) {
	for _, shard := range w.shards.All() {
		if s, isHere := m.engine.Status(shard); isHere {
			list = append(list, s)
		}
	}
	return list
}

func (w *world) room(m *machine) int64 { return m.capacity - shardBytes*int64(len(w.replicas(m))) }

func (w *world) membersSeenBy(viewer *machine) (members []Member) {
	for _, m := range filter(w.machines, (*machine).isMember) {
		member := m.Member
		member.Up = viewer.reaches(m) || w.now-m.since < gossipDelay
		member.Settled = m == viewer || viewer.reaches(m) && w.now-max(m.since, viewer.since) >= settleDelay
		members = append(members, member)
	}
	return members
}

// stored returns the plan in a node's replica of the system group.
func (w *world) stored(m *machine) (t ring.Topology, o Outages) {
	b, found, err := m.disk.Get(ids.System, wire.ClassMeta, topologyKey, nil)
	w.must(err)
	if !found {
		return ring.Topology{Replicas: 3, Shards: make([]ring.Holders, w.shards)}, nil
	}
	t, err = ring.ParseTopology(b)
	w.must(err)
	b, _, err = m.disk.Get(ids.System, wire.ClassMeta, outagesKey, nil)
	w.must(err)
	o, err = ParseOutages(b)
	w.must(err)
	return t, o
}

// place is one round of a node's placement loop.
func (w *world) place(m *machine) {
	led := filter(w.replicas(m), func(s shards.Status) bool { return s.Leads })
	if len(led) == 0 {
		m.survey = nil
		return
	}
	t, outages := w.stored(m)
	c := Cluster{Members: w.membersSeenBy(m), Outages: outages}
	if system, _ := m.engine.Status(ids.System); !system.Leads {
		m.survey = nil
	} else if !m.isWriting {
		w.plan(m, Facts{Cluster: c, System: system, Topology: t, Survey: m.survey, Elapsed: 2 * tick, RepairAfter: w.repairAfter})
	}
	for _, s := range led {
		w.checkStep(s)
	}
	for _, move := range c.Moves(t, Leader{Groups: led, Pending: m.pending}) {
		m.pending[move.Shard] = move.Kind
		m.engine.ChangePair(move.Shard, changes[move.Kind], move.Node, move.Other, func(err error) {
			delete(m.pending, move.Shard)
			if err != nil {
				return
			}
			if w.changedAt = w.now; move.Kind == ring.AddLearner && move.Shard != ids.System {
				w.copies++
			}
		})
	}
}

func (w *world) plan(m *machine, f Facts) {
	if !f.Outages.HasLost() {
		m.survey = nil
	} else if w.rand.IntN(5) == 0 {
		m.survey = NewSurvey()
		for _, peer := range filter(w.machines, m.reaches) {
			report := Report{Room: w.room(peer)}
			for _, s := range w.replicas(peer) {
				report.Replicas = append(report.Replicas, Replica{Group: s, Bytes: shardBytes})
			}
			m.survey.Add(peer.ID, report)
		}
	}
	t, outages, err := m.planner.Plan(f)
	w.must(err)
	if t.Version == f.Topology.Version && maps.Equal(outages, f.Outages) {
		return
	}
	b := new(wire.Batch)
	b.Put(wire.ClassMeta, topologyKey, t.Append(nil))
	b.Put(wire.ClassMeta, outagesKey, outages.Append(nil))
	m.isWriting = true
	m.engine.Propose(ids.System, b, func(error) { m.isWriting, w.changedAt = false, w.now })
}

// outage returns what the leader of the system group has stored about a node.
func (w *world) outage(m *machine) Outage {
	leader, _ := w.leader(ids.System)
	if leader == nil {
		return Outage{}
	}
	_, outages := w.stored(leader)
	return outages[m.ID]
}

// load returns the number of shards of devices in which a node votes, and the number that it leads.
func (w *world) load(m *machine) (votes, leads int) {
	for shard := range ids.Shard(w.shards) {
		leader, s := w.leader(shard)
		if slices.Contains(s.Voters, m.ID) {
			votes++
		}
		if leader == m {
			leads++
		}
	}
	return votes, leads
}
