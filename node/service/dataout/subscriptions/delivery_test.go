package subscriptions_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/subscriptions"
	"dormouse/node/service/dataout/target"
)

var errDown = errors.New("down")

func TestDeliversItsKindsOfItsTenantAtOnce(t *testing.T) {
	scenario(t, feed.Retention{}, func(w *world) {
		w.add("all")
		w.alarms(0, "early")
		w.add("some")
		w.update("some", change{Filter: new("endpoint eq 'b*'")})
		w.wait(time.Second)
		w.alarms(0, "a1 b1 a2")
		w.alarms(3, "b2")
		w.Commit("acme", 0, changelog.Events, "b-event")
		w.Commit("", 0, changelog.Alarms, "b-foreign")
		w.want(0, "all", "early a1 b1 a2 b2")
		w.want(0, "some", "b1 b2")
		if s := w.status("some"); s.State != subscriptions.Active || s.Delivered != 2 || s.Lag != 0 || s.HoursLeft != 365*24 {
			t.Errorf("%+v", s)
		}
		w.alarms(1, numbered("m", 30))
		w.wait(time.Second)
		last, err := w.Messages(w.ctx, ann, "all")
		if err != nil || len(last) != 20 || last[0].Endpoint != "m29" || !strings.Contains(string(last[0].Message), `"specversion"`) {
			t.Errorf("%+v, %v", last, err)
		}
	})
}

func TestBusyShardGathersItsChanges(t *testing.T) {
	scenario(t, feed.Retention{}, func(w *world) {
		w.add("a")
		w.wait(time.Second)
		w.alarms(0, "first")
		w.want(0, "a", "first")
		w.alarms(0, "second")
		w.wait(time.Millisecond)
		w.alarms(0, "third")
		w.alarms(1, numbered("m", 1200)) // neither another shard nor a backlog waits
		w.want(0, "a", numbered("m", 1200))
		w.takeCalls()
		w.want(24*time.Millisecond, "a", "second third")
		if calls := w.takeCalls(); len(calls) != 1 {
			t.Errorf("%d calls", len(calls))
		}
	})
}

func TestFailingTargetIsProbedWithGrowingPauses(t *testing.T) {
	scenario(t, feed.Retention{}, func(w *world) {
		w.add("a")
		w.failWith(errDown)
		for shard := range ids.Shard(4) {
			w.alarms(shard, fmt.Sprint("m", shard))
		}
		w.wait(time.Second / 2)
		w.takeCalls()
		w.wait(10 * time.Minute)
		calls := w.takeCalls()
		for i := 1; i < len(calls); i++ {
			longest := min(time.Second<<min(i, 6), time.Minute)
			if pause := calls[i].Sub(calls[i-1]); pause < longest/2 || pause > longest {
				t.Errorf("pause %d is %s", i, pause)
			}
		}
		s := w.status("a")
		if len(calls) < 14 || s.State != subscriptions.Failing || s.LastError.Message != "down" || s.Lag < 600 || s.Trend != subscriptions.Rising || s.DeadLetters != 0 {
			t.Errorf("%d calls, %+v", len(calls), s)
		}
		if f := w.Figures()[0]; f.Lag < 590 || f.Failures < 14 || f.Tenant != "acme" {
			t.Errorf("%+v", f)
		}
		w.judge(nil)
		w.want(time.Minute, "a", "m0 m1 m2 m3")
	})
}

func TestBusyAndGoneTargets(t *testing.T) {
	scenario(t, feed.Retention{}, func(w *world) {
		w.add("a")
		w.failWith(&target.BusyError{Reason: "429", Wait: 5 * time.Minute})
		w.alarms(0, "one")
		w.wait(time.Second)
		w.judge(nil)
		w.alarms(1, "two")
		w.want(298*time.Second, "a", "")
		w.want(2*time.Second, "a", "one two")

		w.failWith(&target.GoneError{Reason: "410"})
		w.alarms(0, "three")
		w.wait(time.Second)
		w.judge(nil)
		w.want(5*time.Minute, "a", "")
		if s := w.status("a"); s.State != subscriptions.Paused || s.PauseReason != "410" {
			t.Errorf("%+v", s)
		}
		w.update("a", change{Paused: new(false)})
		w.want(0, "a", "three")
	})
}

func TestRefusedBatchIsHalvedUntilTheMessageIsAlone(t *testing.T) {
	scenario(t, feed.Retention{}, func(w *world) {
		w.add("a")
		var got []string
		calls := 0
		w.Answer(func(_ context.Context, _ opened, batch []feed.Message) (int, error) {
			if calls++; slices.ContainsFunc(batch, func(m feed.Message) bool { return m.Endpoint == "bad" }) {
				return 0, &target.RefusedError{Reason: "400", Among: len(batch)}
			}
			for _, m := range batch {
				got = append(got, m.Endpoint)
			}
			return len(batch), nil
		})
		w.alarms(0, numbered("a", 300)+" bad "+numbered("b", 199))
		w.wait(2 * time.Second)
		if strings.Join(got, " ") != numbered("a", 300)+" "+numbered("b", 199) || calls > 27 {
			t.Errorf("%d calls delivered %s", calls, got)
		}
		letters, err := w.DeadLetters(ann, "a", "", 10)
		if err != nil || len(letters) != 1 || letters[0].Reason != "400" || !strings.Contains(string(letters[0].Message), `"id":"bad"`) {
			t.Errorf("%+v, %v", letters, err)
		}
		w.check(w.DeleteDeadLetters(w.ctx, ann, "a"))
		w.Stop()
		w.Start()
		if s := w.status("a"); s.DeadLetters != 0 || s.Delivered != 499 {
			t.Errorf("%+v", s)
		}
	})
}

