package mail

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/service/dataout/feed"
)

const testShards = 4

// world is the logs, the stored state and the mail server of a Mailer. The cursor of a message is
// its index in its shard, from 1.
type world struct {
	t      *testing.T
	start  time.Time
	filter feed.Filter
	stop   func()

	mu         sync.Mutex
	logs       [testShards][]feed.Message
	saved      [testShards]uint64
	generation uint64
	state      State
	wake       func(ids.Shard)
	leaderless map[ids.Shard]bool
	saveErr    error
	answer     func(to []string, l letter) (receipt, error) // nil takes all
	mails      []string                                     // taken ones: time and subject
	outcome    Outcome                                      // the last
	gaps       int
	abandoned  []string
}

func inWorld(t *testing.T, scenario func(*world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t, start: time.Now(), generation: 1, leaderless: map[ids.Shard]bool{}}
		w.startMailer()
		defer func() { w.stop() }()
		scenario(w)
	})
}

// startMailer runs one Mailer after the other, as a subscription does.
func (w *world) startMailer() {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		for ctx.Err() == nil {
			m := Mailer{
				Server: newServer(), Subscription: subscription, Log: w, Filter: w.filter, Home: 2, State: w.state, send: w.send,
				Store:           func(_ *wire.Batch, s State) { w.state = s },
				Report:          func(o Outcome) { w.set(func() { w.outcome = o }) },
				ReportGap:       func(context.Context, *feed.Message) { w.set(func() { w.gaps++ }) },
				ReportAbandoned: func(_ context.Context, to []string) { w.set(func() { w.abandoned = append(w.abandoned, to...) }) },
			}
			m.Run(ctx)
		}
	})
	w.stop = func() { cancel(); running.Wait() }
	w.pass(10 * time.Second)
	w.set(func() { w.start = time.Now() })
}

func (w *world) set(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func (w *world) pass(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

func (w *world) commit(messages ...feed.Message) {
	w.set(func() {
		for _, m := range messages {
			shard := ids.Shard(m.Device % testShards)
			w.logs[shard] = append(w.logs[shard], m)
			w.wake(shard)
		}
	})
	synctest.Wait()
}

func (w *world) raise(devices ...int) {
	var messages []feed.Message
	for _, device := range devices {
		messages = append(messages, messageOf(changelog.Created, alarmOf(device, "heat")))
	}
	w.commit(messages...)
}

// expect compares the mails since the last call, and how many messages the saved cursors have passed.
func (w *world) expect(passed uint64, mails ...string) {
	w.t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	if sum := w.saved[0] + w.saved[1] + w.saved[2] + w.saved[3]; sum != passed || !slices.Equal(w.mails, mails) {
		w.t.Fatalf("the cursors are %v, and the mails %q; want %d and %q", w.saved, w.mails, passed, mails)
	}
	w.mails = nil
}

func (w *world) send(_ context.Context, to []string, l letter) (r receipt, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.answer != nil {
		r, err = w.answer(to, l)
	}
	if err == nil {
		w.mails = append(w.mails, fmt.Sprint(time.Since(w.start), strings.TrimPrefix(l.subject, "[dormouse acme]")))
	}
	return r, err
}

func (w *world) Shards() ids.Shards { return testShards }

func (w *world) Watch(_ string, wake func(ids.Shard)) func() {
	w.set(func() { w.wake = wake })
	return func() {}
}

func (w *world) Place(_ context.Context, _ feed.Reader, shard ids.Shard) (p feed.Place, _ error) {
	w.set(func() { p.Generation, p.Cursor.Number = w.generation, w.saved[shard] })
	return p, nil
}

func (w *world) Select(_ context.Context, _ string, _ *feed.Selector, condition feed.Filter, messages []feed.Message) ([]feed.Message, error) {
	return slices.DeleteFunc(slices.Clone(messages), func(m feed.Message) bool { return !condition.Passes(&m) }), nil
}

func (w *world) Read(_ context.Context, _ string, shard ids.Shard, after changelog.Cursor, _ changelog.Kinds, _ feed.Limits) (feed.Page, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.leaderless[shard] {
		return feed.Page{}, api.ErrBusy
	}
	log := w.logs[shard]
	end := min(len(log), int(after.Number)+feed.MaxMessages)
	return feed.Page{Messages: log[after.Number:end], Next: changelog.Cursor{Number: uint64(end)}, More: end < len(log)}, nil
}

func (w *world) SaveCursor(_ context.Context, _ feed.Reader, shard ids.Shard, generation uint64, c changelog.Cursor, also func(*wire.Batch)) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case w.saveErr != nil:
		return w.saveErr
	case generation != w.generation:
		return api.ErrConflict
	case also != nil:
		also(nil)
	}
	w.saved[shard] = c.Number
	return nil
}

func TestFirstAlarmAtOnceAndThenOneSummaryOfAllShards(t *testing.T) {
	inWorld(t, func(w *world) {
		w.raise(1)
		w.expect(1, "0s MAJOR: 1 alarm raised")
		for device := 2; device <= 3000; device += 1000 {
			var devices []int
			for i := range 1000 {
				devices = append(devices, device+i)
			}
			w.raise(devices...)
			w.pass(time.Minute)
		}
		w.expect(1)
		w.pass(time.Hour)
		w.expect(3001, "5m0s MAJOR: 3000 alarms raised")
		w.raise(1)
		w.expect(3002, "1h3m0s MAJOR: 1 alarm raised")
		if w.state.Delivered != 3002 {
			t.Errorf("state %+v", w.state)
		}
	})
}

