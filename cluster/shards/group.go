package shards

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/codec/ids"
	"dormouse/internal/util/journal"
)

// group is this node's replica of a shard's group. The engine's goroutine alone
// touches it, but for what fetches read.
type group struct {
	engine *Engine
	shard  ids.Shard
	node   *raft.RawNode
	log    *entryLog
	kept   uint64 // applied index that is stored

	journal *journal.Recorder // for the present state

	state      stateQueue
	lastAppend *write // the last write to its log, until that is finished

	leads   bool   // raft says so
	term    uint64 // in which it does
	serving bool   // and the state has all of the terms before: Led was told
	noop    mark   // the first entry of the last term in which that entry was seen
	leader  ids.Node
	told    published

	queue   []proposal // wait to become an entry
	sent    []flight   // given to raft, index not known yet
	flights []flight   // in the log, not committed
	wanted  []read     // wait for the next ReadIndex
	reads   []readRound
	readID  uint64

	epochTerm    uint64              // the last term in which this node has proposed its epoch (history.go)
	repeatsEpoch bool                // a member copies the state, and lacks the history
	followedIn   map[ids.Node]uint64 // the last term in which each member has accepted entries from this node
	appliesUpTo  uint64              // during a Resync, the last entry that may be applied; otherwise 0

	ledTerm      uint64 // the last term whose leader this replica has known (slowdisk.go)
	skippedTicks int    // of the engine, since the last tick of Raft

	handedTerm uint64 // the last term for which a leader asked this node to take over

	heir      ids.Node // leadership goes to it as soon as nothing is on its way; 0: nobody
	heirTicks int      // since that is so

	behind        []ids.Node              // see Status.Behind
	stalled       []ids.Node              // see Status.Stalled
	standstills   map[ids.Node]standstill // of the members that are behind
	silentMembers map[uint64]int          // ticks for which each has not answered this leader

	asked    map[ids.Node]int // who was sent a snapshot, and the ticks since it was heard of
	holds    map[ids.Node]hold
	needed   uint64 // some member needs the entries after this one (hold.go)
	silent   int    // ticks since a message came
	fetching bool   // a state is on its way here
	partial  bool   // and has only what differs from the one here
	away     bool   // a state is being installed: raft must wait
	listed   bool   // in engine.dirty
	resigns  bool   // stood down, and raft is to know it (stuck.go)
}

// flight is what one entry carries.
type flight struct {
	index, term uint64
	proposals   []proposal
	conf        bool // a change of the group
	isCommitted bool
}

func newGroup(e *Engine, shard ids.Shard, l *entryLog) (*group, error) {
	recorder, err := journal.NewRecorder(e.o.Storage, shard)
	if err != nil {
		return nil, wrapShard(shard, err)
	}
	g := &group{engine: e, shard: shard, log: l, journal: recorder, asked: map[ids.Node]int{}, holds: map[ids.Node]hold{}}
	g.followedIn = map[ids.Node]uint64{}
	g.resetState()
	return g, g.open()
}

// open makes the raft node anew from the log.
func (g *group) open() (err error) {
	g.log.hard.Commit = max(g.log.hard.Commit, g.log.applied.index)
	g.ledTerm = g.log.hard.Term
	g.node, err = raft.NewRawNode(&raft.Config{
		ID: uint64(g.engine.o.Self), ElectionTick: electionTicks, HeartbeatTick: heartbeatTicks,
		Storage: windowedLog{g.log, g.engine}, Applied: g.log.applied.index,
		MaxSizePerMsg: 512 << 10, MaxCommittedSizePerReady: 8 << 20, MaxInflightMsgs: 128, MaxInflightBytes: 8 << 20,
		CheckQuorum: true, PreVote: true, DisableProposalForwarding: true, StepDownOnRemoval: true, AsyncStorageWrites: true,
		Logger: raftLogger{g.engine.o.Log, g.shard},
	})
	if err != nil {
		return fmt.Errorf("cannot open shard %d: %w", g.shard, err)
	}
	return nil
}

// alone says that this node is the only voter: what it has appended is committed.
func (g *group) alone() bool {
	return len(g.log.conf.Voters) == 1 && g.log.conf.Voters[0] == uint64(g.engine.o.Self) && !g.isJoint()
}

// single says that there is nobody else, learners neither.
func (g *group) single() bool { return g.alone() && len(g.log.conf.Learners) == 0 }

func (g *group) isMember(n ids.Node) bool {
	c := &g.log.conf
	return slices.Contains(c.Voters, uint64(n)) || slices.Contains(c.Learners, uint64(n)) || slices.Contains(c.LearnersNext, uint64(n))
}

// touch lets the turn look at the group.
func (g *group) touch() {
	if !g.listed {
		g.listed = true
		g.engine.dirty = append(g.engine.dirty, g)
	}
}

// offer takes a proposal.
func (g *group) offer(p proposal) {
	if p.err == nil && p.size > 0 {
		if err := g.engine.o.Storage.Refuses(g.shard, p.batch); err != nil {
			g.engine.forget(&p)
			p.err = err
		}
	}
	g.queue = append(g.queue, p)
	g.touch()
}

// feed makes entries of what waits. While leadership moves to another node it
// waits on: either that succeeds, or it is given up.
func (g *group) feed() {
	if len(g.queue) == 0 || g.away {
		return
	}
	status := g.node.BasicStatus()
	if status.RaftState != raft.StateLeader {
		g.lose()
		return
	}
	if g.heir != 0 || status.LeadTransferee != raft.None {
		return
	}
	for i := range g.queue {
		if p := &g.queue[i]; p.err == nil && p.term != 0 && p.term != status.Term {
			g.engine.forget(p)
			p.err = ErrNotLeader
		}
	}
	for len(g.queue) > 0 {
		n, size := 0, 0
		for n < len(g.queue) && (n == 0 || size+g.queue[n].size <= g.engine.o.EntryBytes) {
			size += g.queue[n].size
			n++
		}
		if !g.send(g.queue[:n], size) {
			return
		}
		g.queue = g.queue[n:]
	}
	g.queue = nil
}