func TestTargetThatRefusesEverythingLosesNothing(t *testing.T) {
	scenario(t, feed.Retention{}, func(w *world) {
		w.add("a")
		w.refuse("")
		w.alarms(0, numbered("a", 4))
		w.wait(3 * time.Second)
		w.alarms(1, numbered("b", 40))
		for range 3 { // a new leader must not set nine more aside
			w.wait(5 * time.Minute)
			if s := w.status("a"); s.State != subscriptions.Failing || s.DeadLetters < 9 || s.DeadLetters > 13 {
				t.Errorf("%+v", s)
			}
			w.Crash()
			w.Start()
		}
		w.wait(time.Minute)
		w.judge(nil)
		w.want(2*time.Minute, "a", numbered("a", 4)+" "+numbered("b", 40))
		if dead := w.deadLetters("a"); dead != "" {
			t.Errorf("delivered messages are still dead letters: %s", dead)
		}
	})
}

func TestOnlyTheNewestDeadLettersAreKept(t *testing.T) {
	scenario(t, feed.Retention{}, func(w *world) {
		w.add("a")
		w.refuse("bad")
		for i := range 130 {
			w.alarms(0, numbered(fmt.Sprint("bad", i, "-"), 8)+" good")
		}
		w.wait(5 * time.Second)
		dead := strings.Fields(w.deadLetters("a"))
		if len(dead) != 1000 || dead[0] != "bad5-0" || len(w.takeAccepted("a")) != 130 {
			t.Errorf("%d dead letters from %s on", len(dead), dead[0])
		}
		first, _ := w.DeadLetters(ann, "a", "", 2)
		next, _ := w.DeadLetters(ann, "a", first[1].SortKey(), 1)
		if len(next) != 1 || next[0].Endpoint != "bad129-5" {
			t.Errorf("the second page is %+v", next)
		}
		w.wait(time.Minute)
		if alarms := w.Alarms(); len(alarms) == 0 || !strings.Contains(alarms[0].Text, "too many dead letters") {
			t.Errorf("the alarms are %+v", alarms)
		}
	})
}

func TestMessageThatAlwaysFailsIsSetAsideOnlyWhileOthersSucceed(t *testing.T) {
	scenario(t, feed.Retention{}, func(w *world) {
		w.add("a")
		w.judge(func(m *feed.Message) error {
			if m.Endpoint == "poison" {
				return &target.CrashError{Reason: "500"}
			}
			return nil
		})
		w.alarms(0, "before poison after")
		w.want(10*time.Minute, "a", "before")
		for range 120 {
			w.alarms(1, "other")
			w.wait(time.Second)
		}
		w.want(0, "a", "after"+strings.Repeat(" other", 120))
		if dead := w.deadLetters("a"); dead != "poison" {
			t.Errorf("the dead letters are %q", dead)
		}
	})
}

func TestMessagesWaitForAPartOfTheTargetThatIsAway(t *testing.T) {
	scenario(t, feed.Retention{}, func(w *world) {
		w.add("a")
		w.judge(func(m *feed.Message) error {
			if m.Shard == 0 {
				return errDown
			}
			return nil
		})
		w.alarms(0, "one two")
		for range 600 {
			w.alarms(1, "other")
			w.wait(time.Second)
		}
		if s := w.status("a"); s.State != subscriptions.Failing || s.DeadLetters != 0 || len(w.takeAccepted("a")) != 600 {
			t.Errorf("%+v", s)
		}
		w.judge(nil)
		w.want(time.Minute, "a", "one two")
	})
}

func TestWrongSecretHaltsAQuietSubscription(t *testing.T) {
	scenario(t, feed.Retention{}, func(w *world) {
		w.add("a")
		w.refuse("")
		w.alarms(0, "a b")
		w.alarms(1, "c")
		w.wait(time.Hour)
		if s, calls := w.status("a"), len(w.takeCalls()); s.State != subscriptions.Failing || s.Lag != 3600 || calls > 400 {
			t.Errorf("%d calls, %+v", calls, s)
		}
		w.judge(nil)
		w.alarms(0, "d")
		w.want(2*time.Minute, "a", "a b d c")
		if s := w.status("a"); s.State != subscriptions.Active || s.DeadLetters != 0 {
			t.Errorf("%+v", s)
		}
	})
}

