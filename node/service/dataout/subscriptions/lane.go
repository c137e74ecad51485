package subscriptions

import (
	"maps"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/node/service/dataout/feed"
)

// lane holds the delivery progress of one subscription in one shard. On each node, a subscription has one
// lane for every shard that the node leads.
type lane struct {
	shard  ids.Shard
	cursor changelog.Cursor // all messages up to here are acknowledged, filtered out or dead letters
	tally  tally

	unread   bool      // the log may have messages after the cursor
	inFlight bool      // a delivery attempt is in progress
	retryAt  time.Time // earliest start of the next attempt

	routed routed // what the shard's router has selected for this lane

	sendingTo changelog.Cursor // end of the batch in flight once it is read; zero if it ends with a gap

	pace        int              // messages from this lane that the target can accept in batchTime
	limit       int              // maximum number of messages in the next batch
	narrowUntil changelog.Cursor // end of a rejected batch; limit does not grow until the cursor reaches it

	failed     bool   // the target failed in the last attempt
	acceptedAt uint64 // value of schedule.accepted at that failure
	stalls     int    // failures of this lane while other shards succeeded, up to maxStrikes
	strikes    int    // how many of these failures were crashes of the target on the next message

	// A rejection is provisional ("in doubt") until the target accepts another message, because the
	// fault may lie with the target rather than the message. Meanwhile, the saved cursor stays before
	// the rejected message, so that any leader can resend it.
	doubtSince  time.Time        // time of the first provisional rejection; zero if there is none
	beforeDoubt changelog.Cursor // the cursor before the first provisional rejection
	goBack      bool             // the target is presumed faulty, so the next attempt starts at beforeDoubt
	lastTry     bool             // the target has since accepted other messages, so a repeated rejection is final

	resendable  map[changelog.Cursor]bool // dead letters that may still be delivered
	edits       []letterEdit              // changes to dead letters that have not been saved yet
	editedBytes int                       // total size of the dead letters in edits
	saved       checkpoint                // the last committed checkpoint, without its edits
}

// letterEdit is a pending write that stores or deletes the dead letter at one position of the change
// log.
type letterEdit struct {
	at     changelog.Cursor
	letter *letter // nil deletes the dead letter
}

// checkpoint is the delivery progress that a subscription saves for one shard in one atomic write: its cursor
// in the change log, its count of delivered messages, and its changes to dead letters.
type checkpoint struct {
	cursor changelog.Cursor
	tally  tally
	edits  []letterEdit
}

// newLane returns the delivery state (lane) of a subscription for one shard, resuming from a saved
// checkpoint. The argument letters lists the log positions of dead letters that lie beyond the checkpoint's
// cursor. Those messages will be sent again.
func newLane(shard ids.Shard, saved checkpoint, letters []changelog.Cursor) *lane {
	l := &lane{shard: shard, cursor: saved.cursor, tally: saved.tally, saved: saved, unread: true, pace: 1, limit: maxBatch, resendable: map[changelog.Cursor]bool{}}
	for _, at := range letters {
		l.resendable[at] = true
	}
	return l
}

// wantsAttempt reports whether the subscription may have messages to send from this shard, and is ready for
// another delivery attempt. It ignores backoff, so the caller must not start the attempt before l.retryAt.
func (l *lane) wantsAttempt() bool { return l.unread && !l.inFlight && l.editedBytes < maxUnsavedBytes }

// acknowledge advances the subscription's cursor in this shard past messages that the target has accepted. If
// any of these messages had been stored as dead letters after an earlier rejection, it schedules those dead
// letters for deletion.
func (l *lane) acknowledge(messages []feed.Message) {
	for i := range messages {
		if at := messages[i].Cursor; l.resendable[at] {
			delete(l.resendable, at)
			l.edits = append(l.edits, letterEdit{at: at})
		}
	}
	l.cursor = messages[len(messages)-1].Cursor
	l.tally.delivered += uint64(len(messages))
	l.failed = false
	l.stalls = 0
	l.goBack = false
}

// makeDeadLetter gives up on m, the next message to deliver from this shard. It turns m into a dead letter and
// advances the subscription's cursor past it.
func (l *lane) makeDeadLetter(now time.Time, m *feed.Message, reason string) {
	dead := newLetter(now, m, reason)
	l.edits = append(l.edits, letterEdit{m.Cursor, dead})
	l.editedBytes += dead.size()
	l.cursor, l.narrowUntil = m.Cursor, m.Cursor
	l.failed = false
	l.stalls = 0
	l.strikes = 0
}

// markRefusalProvisional marks the target's rejection of this shard's next message, at the given log position, as
// provisional. The fault may lie with the target rather than the message, so the message can be resent later.
// markRefusalProvisional must be called before setAside turns the message into a dead letter.
func (l *lane) markRefusalProvisional(now time.Time, at changelog.Cursor) {
	if l.doubtSince.IsZero() {
		l.doubtSince = now
		l.beforeDoubt = l.cursor
	}
	l.resendable[at] = true
}

// confirmRefusals decides that the messages from this shard that the target has rejected remain dead letters.
// Until then, the rejections are provisional, because the target itself might be faulty. confirmRefusals does
// nothing if these messages are about to be resent.
func (l *lane) confirmRefusals() {
	if !l.doubtSince.IsZero() && !l.goBack {
		l.doubtSince = time.Time{}
		maps.DeleteFunc(l.resendable, func(at changelog.Cursor, _ bool) bool { return at.Compare(l.cursor) <= 0 })
	}
}

// takeCheckpoint returns the subscription's delivery progress in this shard for saving, and reports whether
// it differs from the last saved checkpoint.
func (l *lane) takeCheckpoint(now time.Time) (c checkpoint, changed bool) {
	if now.Sub(l.doubtSince) >= maxDoubt {
		l.confirmRefusals()
	}
	c = checkpoint{l.cursor, l.tally, l.edits[:len(l.edits):len(l.edits)]}
	if !l.doubtSince.IsZero() {
		c.cursor = l.beforeDoubt
	}
	return c, c.differsFrom(l.saved)
}

func (c *checkpoint) differsFrom(saved checkpoint) bool {
	return c.cursor != saved.cursor || c.tally != saved.tally || len(c.edits) > 0
}

// markSaved records that c, the latest result of takeCheckpoint, has been committed. It drops the pending
// dead letter writes that c contained.
func (l *lane) markSaved(c checkpoint) {
	for _, e := range c.edits {
		l.editedBytes -= e.letter.size()
	}
	l.edits = append([]letterEdit(nil), l.edits[len(c.edits):]...)
	l.saved = checkpoint{cursor: c.cursor, tally: c.tally}
}
