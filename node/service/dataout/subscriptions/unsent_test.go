package subscriptions_test

import (
	"strings"
	"testing"
	"time"

	"dormouse/node/service/dataout/feed"
)

func TestRemovalRecordsTheUnsentChanges(t *testing.T) {
	scenario(t, feed.Retention{}, func(w *world) {
		expectRemoval := func(name string, parts ...string) {
			t.Helper()
			w.check(w.Remove(w.ctx, ann, name))
			entry, _, err := w.Group.Edge("acme", true)
			w.check(err)
			for _, part := range append(parts, `"kinds":["alarms"]`) {
				if got := string(entry.Before); !strings.Contains(got, part) || strings.Contains(got, "countIsIncomplete") {
					t.Errorf("the removal of %s is recorded as %s, want %s", name, got, part)
				}
			}
		}
		for _, name := range []string{"current", "failing", "paused", "filtered"} {
			w.add(name)
		}
		w.update("paused", change{Paused: new(true)})
		w.update("filtered", change{Paused: new(true), Filter: new("source.id eq 424242")})
		w.refuse("bad")
		w.alarms(0, "bad good")
		w.wait(2 * time.Second)
		expectRemoval("current", `"unsentChanges":0`)

		w.failWith(errDown)
		w.alarms(0, numbered("many", feed.MaxMessages+1))
		w.alarms(1, "one")
		w.wait(time.Second)
		expectRemoval("failing", `"unsentChanges":502`, `"deadLetters":1`)
		expectRemoval("paused", `"unsentChanges":504`)
		expectRemoval("filtered", `"unsentChanges":0`)
	})
}
