package shards

import (
	"cmp"
	"time"
)

// An entry costs the same frames and syncs however little it holds, so a busy node makes fewer and larger ones:
//
//   - After a turn that made entries, all proposals wait for a short time (Options.Linger).
//   - While routine proposals overlap, they wait for the next multiple of Options.Period on the wall clock. A single
//     client never overlaps with itself, and therefore never waits for that.
//   - Such a node also delays each sync by an eighth of the period. If the clocks agree, all leaders propose at the same
//     moment, and their entries share one sync on each node. Clocks that differ only cause more syncs.

// intake summarizes the proposals that one turn takes.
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

// admission says which proposals need not wait. If one of them is taken, all others go with it.
type admission byte

const (
	admitAll admission = iota
	admitUrgent
	admitNone
)

// enoughBytes of routine proposals gain little from a longer wait.
const enoughBytes = 48 << 10

func (a admission) takes(in intake) bool {
	return a == admitAll || a == admitUrgent && (in.others > 0 || in.bytes >= enoughBytes)
}

// graceLingers bounds the wait for entries in flight, in lingers. Where a round takes longer than
// the linger, the nodes are busy as a rule, and more rounds would only add to their work.
const graceLingers = 2

// batcher applies the rules above. It has no clock of its own.
type batcher struct {
	o *Options

	lingerEnd time.Time // all proposals wait until then
	graceEnd  time.Time // or until then, while entries are in flight
	periodEnd time.Time // routine proposals wait until then
	busyEnd   time.Time // syncs are delayed until then
	syncAt    time.Time // when the delayed sync is due; zero if none is waiting
}

// admission returns which proposals may go now, and when that changes. The time is zero if all may go.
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

// noteEntries records that a turn has made entries. wasInFlight says whether earlier entries were still unanswered.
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

// holdsSync reports whether entries for the log should wait for more.
func (b *batcher) holdsSync(now time.Time) bool {
	return now.Before(b.busyEnd) && (b.syncAt.IsZero() || now.Before(b.syncAt))
}

// noteUnsynced records whether entries are waiting for the next sync after a turn.
func (b *batcher) noteUnsynced(now time.Time, areWaiting bool) {
	if !areWaiting {
		b.syncAt = time.Time{}
	} else if b.syncAt.IsZero() {
		b.syncAt = now.Add(b.o.Period / 8)
	}
}

// untilMultiple returns the time until the wall clock shows the next multiple of d.
func untilMultiple(now time.Time, d time.Duration) time.Duration { return d - now.Sub(now.Truncate(d)) }

// IntakeDelay returns how long new requests may accumulate without missing the next entries, which is 0 unless routine
// proposals are waiting for Options.Period. It is at most half a period, because some requests will be urgent.
func (e *Engine) IntakeDelay(now time.Time) time.Duration {
	if !e.isBatching.Load() {
		return 0
	}
	handling := e.o.Period / 8 // for forwarding the requests, and for turning them into proposals
	return untilMultiple(now.Add(handling), e.o.Period/2)
}
