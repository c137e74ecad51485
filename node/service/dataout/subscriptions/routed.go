package subscriptions

import (
	"slices"
	"time"

	"dormouse/actors/changelog"
	"dormouse/node/service/dataout/feed"
)

// maxRoutedAge is how long a lane keeps a message from its router. The log may have been erased since, and a lane that is so slow
// can read for itself.
const maxRoutedAge = 5 * time.Second

// routed holds all of a lane's messages between two positions of the log. The zero value covers no position.
type routed struct {
	after, next changelog.Cursor
	messages    []feed.Message
	offeredAt   []time.Time // for each message
	bytes       int
}

// dropUpTo forgets the messages up to and including a position.
func (r *routed) dropUpTo(at changelog.Cursor) {
	for len(r.messages) > 0 && r.messages[0].Cursor.Compare(at) <= 0 {
		r.after = r.messages[0].Cursor
		r.bytes -= len(r.messages[0].Data)
		r.messages[0] = feed.Message{}
		r.messages = r.messages[1:]
		r.offeredAt = r.offeredAt[1:]
	}
}

// dropExcess forgets the oldest messages while they are too old or too large.
func (r *routed) dropExcess(now time.Time) {
	for len(r.messages) > 0 && (r.bytes > 2*maxBatchBytes || now.Sub(r.offeredAt[0]) > maxRoutedAge) {
		r.dropUpTo(r.messages[0].Cursor)
	}
}

// take returns the page that follows a position, and reports whether r covers that position.
func (r *routed) take(now time.Time, after changelog.Cursor, limits feed.Limits) (page feed.Page, found bool) {
	r.dropExcess(now)
	if after.Compare(r.after) < 0 || after.Compare(r.next) > 0 || after.HasSkipped() { // a router has no gaps
		return page, false
	}
	r.dropUpTo(after)
	page = feed.Page{Messages: r.messages, Next: r.next}
	for i := range r.messages {
		limits.Bytes -= len(r.messages[i].Data)
		if i > 0 && (i >= limits.Messages || limits.Bytes < 0) {
			page = feed.Page{Messages: r.messages[:i], Next: r.messages[i-1].Cursor, More: true}
			break
		}
	}
	page.Messages = slices.Clone(page.Messages)
	return page, true
}

// offer gives the lane its messages between two positions of the log. If the lane has nothing to send up to there, offer moves its
// cursor, and reports true.
func (l *lane) offer(now time.Time, after, next changelog.Cursor, messages []feed.Message) (hasSkipped bool) {
	r := &l.routed
	if r.next != after {
		*r = routed{after: after}
	}
	r.next = next
	for _, m := range messages {
		r.messages = append(r.messages, m)
		r.offeredAt = append(r.offeredAt, now)
		r.bytes += len(m.Data)
	}
	r.dropUpTo(l.cursor)
	r.dropExcess(now)
	switch {
	case l.cursor.HasSkipped(): // the lane must read its gap
		l.unread = true
	case l.cursor.Compare(next) >= 0:
	case l.unread || l.inFlight || len(r.messages) > 0 || l.cursor.Compare(r.after) < 0:
		l.unread = true
	default:
		l.cursor = next
		return true
	}
	return false
}
