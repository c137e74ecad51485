package shards

import (
	"cmp"
	"time"
)

// Replicating a Raft entry costs the same number of network frames and disk syncs regardless of its size. A busy node
// therefore delays proposals, to combine them into fewer and larger entries. It follows three rules.
//
// First, after a pass of the engine has created entries, all proposals wait for a short time (Options.Linger).
//
// Second, while several routine proposals are outstanding at once, new ones wait until the wall clock reaches the next
// multiple of Options.Period. A single client has only one proposal at a time, so it never incurs this wait.
//
// Third, a node in that state also delays each log sync by an eighth of the period. If the nodes' clocks agree, all
// leaders propose at the same moment, and their entries share one sync on each node. Clock skew only causes more syncs.

// intake counts the proposals for one pass of the engine, and their total size. Routine proposals, which may be delayed
// longer to form larger batches, are counted separately from the others.
type intake struct {
	routine, others int
	bytes           int
}

func (in *intake) add(p *proposal) {
	in.bytes += p.size
	if p.isRoutine {
		in.routine++
	} else {
		in.others++
	}
}

// admission is the batching policy that currently applies to waiting proposals: all of them may be passed to Raft, only
// urgent ones, or none. As soon as one proposal is admitted, all other waiting proposals are taken along.
type admission byte

const (
	admitAll admission = iota
	admitUrgent
	admitNone
)

// enoughBytes is the total size at which waiting routine proposals stop waiting for the end of Options.Period, because
// an even larger batch would save little.
const enoughBytes = 48 << 10

// takes reports whether the policy a allows the waiting proposals, summarized by in, to be passed to Raft now.
func (a admission) takes(in intake) bool {
	return a == admitAll || a == admitUrgent && (in.others > 0 || in.bytes >= enoughBytes)
}

// graceLingers limits how much longer new proposals wait while earlier entries are still being replicated, as a
// multiple of the normal batching delay (Options.Linger). Slow replication usually means that the nodes are busy, so
// starting more rounds would only add to their load.
const graceLingers = 2

// batcher decides how long proposals and log syncs are delayed, so that a busy node writes fewer and larger Raft
// entries. It never reads the clock; callers pass in the current time.
type batcher struct {
	o *Options

	lingerEnd time.Time // all proposals wait until then
	graceEnd  time.Time // or until then, while entries are in flight
	periodEnd time.Time // routine proposals wait until then
	busyEnd   time.Time // syncs are delayed until then
	syncAt    time.Time // when the delayed sync is due; zero if none is waiting
}

// admission returns which waiting proposals may be passed to Raft at the time now, and when that restriction ends. The
// time is zero if there is no restriction. inFlight says whether earlier entries are still being replicated.
func (b *batcher) admission(now time.Time, inFlight bool) (admission, time.Time) {
	switch {
	case now.Before(b.lingerEnd):
		return admitNone, b.lingerEnd
	case now.Before(b.graceEnd) && inFlight:
		return admitNone, b.graceEnd
	case now.Before(b.periodEnd):
		return admitUrgent, b.periodEnd
	}
	return admitAll, time.Time{}
}

// noteEntries updates the batching deadlines after a pass of the engine has turned the proposals summarized by in into
// the given number of Raft entries. wasInFlight says whether earlier entries were still being replicated.
func (b *batcher) noteEntries(now time.Time, entries int, in intake, wasInFlight bool) {
	linger := min(b.o.Linger, time.Duration(entries)*cmp.Or(b.o.LingerPerEntry, b.o.Linger))
	b.lingerEnd = now.Add(linger)
	b.graceEnd = b.lingerEnd.Add(graceLingers * linger)
	overlaps := in.routine > 1 || in.routine == 1 && wasInFlight
	if overlaps && b.o.Period > 0 {
		b.periodEnd = now.Add(untilMultiple(now, b.o.Period))
		b.busyEnd = b.periodEnd.Add(b.o.Period)
	}
}

// holdsSync reports whether the next sync of the Raft logs should be delayed, so that more entries can share it. Syncs
// are delayed only while the node is busy, and for at most an eighth of Options.Period.
func (b *batcher) holdsSync(now time.Time) bool {
	return now.Before(b.busyEnd) && (b.syncAt.IsZero() || now.Before(b.syncAt))
}

// noteUnsynced maintains the deadline for a delayed log sync after each pass of the engine. It sets the deadline when
// entries begin to wait for a sync, and clears it when none are waiting.
func (b *batcher) noteUnsynced(now time.Time, areWaiting bool) {
	if !areWaiting {
		b.syncAt = time.Time{}
	} else if b.syncAt.IsZero() {
		b.syncAt = now.Add(b.o.Period / 8)
	}
}

// untilMultiple returns the time until the wall clock shows the next multiple of d.
func untilMultiple(now time.Time, d time.Duration) time.Duration { return d - now.Sub(now.Truncate(d)) }

// IntakeDelay returns how long the caller may buffer incoming requests so that their writes still make it into the
// engine's next batch of Raft entries. It returns 0 unless the engine is busy enough to batch proposals by
// Options.Period. The result is at most half a period, because some of the requests may be urgent.
func (e *Engine) IntakeDelay(now time.Time) time.Duration {
	if !e.isBatching.Load() {
		return 0
	}
	handling := e.o.Period / 8 // for forwarding the requests, and for turning them into proposals
	return untilMultiple(now.Add(handling), e.o.Period/2)
}
