package subscriptions_test

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/format"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/subscriptions"
	"dormouse/node/service/dataout/target"
)

func TestPauseAndSuspensionKeepTheChanges(t *testing.T) {
	scenario(t, feed.Retention{}, func(w *world) {
		w.add("a")
		w.alarms(0, "one")
		w.want(time.Second, "a", "one") // a new sender may have to wait for its readers
		w.update("a", change{Paused: new(true)})
		w.alarms(0, "two")
		w.want(time.Minute, "a", "")
		if s := w.status("a"); s.State != subscriptions.Paused || !subscriptions.IsPausedByPerson(&s) || !strings.HasPrefix(s.PauseReason, "acme/ann ") || s.Lag != 60 || s.Delivered != 1 {
			t.Errorf("%+v", s)
		}
		w.Suspended.Store(true)
		w.update("a", change{Paused: new(false)})
		w.want(time.Minute, "a", "")
		if s := w.status("a"); s.State != subscriptions.Suspended {
			t.Errorf("%+v", s)
		}
		w.Suspended.Store(false)
		w.want(time.Second, "a", "two")
	})
}

func TestChangedKindsCountFromTheAnswerOn(t *testing.T) {
	scenario(t, feed.Retention{}, func(w *world) {
		w.add("a")
		w.Commit("acme", 0, changelog.Events, "too-early")
		w.update("a", change{Kinds: []string{"events"}})
		w.Commit("acme", 0, changelog.Events, "event")
		w.alarms(0, "unwanted")
		w.want(time.Second, "a", "event")
	})
}

func TestRewindRepeatsWithTheSameIDsInANewGeneration(t *testing.T) {
	scenario(t, feed.Retention{}, func(w *world) {
		w.add("a")
		w.refuse("bad")
		w.alarms(0, "old")
		w.wait(time.Second)
		from := time.Now()
		w.alarms(0, "bad new")
		w.wait(2 * time.Second)
		first := w.takeAccepted("a")
		var again []string
		w.Answer(func(_ context.Context, to opened, batch []feed.Message) (int, error) {
			for _, m := range batch {
				again = append(again, fmt.Sprint(m.Endpoint, to.Generation, m.ID == first[1].ID))
			}
			return len(batch), nil
		})
		w.rewind("a", from)
		w.wait(2 * time.Second)
		if got := strings.Join(again, ","); got != "bad2 false,new2 true" || w.deadLetters("a") != "" {
			t.Errorf("the replay is %s, and the dead letters are %q", got, w.deadLetters("a"))
		}
	})
}

func TestRemovalLeavesNothingAndANewNameStartsAfresh(t *testing.T) {
	scenario(t, feed.Retention{}, func(w *world) {
		old := w.add("a")
		w.refuse("bad")
		w.alarms(0, "bad")
		w.wait(2 * time.Second)
		w.failWith(errDown)
		w.alarms(0, "waiting")
		w.remove(ann, "a")
		w.judge(nil)
		if w.wait(2 * time.Second); len(w.Store.Records()) > 0 {
			t.Errorf("%d records are left", len(w.Store.Records()))
		}
		if w.add("a").ID == old.ID || w.status("a").LastError != nil {
			t.Error("the new subscription is the old one")
		}
		w.alarms(0, "new")
		w.want(time.Minute, "a", "new")
		w.check(w.RemoveTenant(w.ctx, "acme"))
		if w.wait(2 * time.Second); len(w.Store.Records()) > 0 || len(w.Figures()) > 0 {
			t.Errorf("%d records of the tenant are left", len(w.Store.Records()))
		}
	})
}

func TestLeadersRepairMissingAndOrphanedReaders(t *testing.T) {
	scenario(t, feed.Retention{}, func(w *world) {
		id, _ := strconv.ParseUint(w.add("a").ID, 10, 64)
		w.wait(2 * time.Minute)
		w.Stop()
		at, _ := w.Node.Door.Led(2)
		w.check(w.Node.Log.UnregisterAt(w.ctx, at, feed.Reader{Tenant: "acme", ID: id}))
		w.alarms(2, "unlogged")
		for _, r := range []feed.Reader{{Tenant: "acme", ID: 1}, {Tenant: "removed", ID: 2}, {Tenant: "acme", ID: 3, Service: changelog.Notifications}} {
			w.check(w.Node.Log.RegisterAt(w.ctx, at, r, changelog.Events, time.Time{}))
		}
		w.Start()
		w.wait(time.Second)
		w.alarms(2, "logged")
		w.want(time.Second, "a", "gap logged")
		if n := w.Store.Count(wire.ClassReader); n != 4+1 {
			t.Errorf("%d readers, want four of the subscription and that of another service", n)
		}
	})
}

func TestShardWithoutALeader(t *testing.T) {
	scenario(t, feed.Retention{}, func(w *world) {
		w.add("a")
		w.add("gone")
		w.alarms(0, "one")
		w.Lead(1, false)
		if _, err := w.Create(w.ctx, ann, change{Name: "b", Kinds: []string{"alarms"}, Target: hook("b")}); !errors.Is(err, api.ErrBusy) {
			t.Errorf("a subscription that one shard does not log for: %v", err)
		}
		if s := w.status("a"); s.UnreachableShards != 1 || s.Delivered != 1 {
			t.Errorf("%+v", s)
		}
		w.remove(ann, "gone")
		w.Lead(1, true)
		if w.wait(time.Second); w.Store.Count(wire.ClassReader) != 4 {
			t.Errorf("%d readers", w.Store.Count(wire.ClassReader))
		}
		w.add("b")
		w.alarms(1, "two")
		w.want(time.Second, "a", "one two")
	})
}