func TestBadMessagesInARowStandOnceAnotherIsAccepted(t *testing.T) {
	for shard := range ids.Shard(2) {
		scenario(t, feed.Retention{}, func(w *world) {
			w.add("a")
			w.refuse("bad")
			w.alarms(0, "bad1 bad2")
			w.wait(time.Minute)
			w.alarms(shard, "good")
			w.want(2*time.Minute, "a", "good")
			if s := w.status("a"); s.State != subscriptions.Active || s.Lag != 0 || s.DeadLetters != 2 {
				t.Errorf("%+v", s)
			}
		})
	}
}

func TestRateLimit(t *testing.T) {
	for _, rate := range []int{1, 100} {
		scenario(t, feed.Retention{}, func(w *world) {
			w.add("a")
			w.update("a", change{RateLimit: &rate})
			for shard := range ids.Shard(4) {
				w.alarms(shard, numbered("m", 2*rate))
			}
			w.wait(time.Second - time.Millisecond)
			for second := range 8 {
				slack := 0
				if second == 0 || second == 7 { // the first batches are short, which shifts the bursts
					slack = rate / 20
				}
				if got := len(w.takeAccepted("a")); got < rate-slack || got > rate+slack {
					t.Errorf("%d messages in second %d, want %d", got, second, rate)
				}
				w.wait(time.Second)
			}
		})
	}
}

func TestHangingTargetHoldsOneBatchOfAShardAndDelaysNobody(t *testing.T) {
	scenario(t, feed.Retention{}, func(w *world) {
		w.add("hangs")
		w.add("works")
		var held, delivered atomic.Int64
		w.Answer(func(ctx context.Context, to opened, batch []feed.Message) (int, error) {
			if nameOf(to) == "works" {
				delivered.Add(int64(len(batch)))
				return len(batch), nil
			}
			held.Add(1)
			defer held.Add(-1)
			<-ctx.Done()
			return 0, ctx.Err()
		})
		for i := range ids.Shard(40) {
			w.alarms(i%4, numbered("m", 50))
		}
		w.wait(10 * time.Minute) // mail holds a batch for minutes
		if s := w.status("hangs"); held.Load() != 4 || delivered.Load() != 2000 || s.State != subscriptions.Active || s.Lag != 600 {
			t.Errorf("%d batches hang, %d messages are delivered, %+v", held.Load(), delivered.Load(), s)
		}
		w.update("hangs", change{Paused: new(true)})
		if w.wait(0); held.Load() != 0 || w.status("hangs").LastError != nil {
			t.Errorf("after the pause %d batches hang", held.Load())
		}
	})
}

func TestCursorIsSavedEachSecondAndDeliveryOutlivesAFullStore(t *testing.T) {
	scenario(t, feed.Retention{}, func(w *world) {
		w.add("a")
		w.alarms(0, "saved")
		w.want(1100*time.Millisecond, "a", "saved")
		w.alarms(0, "unsaved")
		w.want(900*time.Millisecond, "a", "unsaved")
		w.Crash()
		w.Start()
		w.want(2*time.Second, "a", "unsaved")

		w.update("a", change{RateLimit: new(1)})
		w.alarms(0, "one two three")
		w.Full.Store(true)
		w.want(10*time.Second, "a", "one two three")
		w.Full.Store(false)
		w.wait(2 * time.Second)
		w.Crash()
		w.Start()
		w.want(time.Second, "a", "")
	})
}

func TestGapIsSentCountedAndRaisedOnce(t *testing.T) {
	scenario(t, feed.Retention{Read: time.Minute, Unread: 5 * time.Minute}, func(w *world) {
		w.add("a")
		w.update("a", change{Filter: new("endpoint eq 'kept' or endpoint eq 'lost'")})
		w.failWith(errDown)
		w.alarms(0, "lost")
		w.wait(time.Minute)
		w.alarms(0, "lost")
		w.wait(10 * time.Minute)
		w.Crash()
		w.Start()
		w.alarms(0, "kept")
		w.wait(time.Minute)
		alarms := w.Alarms()
		if s := w.status("a"); s.Gaps != 1 || len(alarms) != 1 || alarms[0].Type != "dormouse_SubscriptionGap_a" {
			t.Errorf("%+v with the alarms %+v", s, alarms)
		}
		w.judge(nil)
		w.want(time.Minute, "a", "gap kept")
	})
}

func TestStateIsNotFailingWhenNothingWaits(t *testing.T) {
	scenario(t, feed.Retention{}, func(w *world) {
		w.add("a")
		w.failWith(errDown)
		w.alarms(0, "one")
		w.wait(time.Minute)
		w.Lead(0, false)
		if s := w.status("a"); s.State != subscriptions.Active {
			t.Errorf("without the shard whose message fails: %+v", s)
		}
	})
}

func TestANarrowerFilterAppliesToTheBacklog(t *testing.T) {
	scenario(t, feed.Retention{}, func(w *world) {
		w.add("a")
		w.update("a", change{Paused: new(true)})
		w.wait(time.Second)
		w.alarms(0, "wanted unwanted")
		w.update("a", change{Filter: new("endpoint eq 'wanted'"), Paused: new(false)})
		w.want(time.Second, "a", "wanted")
	})
}