// The first byte of an entry's data is its kind.
const (
	entryBatch   = 1 // writes
	entryEpoch   = 2 // see history.go
	entryCompare = 3 // likewise; see comparison.go
)

// bequeath begins the transfer of the leadership when all that was proposed is
// committed: so nobody is left not knowing, and what waits is known not to be done
// when another node leads.
func (g *group) bequeath() {
	if g.heir == 0 || len(g.sent)+len(g.flights) > 0 || g.away {
		return
	}
	if s := g.node.BasicStatus(); s.RaftState == raft.StateLeader && s.LeadTransferee == raft.None {
		g.node.TransferLeader(uint64(g.heir))
	}
}

// send gives raft one entry. What has nothing to write goes with what is before
// it. false: raft takes nothing now.
func (g *group) send(list []proposal, size int) bool {
	if size == 0 {
		last := g.lastFlight()
		if last == nil {
			g.engine.answer(list, nil)
			return true
		}
		last.proposals = append(last.proposals, list...)
		return true
	}
	data := append(make([]byte, 0, size+1), entryBatch)
	for i := range list {
		if p := &list[i]; p.err == nil && p.size > 0 {
			data = append(data, p.batch.Bytes()...)
		}
	}
	if g.node.Propose(data) != nil {
		return false
	}
	g.engine.entries++
	g.engine.proposedEntries.Add(1)
	g.sent = append(g.sent, flight{proposals: append([]proposal(nil), list...)})
	return true
}

func (g *group) lastFlight() *flight {
	if n := len(g.sent); n > 0 {
		return &g.sent[n-1]
	}
	if n := len(g.flights); n > 0 {
		return &g.flights[n-1]
	}
	return nil
}

// placed finds out the indices of what was sent: entries that are new in the log
// of a leader are its own, in the order in which it sent them. The first of a
// term is raft's, and so is one that stands for a change that raft refused.
func (g *group) placed(entries []pb.Entry, term uint64) {
	for i := range entries {
		e := &entries[i]
		if e.Term != term {
			continue
		}
		empty := e.Type == pb.EntryNormal && len(e.Data) == 0
		if empty && g.noop.term != term {
			g.noop = mark{e.Index, term}
			continue
		}
		if len(g.sent) == 0 {
			continue
		}
		f := g.sent[0]
		g.sent = g.sent[1:]
		if empty {
			g.engine.answer(f.proposals, ErrMove)
			continue
		}
		f.index, f.term = e.Index, e.Term
		g.flights = append(g.flights, f)
	}
}

// lose answers all that waits here: the node does not lead.
func (g *group) lose() {
	for _, list := range [][]flight{g.flights, g.sent} {
		for i := range list {
			g.engine.answer(list[i].proposals, ErrLeadershipLost)
		}
	}
	g.flights, g.sent = nil, nil
	queue := g.queue
	g.queue, g.heir = nil, 0
	g.engine.answer(queue, ErrNotLeader)
	g.failReads(ErrLeadershipLost)
}

// blank says that the replica knows nothing, neither who is in the group.
func (g *group) blank() bool { return len(g.log.conf.Voters) == 0 }

// tick passes time.
func (g *group) tick() {
	if g.away || g.isFrozen() {
		return
	}
	if g.isDiverged() {
		g.abdicate()
	}
	g.silent++
	if !g.single() || !g.leads { // one that is left by its leader must become it
		g.tickRaft()
	}
	g.updateBehind()
	g.reads = slices.DeleteFunc(g.reads, func(r readRound) bool { return g.late(&r) })
	for i := range g.reads {
		g.reads[i].ticks++
	}
	if g.heir != 0 {
		if g.heirTicks++; g.heirTicks > electionTicks*g.slowdown() {
			g.heir = 0 // what waits goes on here
			g.touch()
		}
	}
	for to, ticks := range g.asked {
		if ticks++; ticks < fetchTicks {
			g.asked[to] = ticks
			continue
		}
		delete(g.asked, to)
		g.node.ReportSnapshot(uint64(to), raft.SnapshotFailure)
		g.touch()
	}
}

// yield tells that this node does not serve the shard any more, if it did.
func (g *group) yield() {
	if !g.serving {
		return
	}
	g.serving = false
	g.engine.tell(func(ev *Events) {
		if ev.Yielded != nil {
			ev.Yielded(g.shard)
		}
	})
}

// observe tells what changed of who leads.
func (g *group) observe() {
	s := g.node.BasicStatus()
	leads := s.RaftState == raft.StateLeader
	if g.leads && (!leads || s.Term != g.term) {
		g.leads = false
		g.yield()
		g.lose()
	}
	if leads && !g.leads {
		if s.Term == g.handedTerm {
			g.engine.handovers.Add(1)
		} else if !g.alone() {
			g.engine.elections.Add(1)
		}
		g.leads, g.term = true, s.Term
		clear(g.asked)
		g.holdForAll()
	}
	if g.leads && !g.serving && !g.resigns && !g.isDiverged() && g.state.stored.term == g.term {
		g.serving = true
		g.engine.tell(func(ev *Events) {
			if ev.Led != nil {
				ev.Led(g.shard, g.term)
			}
		})
	}
	g.leader = ids.Node(s.Lead)
	if g.leader != 0 {
		g.ledTerm = s.Term
	}
	g.engine.publish(g, s)
}
