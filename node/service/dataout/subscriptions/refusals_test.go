package subscriptions_test

import (
	"testing"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/subscriptions"
)

func TestWrongSecretKeepsTheOnlyMessage(t *testing.T) {
	for name, afterwards := range map[string]func(w *world){
		"nothing follows":          func(w *world) { w.want(time.Minute, "a", "only") },
		"one follows in its shard": func(w *world) { w.alarms(0, "next"); w.want(time.Second, "a", "only next") },
		"one follows in another":   func(w *world) { w.alarms(1, "next"); w.want(time.Second, "a", "only next") },
		"the node dies":            func(w *world) { w.Crash(); w.Start(); w.want(time.Minute, "a", "only") },
	} {
		t.Run(name, func(t *testing.T) {
			scenario(t, feed.Retention{}, func(w *world) {
				w.add("a")
				w.refuse("")
				w.alarms(0, "only")
				for range 360 { // changes that it does not want cause no tries
					w.Commit("acme", 0, changelog.Events, "event")
					w.wait(10 * time.Second)
				}
				if s, calls := w.status("a"), len(w.takeCalls()); s.State != subscriptions.Failing || s.Lag != 3600 || calls > 70 {
					t.Errorf("%d calls, %+v", calls, s)
				}
				w.judge(nil)
				afterwards(w)
				w.wait(2 * time.Second)
				if s := w.status("a"); s.State != subscriptions.Active || s.DeadLetters != 0 {
					t.Errorf("%+v", s)
				}
			})
		})
	}
}

func TestOneBadMessageDelaysNoOther(t *testing.T) {
	for shard := range ids.Shard(2) {
		scenario(t, feed.Retention{}, func(w *world) {
			w.add("a")
			w.refuse("bad")
			w.alarms(0, "bad")
			w.wait(time.Hour)
			w.alarms(shard, "good")
			w.want(0, "a", "good")
			w.takeCalls()
			w.wait(time.Hour)
			if s, calls := w.status("a"), len(w.takeCalls()); s.State != subscriptions.Active || s.Lag != 0 || s.DeadLetters != 1 || calls > 0 || w.Figures()[0].DeadLetters != 1 {
				t.Errorf("%d more calls, %+v, %+v", calls, s, w.Figures())
			}
		})
	}
}