func TestLimitsOfCreation(t *testing.T) {
	scenario(t, feed.Retention{}, func(w *world) {
		var level atomic.Value
		level.Store(format.Eighth)
		w.wait(0)
		w.Env.Level = func() format.Level { return level.Load().(format.Level) }
		for i := range 16 {
			w.add(fmt.Sprint("s", i))
		}
		one := change{Name: "more", Kinds: []string{"alarms"}, Target: hook("more")}
		if _, err := w.Create(w.ctx, ann, one); !errors.Is(err, format.ErrUpgrade) {
			t.Errorf("the 17th below level 9: %v", err)
		}
		level.Store(format.Ninth)
		w.add("17th")
		if list, err := w.List(w.ctx, "management"); len(list) > 0 || err != nil {
			t.Errorf("another tenant sees %v, %v", list, err)
		}
	})
}

func TestEachKindNeedsItsPermission(t *testing.T) {
	scenario(t, feed.Retention{}, func(w *world) {
		w.add("a")
		bob := &access.Principal{Tenant: "acme", Home: "acme", User: "bob", Permissions: access.TenantAdmin | access.OperationRead}
		operations := change{Kinds: []string{"operations"}}
		second := func(_ any, err error) error { return err }
		forbidden := func(errs ...error) {
			t.Helper()
			for i, err := range errs {
				if !errors.Is(err, access.ErrForbidden) {
					t.Errorf("call %d: %v", i, err)
				}
			}
		}
		forbidden(
			second(w.Create(w.ctx, bob, change{Name: "b", Kinds: []string{"operations", "alarms"}, Target: hook("b")})),
			second(w.Update(w.ctx, bob, "a", operations)), second(w.PlanRewind(w.ctx, bob, "a", time.Now())),
			second(w.Test(w.ctx, bob, "a", nil)), second(w.Test(w.ctx, bob, "a", hook("a"))), second(w.PlanRemoval(w.ctx, bob, "a")),
		)
		w.update("a", operations) // alarms may still be among its messages
		forbidden(
			second(w.Messages(w.ctx, bob, "a")), second(w.DeadLetters(bob, "a", "", 1)), w.DeleteDeadLetters(w.ctx, bob, "a"),
			second(w.Update(w.ctx, bob, "a", change{Kinds: []string{"devices"}})),
		)
		w.remove(bob, "a")
	})
}

// eachDefinition calls f for the stored definitions of acme.
func (w *world) eachDefinition(f func(key, value []byte)) {
	w.check(w.Group.Scan(wire.ClassDefinition, []byte("acme"), nil, false, func(key, value []byte) (bool, error) { f(key, value); return true, nil }))
}

func TestSecretsAreSealedKeptAndResealed(t *testing.T) {
	scenario(t, feed.Retention{}, func(w *world) {
		secret := w.add("a").Target.Secret
		withHeader := hook("a")
		withHeader.Headers = map[string]string{"Authorization": "Bearer hidden"}
		w.update("a", change{Target: withHeader})
		w.update("a", change{Target: hook("a")})
		w.eachDefinition(func(_, value []byte) {
			if strings.Contains(string(value), secret) || strings.Contains(string(value), "hidden") {
				t.Errorf("stored in the clear: %s", value)
			}
		})
		w.Stop()
		w.SealWith(2)
		if _, err := w.Update(w.ctx, ann, "a", change{Target: hook("a")}); !errors.Is(err, api.ErrConflict) {
			t.Errorf("a change drops secrets that this node cannot open: %v", err)
		}
		w.SealWith(2, 1)
		for _, want := range []int{1, 0} {
			if n, err := w.Group.Reseal(w.ctx); n != want || err != nil {
				t.Errorf("%d are sealed again, want %d: %v", n, want, err)
			}
		}
		w.SealWith(2)
		w.Start()

		var got []target.Secrets
		w.Answer(func(_ context.Context, to opened, _ []feed.Message) (int, error) {
			got = append(got, to.Secrets)
			return 0, errDown
		})
		for _, name := range []string{"a", "unsaved"} {
			if result, err := w.Test(w.ctx, ann, name, hook("a")); err != nil || result.Delivered || result.Error != "down" {
				t.Errorf("%+v, %v", result, err)
			}
		}
		if got[0].Secret != secret || got[0].Headers["Authorization"] != "Bearer hidden" || got[1].Secret == secret || got[1].Headers != nil {
			t.Errorf("the tests had the secrets %+v", got)
		}
	})
}

func TestRestoredSubscriptionIsPaused(t *testing.T) {
	scenario(t, feed.Retention{}, func(w *world) {
		w.add("a")
		w.eachDefinition(func(key, value []byte) {
			paused, _, err := system.PauseRestored(key, value)
			again, _, _ := system.PauseRestored(key, paused)
			other, _, _ := system.PauseRestored([]byte("acme\x00decoder\x00subscription"), value)
			if err != nil || !strings.Contains(string(paused), `"paused":"the server was restored`) || again != nil || other != nil {
				t.Errorf("%q, then %q; of another kind %q: %v", paused, again, other, err)
			}
		})
	})
}

func TestIsPausedByPerson(t *testing.T) {
	for reason, want := range map[string]bool{"acme/ann has paused it": true, "410 Gone: ann has paused it": false, "restored": false, "": false} {
		if s := (subscriptions.Status{PauseReason: reason}); subscriptions.IsPausedByPerson(&s) != want {
			t.Errorf("%q: want %t", reason, want)
		}
	}
}
