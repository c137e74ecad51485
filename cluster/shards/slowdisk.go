package shards

import (
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

// An election needs two syncs in a row, that of the candidate and that of a voter, and each may have to wait for others.
// With fixed timeouts, slow disks would therefore never elect a leader. The clock of a replica runs slower instead, by
// a factor that follows its own disk. It also slows down while elections fail, because other disks may be the cause.

const (
	// syncsPerWrite is the number of syncs that one write may have to wait for.
	syncsPerWrite = 4
	// syncsPerElection is the number of syncs that fit into the shortest election timeout.
	syncsPerElection = 5
	// maxBackoff limits the factor by which failed elections slow a replica's clock down.
	maxBackoff = 6
)

// writeAllowance returns how much longer than usual a write may take, because the disk is slow.
func (e *Engine) writeAllowance() time.Duration { return syncsPerWrite * e.o.SyncTime() }

// followDisk updates the factor by which the disk slows the clocks of all replicas down.
func (e *Engine) followDisk() {
	e.slowdown = int(syncsPerElection * e.o.SyncTime() / (electionTicks * e.o.Tick))
}

// slowdown returns the number of the engine's ticks that make one tick of this replica.
func (g *group) slowdown() int {
	backoff := 0
	if g.leader == 0 {
		backoff = int(min(g.log.hard.Term-g.ledTerm, maxBackoff))
	}
	return max(1, g.engine.slowdown, backoff)
}

// tickRaft passes one tick of the engine to Raft.
func (g *group) tickRaft() {
	if g.leader == 0 && g.lastAppend != nil {
		return // nobody can respond to a candidacy or a vote before it is synced
	}
	g.skippedTicks++
	switch {
	case g.skippedTicks >= g.slowdown():
		g.skippedTicks = 0
		g.node.Tick()
	case g.leads && g.skippedTicks%heartbeatTicks == 0: // the followers' clocks may run at the normal speed
		_ = g.node.Step(pb.Message{Type: pb.MsgBeat, From: raft.LocalAppendThread}) // Raft takes a local message from no other sender
	}
	g.touch()
}
