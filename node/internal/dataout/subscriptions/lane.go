package subscriptions

import (
	"maps"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/changelog"
	"dormouse/node/internal/dataout/feed"
)

// lane is the progress of one subscription in one shard. It is part of a schedule.
type lane struct {
	shard  ids.Shard
	cursor changelog.Cursor // all messages up to it are acknowledged, filtered out or set aside
	tally  tally

	unread   bool      // the log may have messages behind the cursor
	inFlight bool      // an attempt is under way
	retryAt  time.Time // no attempt begins before

	sendingTo changelog.Cursor // the end of the batch in flight, once it is read; zero if it ends with a gap

	pace        int              // messages that the target takes from the lane in batchTime
	limit       int              // messages in the next batch
	narrowUntil changelog.Cursor // the end of a refused batch; the limit does not grow before it

	failed     bool   // the target failed in the last attempt
	acceptedAt uint64 // schedule.accepted at that failure
	stalls     int    // how often the lane has failed while other shards succeeded, up to maxStrikes
	strikes    int    // how often the target has crashed at the next message meanwhile

	// A refusal is in doubt until the target accepts another message, because the target may be at
	// fault. The saved cursor stays before it, so that any leader can go back.
	doubtSince  time.Time        // zero if no refusal is in doubt
	beforeDoubt changelog.Cursor // the cursor before the first of them
	goBack      bool             // the target was at fault: the next attempt begins at beforeDoubt
	lastTry     bool             // the target has accepted others since: what it refuses again is at fault

	resendable  map[changelog.Cursor]bool // dead letters that may still be delivered
	edits       []letterEdit              // not saved yet
	editedBytes int                       // of the letters among them
	saved       checkpoint                // without edits
}

// letterEdit stores or deletes one dead letter.
type letterEdit struct {
	at     changelog.Cursor
	letter *letter // nil deletes it
}

// checkpoint is what a lane saves in one batch.
type checkpoint struct {
	cursor changelog.Cursor
	tally  tally
	edits  []letterEdit
}

// newLane resumes at a saved checkpoint. letters are the dead letters behind its cursor.
func newLane(shard ids.Shard, saved checkpoint, letters []changelog.Cursor) *lane {
	l := &lane{shard: shard, cursor: saved.cursor, tally: saved.tally, saved: saved, unread: true, pace: 1, limit: maxBatch, resendable: map[changelog.Cursor]bool{}}
	for _, at := range letters {
		l.resendable[at] = true
	}
	return l
}

// wantsAttempt reports that the lane has work, which it may begin at retryAt.
func (l *lane) wantsAttempt() bool { return l.unread && !l.inFlight && l.editedBytes < maxUnsavedBytes }

// acknowledge moves the cursor past delivered messages, which are no dead letters any more.
func (l *lane) acknowledge(messages []feed.Message) {
	for i := range messages {
		if at := messages[i].Cursor; l.resendable[at] {
			delete(l.resendable, at)
			l.edits = append(l.edits, letterEdit{at: at})
		}
	}
	l.cursor = messages[len(messages)-1].Cursor
	l.tally.delivered += uint64(len(messages))
	l.failed, l.stalls, l.goBack = false, 0, false
}

// setAside makes a dead letter of the next message.
func (l *lane) setAside(now time.Time, m *feed.Message, reason string) {
	dead := newLetter(now, m, reason)
	l.edits, l.editedBytes = append(l.edits, letterEdit{m.Cursor, dead}), l.editedBytes+dead.size()
	l.cursor, l.narrowUntil = m.Cursor, m.Cursor
	l.failed, l.stalls, l.strikes = false, 0, 0
}

// doubtRefusal notes that the next message is about to be set aside, perhaps wrongly.
func (l *lane) doubtRefusal(now time.Time, at changelog.Cursor) {
	if l.doubtSince.IsZero() {
		l.doubtSince, l.beforeDoubt = now, l.cursor
	}
	l.resendable[at] = true
}

// confirmRefusals ends the doubt, unless the lane is about to go back.
func (l *lane) confirmRefusals() {
	if !l.doubtSince.IsZero() && !l.goBack {
		l.doubtSince = time.Time{}
		maps.DeleteFunc(l.resendable, func(at changelog.Cursor, _ bool) bool { return at.Compare(l.cursor) <= 0 })
	}
}

// takeCheckpoint returns what is to be saved, and false if nothing has changed.
func (l *lane) takeCheckpoint(now time.Time) (c checkpoint, changed bool) {
	if now.Sub(l.doubtSince) >= maxDoubt {
		l.confirmRefusals()
	}
	c = checkpoint{l.cursor, l.tally, l.edits[:len(l.edits):len(l.edits)]}
	if !l.doubtSince.IsZero() {
		c.cursor = l.beforeDoubt
	}
	return c, c.cursor != l.saved.cursor || c.tally != l.saved.tally || len(c.edits) > 0
}

// markSaved notes that the last checkpoint is committed.
func (l *lane) markSaved(c checkpoint) {
	for _, e := range c.edits {
		l.editedBytes -= e.letter.size()
	}
	l.edits = append([]letterEdit(nil), l.edits[len(c.edits):]...)
	l.saved = checkpoint{cursor: c.cursor, tally: c.tally}
}
