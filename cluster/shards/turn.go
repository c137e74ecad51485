package shards

import (
	"cmp"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/codec/ids"
)

type basicStatus = raft.BasicStatus

// turn takes what has come and does all that follows from it. open: there will be another turn.
func (e *Engine) turn(ticks int) (open bool, err error) {
	t := e.inbox.take()
	e.intake = t.intake
	for i := range t.messages {
		if err := e.step(&t.messages[i]); err != nil {
			return false, err
		}
		t.messages[i] = received{}
	}
	for i := range t.calls {
		t.calls[i].run()
		t.calls[i] = call{}
	}
	for i := range t.proposals {
		p := t.proposals[i]
		t.proposals[i] = proposal{}
		if g := e.groups[p.shard]; g != nil {
			g.offer(p)
		} else {
			e.answer([]proposal{p}, ErrNotLeader)
		}
	}
	if ticks > 0 {
		e.fetches.expire(e.ticks.Add(int64(ticks)))
		e.replay.expire(e.ticks.Load())
		e.limitRetainedLogs()
		e.awaitHungWrites()
		e.followDisk()
	}
	if t.closed {
		e.writes.inPlace = true
		for _, w := range e.writes.started {
			e.await(w)
		}
	}
	for range ticks {
		for _, g := range e.list {
			g.tick()
			if err := e.idle(g); err != nil {
				return false, err
			}
		}
	}
	if err := e.advance(); err != nil {
		return false, err
	}
	if t.closed {
		e.closeGroups()
		e.startStores()
		return false, e.firstFailure()
	}
	if err := e.startResyncs(); err != nil {
		return false, err
	}
	if err := e.acceptOffers(); err != nil {
		return false, err
	}
	return true, e.advance() // those two may have written
}

// closeGroups answers all that is left.
func (e *Engine) closeGroups() {
	t := e.inbox.take() // came before the close, behind this turn's take
	for _, c := range t.calls {
		c.run()
	}
	for _, p := range t.proposals {
		e.answer([]proposal{p}, ErrClosed)
	}
	for _, g := range e.list {
		for _, list := range [][]flight{g.flights, g.sent} {
			for i := range list {
				e.answer(list[i].proposals, ErrClosed)
			}
		}
		e.answer(g.queue, ErrClosed)
		g.failReads(ErrClosed)
	}
}

// step gives a message to its group.
func (e *Engine) step(r *received) error {
	g := e.groups[r.shard]
	if g != nil && (g.away || g.isFrozen()) {
		return nil
	}
	if g != nil && r.lineage != nil && r.lineage.conflictsWith(g.log.history, g.log.applied) {
		return e.rejectConflict(g, r)
	}
	if r.gone != (mark{}) {
		return e.dismissed(g, r)
	}
	if r.lost != (mark{}) {
		return e.forgotten(g, r)
	}
	if g == nil {
		if !makesReplica(&r.msg) || !e.o.Shards.Has(r.shard) {
			return nil
		}
		if err := e.addReplica(r.shard); err != nil {
			return err
		}
		g = e.groups[r.shard]
	}
	if g.blank() && (r.msg.Type == pb.MsgPreVote || r.msg.Type == pb.MsgVote) {
		// The node may have been a voter before it dropped its replica. A candidate that has missed that
		// would count the vote, although it lacks entries that this node had acknowledged.
		return nil
	}
	err := e.learnMembership(g, r)
	if err != nil {
		return err
	}
	if !g.blank() && !g.isMember(r.from) && asks(&r.msg) {
		g.sendLineage(r.from)
		e.frames[r.from] = appendGone(e.frames[r.from], g.shard, g.log.applied)
		if !g.mayKnowBetter(&r.msg) {
			return nil
		}
	}
	if r.msg.Type == pb.MsgSnap {
		e.takeState(g, r)
		return nil
	}
	g.silent = 0
	g.touch()
	g.learnNeeded(&r.msg)
	e.replay.acknowledge(g.shard, &r.msg)
	if g.isTakenForAnother(&r.msg) {
		e.frames[r.from] = appendLost(e.frames[r.from], g.shard, mark{g.log.last() + 1, r.msg.Term})
		r.msg.Commit = 0
	}
	g.resumeForMembership(r.msg.Entries)
	if g.appliesUpTo != 0 {
		r.msg.Commit = min(r.msg.Commit, g.appliesUpTo)
	}
	if r.msg.Type == pb.MsgAppResp && !r.msg.Reject {
		g.followedIn[r.from] = r.msg.Term
	}
	if r.msg.Type == pb.MsgTimeoutNow {
		g.handedTerm = r.msg.Term + 1
	}
	// What raft refuses is from a member that was, or to one that is not yet.
	_ = g.node.Step(r.msg)
	return nil
}

// makesReplica tells the messages by which a leader speaks to a member that has
// nothing yet.
func makesReplica(m *pb.Message) bool {
	return m.Type == pb.MsgApp || m.Type == pb.MsgHeartbeat || m.Type == pb.MsgSnap
}

// addReplica makes one that knows nothing: its leader will tell it all.
func (e *Engine) addReplica(shard ids.Shard) error {
	l, found, err := readLog(e.o.Storage, shard, e.o.LogBytes)
	if err != nil {
		return err
	}
	if !found {
		l = &entryLog{storage: e.o.Storage, shard: shard}
	}
	return e.addGroup(shard, l)
}

// advance makes passes until all groups are waiting for a message, a tick or a write.
func (e *Engine) advance() error {
	if _, err := e.finishWrites(); err != nil {
		return err
	}
	for {
		if err := e.resign(); err != nil {
			return err
		}
		if err := e.pass(); err != nil {
			return err
		}
		e.flushFrames() // Raft, section 10.2.1: the leader may write while others do
		e.startStores()
		e.startDueAppend()
		found, err := e.finishWrites()
		if err != nil {
			return err
		}
		if !found && len(e.dirty) == 0 {
			e.tellAll()
			return nil
		}
	}
}

// pass asks the groups that were touched, in the order of their numbers: a
// turn is the same however its map is walked.
func (e *Engine) pass() error {
	e.dirty, e.passing = e.passing[:0], e.dirty
	slices.SortFunc(e.passing, func(a, b *group) int { return cmp.Compare(a.shard, b.shard) })
	for _, g := range e.passing {
		g.listed = false
		if g.away {
			continue
		}
		g.observe()
		g.proposeEpoch()
		g.leaveJoint()
		g.feed()
		g.bequeath()
		g.askReads()
		if g.node.HasReady() {
			if err := e.handleReady(g); err != nil {
				return err
			}
		}
		g.finishReads()
	}
	return nil
}

// handleReady queues what raft wants stored, and passes on its messages.
func (e *Engine) handleReady(g *group) error {
	rd := g.node.Ready()
	if !raft.IsEmptySnap(rd.Snapshot) {
		e.install(g, rd)
		return nil
	}
	committed := g.log.hard.Commit
	e.queueAppend(g, &rd)
	g.placed(rd.Entries, g.log.hard.Term)
	if g.leads {
		g.updateNeeded()
	}
	if err := g.apply(rd.CommittedEntries); err != nil {
		return err
	}
	if g.state.sync { // a removed member may leave once it hears of the commit, so its leader must not forget that in a crash
		if err := e.catchUp(g); err != nil {
			return err
		}
	}
	if err := e.route(g, rd.Messages, g.mayHideCommit(committed)); err != nil {
		return err
	}
	g.confirmReads(rd.ReadStates)
	g.settle()
	e.trimLog(g)
	return nil
}
