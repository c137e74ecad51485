package subscriptions

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"dormouse/actors/changelog"
	"dormouse/node/service/dataout/feed"
)

// Whatever the router offers or leaves out, and however slow the lane is, it gets each of its messages once and in order.
func TestARoutedLaneMissesNothing(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		var log, got []feed.Message // only the lane's own messages
		between := func(after, to changelog.Cursor) []feed.Message {
			return slices.DeleteFunc(slices.Clone(log), func(m feed.Message) bool { return m.Cursor.Compare(after) <= 0 || m.Cursor.Compare(to) > 0 })
		}
		now := time.Unix(1, 0)
		end := changelog.Behind(1)
		routedTo := end
		l := newLane(0, checkpoint{cursor: end}, nil)
		for step := 0; step < 300 || l.unread || routedTo != end; step++ {
			now = now.Add(time.Duration(random.IntN(1000)) * time.Millisecond)
			switch choice := random.IntN(3); {
			case choice == 0 && step < 300:
				end.Number++
				if random.IntN(2) == 0 {
					log = append(log, feed.Message{Cursor: changelog.Cursor{Number: end.Number, Place: 1}})
				}
			case choice == 1:
				if random.IntN(10) == 0 { // the page has a gap
					routedTo = end
				}
				l.offer(now, routedTo, end, between(routedTo, end))
				routedTo = end
			case l.unread:
				page, found := l.routed.take(now, l.cursor, feed.Limits{Messages: 1 + random.IntN(2), Bytes: 100})
				if !found {
					page = feed.Page{Messages: between(l.cursor, end), Next: end}
				}
				got = append(got, page.Messages...)
				l.cursor = page.Next
				l.unread = page.More
			}
		}
		if l.cursor != end || !slices.EqualFunc(got, log, func(a, b feed.Message) bool { return a.Cursor == b.Cursor }) {
			t.Fatalf("seed %d: got %d of %d messages, and the cursor is %v of %v", seed, len(got), len(log), l.cursor, end)
		}
	}
}
