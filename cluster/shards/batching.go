package shards

import (
	"cmp"
	"time"
)

// Replicating a Raft entry costs the same number of network frames and disk syncs regardless of its size. A busy node
// therefore delays proposals, to combine them into fewer and larger entries. It follows three rules.
//
// First, after a pass of the engine has created entries, all proposals wait for a short time (Options.Linger).
// On a single node, only routine proposals do (Options.OnlyRoutineLingers).
//
// Second, while several routine proposals are outstanding at once, new ones wait until the wall clock reaches the next
// multiple of Options.Period. A single client has only one proposal at a time, so it never incurs this wait.
//
// Third, a node in that state also delays each log sync by an eighth of the period. If the nodes' clocks agree, all
// leaders propose at the same moment, and their entries share one sync on each node. Clock skew only causes more syncs.

// intake counts the proposals that are waiting to be passed to Raft, and their total size. It counts low-priority
// (routine) proposals separately, because they may be delayed longer to form larger batches.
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

// admission says which waiting proposals may start a new batch of Raft entries: any, only urgent ones, or none. Once a
// batch starts, it includes all waiting proposals.
type admission byte

const (
	admitAll admission = iota
	admitUrgent
	admitNone
)

// enoughBytes is the total size at which low-priority proposals are passed to Raft without waiting for the end of the
// batching period. A larger batch would save little.
const enoughBytes = 48 << 10

// takes reports whether this batching policy allows the waiting proposals to be passed to Raft now.
func (a admission) takes(in intake) bool {
	return a == admitAll || a == admitUrgent && (in.others > 0 || in.bytes >= enoughBytes)
}

// graceLingers limits the extra delay of new proposals while earlier Raft entries are still being replicated. It is a
// multiple of the normal batching delay. The extra delay avoids adding load to nodes that are already slow.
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

// admission returns which proposals may currently be passed to Raft, and when that restriction ends. The returned time
// is zero if there is no restriction. The argument inFlight says whether earlier entries are still being replicated.
func (b *batcher) admission(now time.Time, inFlight bool) (admission, time.Time) {
	lingering := admitNone
	if b.o.OnlyRoutineLingers {
		lingering = admitUrgent
	}
	switch {
	case now.Before(b.lingerEnd):
		return lingering, b.lingerEnd
	case now.Before(b.graceEnd) && inFlight:
		return lingering, b.graceEnd
	case now.Before(b.periodEnd):
		return admitUrgent, b.periodEnd
	}
	return admitAll, time.Time{}
}

// noteEntries records that Raft entries have just been created, and sets how long the next proposals must wait to be
// batched. The argument wasInFlight says whether earlier entries were still being replicated.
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

// noteUnsynced updates the deadline for the next fsync of the Raft logs. It sets the deadline when entries begin to
// wait for an fsync, and clears it when none are waiting.
func (b *batcher) noteUnsynced(now time.Time, areWaiting bool) {
	if !areWaiting {
		b.syncAt = time.Time{}
	} else if b.syncAt.IsZero() {
		b.syncAt = now.Add(b.o.Period / 8)
	}
}

// untilMultiple returns the time until the wall clock shows the next multiple of d.
func untilMultiple(now time.Time, d time.Duration) time.Duration { return d - now.Sub(now.Truncate(d)) }

// IntakeDelay returns how long the caller may buffer incoming requests without missing the next batch of Raft entries.
// It returns 0 unless the engine is busy enough to create batches at fixed intervals (Options.Period).
func (e *Engine) IntakeDelay(now time.Time) time.Duration {
	if !e.isBatching.Load() {
		return 0
	}
	handling := e.o.Period / 8 // for forwarding the requests, and for turning them into proposals
	// The delay is at most half a period, because some of the requests may be urgent.
	return untilMultiple(now.Add(handling), e.o.Period/2)
}
