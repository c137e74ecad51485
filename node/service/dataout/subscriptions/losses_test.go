package subscriptions_test

import (
	"context"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/mail"
	"dormouse/node/service/dataout/target"
)

var shortLog = feed.Retention{Read: time.Minute, Unread: 2 * time.Minute}

// commitEachMinute commits an alarm in the shards 0 and 1, and waits a minute, so many times.
func (w *world) commitEachMinute(times int) {
	for range times {
		for shard := range ids.Shard(2) {
			w.alarms(shard, "m")
		}
		w.wait(time.Minute)
	}
}

func TestLossShowsWhileNobodyReadsTheLog(t *testing.T) {
	pause := func(w *world) { w.update("a", change{Paused: new(true)}) }
	for name, stall := range map[string]func(*world){
		"paused":    pause,
		"suspended": func(w *world) { w.Suspended.Store(true) },
		"failing":   func(w *world) { w.failWith(errDown) },
		"busy":      func(w *world) { w.failWith(&target.BusyError{Reason: "429", Wait: time.Hour}) },
		"timing out": func(w *world) {
			w.Answer(func(ctx context.Context, _ opened, _ []feed.Message) (int, error) {
				select {
				case <-ctx.Done():
				case <-time.After(15 * time.Second):
				}
				return 0, errDown
			})
		},
		"paused mail": func(w *world) {
			w.Mail = &mail.Server{Domains: mail.Domains{"example.com"}, Period: time.Second}
			w.Stop()
			w.Start()
			w.update("a", change{Paused: new(true), Target: &target.Config{Type: "mail", To: []string{"ops@example.com"}}})
		},
	} {
		t.Run(name, func(t *testing.T) {
			scenario(t, shortLog, func(w *world) {
				w.add("a")
				stall(w)
				w.wait(time.Second)
				w.commitEachMinute(4)
				s, alarms := w.status("a"), w.Alarms()
				if s.Gaps != 2 || s.Lag < 240 || s.HoursLeft != 0 || w.Figures()[0].Gaps != 2 || w.Figures()[0].Lag < 230 || len(alarms) != 1 {
					t.Fatalf("%+v, %+v, %+v", s, w.Figures(), alarms)
				}

				w.Crash()
				w.Start()
				w.commitEachMinute(6)
				w.wait(45 * time.Second)
				const want = "The subscription a has missed changes from 2000-01-01T00:00:00Z up to 2000-01-01T00:08:01Z (trimmed)."
				if s, later := w.status("a"), w.Alarms(); s.Gaps != 2 || s.Lag < 640 || later[0].Text != want || later[0].Count <= alarms[0].Count {
					t.Errorf("when the gaps have grown: %+v, %+v", s, later)
				}

				w.judge(nil)
				w.rewind("a", time.Now())
				w.wait(2 * time.Second)
				if s := w.status("a"); s.Gaps != 4 || s.Lag != 0 || s.HoursLeft == 0 { // each shard has also skipped changes
					t.Errorf("after skipping all: %+v", s)
				}
			})
		})
	}
}

func TestGapThatWasCountedInAPauseIsNotCountedAgain(t *testing.T) {
	scenario(t, shortLog, func(w *world) {
		w.add("a")
		for pause := range uint64(2) {
			w.update("a", change{Paused: new(true)})
			w.commitEachMinute(5)
			w.update("a", change{Paused: new(false)})
			if w.wait(time.Minute); w.status("a").Gaps != 2*(pause+1) || w.Figures()[0].Gaps != 2*(pause+1) {
				t.Errorf("after pause %d: %+v", pause, w.status("a"))
			}
		}
	})
}

func TestRewindDoesNotHideALoss(t *testing.T) {
	scenario(t, feed.Retention{Bytes: 4 << 10}, func(w *world) {
		w.add("a")
		w.update("a", change{Paused: new(true)})
		w.wait(time.Second)
		for range 10 {
			w.alarms(0, numbered("m", 20))
			w.wait(time.Millisecond)
		}
		w.rewind("a", time.Now())
		if w.wait(time.Minute); w.status("a").Gaps != 2 || w.status("a").HoursLeft == 0 || len(w.Alarms()) != 1 { // one is trimmed, one skipped
			t.Errorf("%+v, %+v", w.status("a"), w.Alarms())
		}
	})
}

func TestBatchInFlightIsNoLoss(t *testing.T) {
	scenario(t, shortLog, func(w *world) {
		w.add("a")
		w.Answer(func(_ context.Context, _ opened, batch []feed.Message) (int, error) {
			<-time.After(5 * time.Minute)
			return len(batch), nil
		})
		w.alarms(0, "slow")
		if w.wait(6 * time.Minute); w.status("a").Gaps != 0 || len(w.Alarms()) != 0 {
			t.Errorf("%+v, %+v", w.status("a"), w.Alarms())
		}
	})
}

func TestRewindToBeforeTheLogIsNoLoss(t *testing.T) {
	for _, age := range []time.Duration{time.Second, 10 * time.Minute} { // the log is new, or was trimmed
		scenario(t, shortLog, func(w *world) {
			w.add("a")
			w.alarms(0, "first")
			w.alarms(0, "second")
			w.wait(age)
			w.update("a", change{Paused: new(true)})
			for _, to := range []time.Time{time.Unix(0, 0), time.Now().Add(-time.Hour)} {
				w.rewind("a", to)
			}
			for range 2 {
				w.wait(70 * time.Second)
				if status := w.status("a"); status.Gaps != 0 || len(w.Alarms()) != 0 {
					t.Errorf("after %s: %+v, %+v", age, status, w.Alarms())
				}
				w.update("a", change{Paused: new(false)})
			}
		})
	}
}