func TestNextMailerKeepsThePeriodAndLosesNothing(t *testing.T) {
	inWorld(t, func(w *world) {
		w.raise(1)
		w.raise(2, 3)
		w.pass(time.Minute)
		w.stop()
		w.expect(1, "0s MAJOR: 1 alarm raised")
		w.startMailer()
		w.pass(time.Hour)
		w.expect(3, "3m50s MAJOR: 2 alarms raised")
	})
}

func TestCursorsWaitForTheServer(t *testing.T) {
	inWorld(t, func(w *world) {
		tries := 0
		w.set(func() {
			w.answer = func([]string, letter) (receipt, error) { tries++; return receipt{}, errors.New("away") }
		})
		w.raise(1)
		w.pass(10 * time.Minute)
		w.raise(2)
		w.expect(0)
		w.set(func() {
			if w.answer = nil; tries != 15 || !w.outcome.Failing || w.outcome.Problem != "away" {
				t.Errorf("%d tries, %+v", tries, w.outcome)
			}
		})
		w.pass(time.Minute)
		if w.expect(2, "10m3s MAJOR: 2 alarms raised"); w.outcome.Failing {
			t.Errorf("%+v", w.outcome)
		}
	})
}

func TestWhatNeedsNoMailMovesTheCursors(t *testing.T) {
	inWorld(t, func(w *world) {
		w.stop()
		w.filter, _ = feed.ParseFilter("type eq 'door'")
		w.startMailer()
		known := alarmOf(2, "door")
		known.Status = series.Acknowledged
		w.commit(messageOf(changelog.Created, alarmOf(1, "heat")), messageOf(changelog.Updated, known), messageOf(changelog.Deleted, known))
		w.pass(time.Minute)
		w.expect(3)
		w.commit(feed.Message{Type: feed.TypeGap, Time: noon})
		if w.expect(4, "1m0s Alarms may be missing"); w.gaps != 1 || w.state.Delivered == 0 {
			t.Errorf("%d gaps, state %+v", w.gaps, w.state)
		}
	})
}

func TestShardWithoutLeaderHoldsUpNoOther(t *testing.T) {
	inWorld(t, func(w *world) {
		w.set(func() { w.leaderless[1] = true })
		w.raise(1)
		w.pass(time.Minute - time.Second/2)
		w.raise(3)
		w.pass(time.Second)
		w.expect(1, "1m0s MAJOR: 1 alarm raised")
		w.set(func() { w.leaderless[1] = false })
		w.pass(time.Hour)
		w.expect(2, "6m0s MAJOR: 1 alarm raised")
	})
}

func TestFullStoreRepeatsNoMail(t *testing.T) {
	inWorld(t, func(w *world) {
		w.set(func() { w.saveErr = api.ErrFull })
		w.raise(1)
		w.pass(time.Hour)
		w.expect(0, "0s MAJOR: 1 alarm raised")
		w.set(func() { w.saveErr = nil })
		w.pass(time.Minute)
		w.expect(1)
	})
}

func TestRewindIsNotUndone(t *testing.T) {
	inWorld(t, func(w *world) {
		w.raise(1)
		w.pass(time.Hour)
		w.set(func() { w.generation, w.saved = 2, [testShards]uint64{} })
		w.commit(messageOf(changelog.Deleted, alarmOf(1, "heat")))
		w.expect(2, "0s MAJOR: 1 alarm raised", "1h0m0s MAJOR: 1 alarm raised")
	})
}

func TestRefusedTextGoesAsCounts(t *testing.T) {
	inWorld(t, func(w *world) {
		w.set(func() {
			w.answer = func(_ []string, l letter) (receipt, error) {
				if strings.Contains(l.body, "heat") || strings.Contains(l.body, "pump") {
					return receipt{}, contentError{errors.New("554 spam")}
				}
				return receipt{}, nil
			}
		})
		w.raise(1)
		if w.expect(1, "0s MAJOR: 1 alarm raised"); !strings.Contains(w.outcome.Problem, "554 spam") || w.outcome.Failing {
			t.Errorf("%+v", w.outcome)
		}
	})
}

func TestDeferredRecipientAloneIsTriedAgainForAnHour(t *testing.T) {
	for accepted, wantTries := range map[int]int{3: 3, 1000: 60} {
		inWorld(t, func(w *world) {
			tries := 0
			w.set(func() {
				w.answer = func(to []string, _ letter) (receipt, error) {
					if len(to) == 2 {
						return receipt{problems: []string{"451"}, deferred: to[1:]}, nil
					}
					if tries++; to[0] != "b@example.com" || tries < accepted {
						return receipt{}, errors.New("451")
					}
					return receipt{}, nil
				}
			})
			w.raise(1)
			w.expect(1, "0s MAJOR: 1 alarm raised")
			if w.pass(3 * time.Hour); tries != wantTries || (len(w.mails) == 1) != (accepted == tries) || w.outcome.Failing {
				t.Errorf("%d tries, mails %q, %+v", tries, w.mails, w.outcome)
			}
			if slices.Equal(w.abandoned, []string{"b@example.com"}) == (accepted == tries) {
				t.Errorf("after %d tries, %q are reported as abandoned", tries, w.abandoned)
			}
			w.set(func() { w.abandoned = nil })
			w.raise(2)
			if w.stop(); len(w.abandoned) != 1 {
				t.Errorf("after a stop, %q are reported as abandoned", w.abandoned)
			}
		})
	}
}
