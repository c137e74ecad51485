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
			w.remove(ann, name)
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

func TestRemovalNeedsConsentOnlyIfMessagesWait(t *testing.T) {
	scenario(t, feed.Retention{}, func(w *world) {
		w.add("current")
		w.add("paused")
		w.update("paused", change{Paused: new(true)})
		w.alarms(0, "one two")
		w.wait(2 * time.Second)
		if effects := w.remove(ann, "current"); len(effects) > 0 {
			t.Errorf("nothing waits, but the removal has the effects %+v", effects)
		}
		if effects := w.remove(ann, "paused"); len(effects) != 1 || !strings.Contains(effects[0].Message, "discards 2 undelivered messages") {
			t.Errorf("the removal has the effects %+v", effects)
		}
	})
}

func TestSkippedMessagesNeedConsentAndBecomeAGap(t *testing.T) {
	for _, filter := range []string{"", "endpoint eq 'm*'"} { // a filter makes a router read for the subscription
		scenario(t, feed.Retention{}, func(w *world) {
			began := time.Now()
			for _, name := range []string{"a", "other"} {
				w.add(name)
				w.update(name, change{Filter: &filter})
			}
			w.alarms(0, "m0")
			w.want(2*time.Second, "a", "m0")
			w.update("a", change{Paused: new(true)})
			if effects := w.rewind("a", time.Now()); len(effects) > 0 || w.status("a").Gaps != 0 {
				t.Errorf("%q: nothing is skipped, but the effects are %+v, and the status is %+v", filter, effects, w.status("a"))
			}

			w.wait(time.Second)
			w.alarms(0, "m1 m2")
			w.wait(time.Second)
			middle := time.Now()
			w.alarms(0, "m3")
			w.wait(time.Second)
			back, err := w.PlanRewind(w.ctx, ann, "a", began)
			w.check(err)
			if len(back.Effects) > 0 {
				t.Errorf("%q: going back has the effects %+v", filter, back.Effects)
			}
			if effects := w.rewind("a", middle); len(effects) != 1 || effects[0].Counts["messages"] != 2 {
				t.Errorf("%q: skipping has the effects %+v", filter, effects)
			}
			w.wait(time.Minute)
			const want = "The subscription a has missed changes from 2000-01-01T00:00:02Z up to 2000-01-01T00:00:03Z (skipped)."
			if alarms := w.Alarms(); w.status("a").Gaps != 1 || len(alarms) != 1 || alarms[0].Text != want {
				t.Errorf("%q: the status is %+v, and the alarms are %+v", filter, w.status("a"), alarms)
			}

			w.update("a", change{Paused: new(false)})
			w.want(time.Minute, "a", "gap m3")
			w.want(0, "other", "m0 m1 m2 m3")
			if gaps := [2]uint64{w.status("a").Gaps, w.status("other").Gaps}; gaps != [2]uint64{1, 0} {
				t.Errorf("%q: the subscriptions have %v gaps", filter, gaps)
			}
		})
	}
}
