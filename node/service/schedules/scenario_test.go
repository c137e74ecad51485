package schedules_test

import (
	"bytes"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"dormouse/actors/operations"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/campaigns"
	"dormouse/node/service/fleet/statusindex"
	"dormouse/node/service/retention"
	"dormouse/node/service/schedules"
)

// night returns when the schedule of the function nightly is due on a day in January.
func night(day int) time.Time { return time.Date(2027, 1, day, 1, 30, 0, 0, time.UTC) }

func TestEachRunSelectsAfreshAndEndsTheWaitingCommands(t *testing.T) {
	scenario(t, func(w *world) {
		w.addMeter("a")
		w.create(nightly("*"))
		w.upAt(night(2).Add(-30 * time.Second))
		w.expect("1 pending")
		w.addMeter("b")
		w.upAt(night(4).Add(59 * time.Minute))
		w.expect("2 pending", "missed", "1 failed")
		run := w.runNow()
		w.expect("2 pending", "2 failed", "missed", "1 failed")
		_, err := w.bulk.Update(w.Context(), run.BulkOperation, platform.BulkRequest{Ramp: new(5.0)}, "ann")
		if !errors.Is(err, api.ErrConflict) || run.StartedBy != "management/ann" {
			t.Errorf("changing the run %+v returns %v", run, err)
		}

		w.ok(w.schedules.Remove(w.Context(), ann, "night"))
		pass(time.Minute)
		if n := w.node.Store.Count(wire.ClassActive); n != 0 {
			t.Errorf("%d commands still wait", n)
		}
		for _, r := range w.node.Store.Records(wire.ClassBulk) {
			if kind := wire.BulkKind(r.Key[0]); kind == wire.BulkSchedule || kind == wire.BulkRun {
				t.Errorf("the record %q remains", r.Key)
			}
		}
	})
}

func TestCommandsExpireAtTheNextRunByDefault(t *testing.T) {
	scenario(t, func(w *world) {
		c := nightly("*")
		c.ExpiresAfter = nil
		w.create(c)
		b, err := w.bulk.Get(w.Context(), w.runNow().BulkOperation)
		if err != nil || !b.ExpiresAt().Equal(night(2)) {
			t.Errorf("the commands expire at %s: %v", b.ExpiresAt(), err)
		}
	})
}

func TestARepeatedRequestStartsOneRun(t *testing.T) {
	scenario(t, func(w *world) {
		w.addMeter("a")
		w.create(nightly("*"))
		pass(time.Minute)
		w.losesAnswers.Store(1)
		for _, want := range []error{api.ErrUnknown, nil} {
			_, err := w.tryRun(api.NewIdempotencyKey("runs", "one", nil))
			if !errors.Is(err, want) {
				t.Errorf("the error is %v, want %v", err, want)
			}
		}
		pass(time.Minute)
		w.expect("1 pending")
	})
}

func TestADeviceThatIsExecutingGetsNoSecondCommand(t *testing.T) {
	scenario(t, func(w *world) {
		w.addMeter("b")
		meter := w.addMeter("a")
		c := nightly("")
		c.Group = new(w.addGroup("North", meter).String())
		w.create(c)
		w.runNow()
		stored := w.node.Store.Records(wire.ClassOperation)[0]
		setStatus := func(status operations.Status) {
			op, err := operations.Parse([]byte(stored.Value))
			w.ok(err)
			op.Status = status
			w.node.Store.Put(w.node.Env.Shards.OfObject(meter), wire.ClassOperation, []byte(stored.Key), op.Append(nil))
		}
		setStatus(operations.Executing)
		w.runNow()
		w.runNow()
		w.expect("1 skipped", "1 skipped", "1 executing")
		setStatus(operations.Pending) // the device has fallen asleep without responding
		w.runNow()
		w.expect("1 pending", "1 skipped", "1 skipped", "1 failed")
	})
}

func TestFinishedOperationsOfARunLeaveTheIndexByStatus(t *testing.T) {
	for status, want := range map[operations.Status]int{operations.Executing: 2, operations.Failed: 1, operations.Successful: 0} {
		scenario(t, func(w *world) {
			meter := w.addMeter("a")
			w.create(nightly("*"))
			w.runNow()
			op, err := operations.Parse([]byte(w.node.Store.Records(wire.ClassOperation)[0].Value))
			w.ok(err)
			var b wire.Batch
			statusindex.Put(&b, op.ID, op.Status)
			op.Status = status
			operations.Save(&b, op)
			w.node.Store.Apply(w.node.Env.Shards.OfObject(meter), &b)
			pass(time.Minute)
			if n := w.node.Store.Count(wire.ClassOperationIndex); n != want {
				t.Errorf("an operation with the status %s has %d entries, want %d", status, n, want)
			}
		})
	}
}

func TestOnlyTheOperationsOfTheLastRunsAreKept(t *testing.T) {
	scenario(t, func(w *world) {
		w.addMeter("a")
		w.create(nightly("*"))
		for range campaigns.KeptRuns + 3 {
			w.runNow()
		}
		pass(time.Minute)
		jobs, err := w.bulk.List(w.Context(), api.BulkFilter{WithDeleted: true}, api.Page{Size: 100})
		if n := w.node.Store.Count(wire.ClassOperation); err != nil || n != campaigns.KeptRuns || len(jobs.Items) != n {
			t.Errorf("%d operations and %d bulk operations remain: %v", n, len(jobs.Items), err)
		}
		for i, run := range w.runs()[1:] {
			if isKept := i+1 < campaigns.KeptRuns; run.Summary() != "1 failed" || (run.BulkOperation != 0) != isKept {
				t.Errorf("the run is %+v with %s", run, run.Summary())
			}
		}
	})
}

func TestOnlyARetentionRuleDeletesTheOperationsOfKeptRuns(t *testing.T) {
	byDefault := retention.OperationPolicy{DefaultDays: 1}
	byRule := retention.OperationPolicy{Rules: []platform.RetentionRule{{Source: "*", Fragment: "*", MaximumAge: 1}}}
	for _, c := range []struct {
		policy    retention.OperationPolicy
		isRemoved bool
		wantLeft  int
	}{
		{byDefault, false, 2},
		{byRule, false, 1}, // the command of the second run is still waiting
		{byDefault, true, 0},
	} {
		scenario(t, func(w *world) {
			w.addMeter("a")
			paused := nightly("*")
			paused.Paused = new(true)
			w.create(paused)
			w.runNow()
			w.runNow()
			if c.isRemoved {
				w.ok(w.schedules.Remove(w.Context(), ann, "night"))
			}
			pass(time.Minute)
			w.upAt(night(4))
			expiry := retention.OperationExpiry{
				Door: w.node.Door, TenantOf: w.node.Fleet.TenantOfLocal, NeededIn: w.bulk.NeededOperations, OfKeptRuns: w.bulk.OperationsOfKeptRuns,
				Tenants: func() ([]string, error) { return []string{""}, nil },
				Policy:  func(string) (retention.OperationPolicy, error) { return c.policy, nil },
			}
			for shard := range ids.Shard(w.node.Env.Shards) {
				at, _ := w.node.Door.Led(shard)
				w.ok(expiry.Expire(w.Context(), at))
			}
			if left := w.node.Store.Count(wire.ClassOperation); left != c.wantLeft {
				t.Errorf("%+v: %d operations are left", c, left)
			}
		})
	}
}

func TestResumingNeedsThePermissionsOfTheFilter(t *testing.T) {
	scenario(t, func(w *world) {
		w.create(nightly("/3/0/9:<20"))
		bob := &access.Principal{Tenant: tenant, Home: tenant, User: "bob", Permissions: schedules.ChangePermissions}
		err := w.tryUpdate(bob, schedules.Change{Paused: new(true)})
		w.ok(err)
		err = w.tryUpdate(bob, schedules.Change{Paused: new(false)})
		if !errors.Is(err, access.ErrForbidden) || !w.get().Paused {
			t.Errorf("resuming without the permission to read data returns %v", err)
		}
	})
}

func TestNoRunStartsWithoutRightsOrGroups(t *testing.T) {
	changeEditor := func(change func(*access.User)) func(*world, ids.Object, ids.Object) {
		return func(w *world, _, _ ids.Object) {
			u := *w.editor.Load()
			change(&u)
			w.editor.Store(&u)
		}
	}
	for want, spoil := range map[string]func(w *world, north, tests ids.Object){
		"lacks the permission": changeEditor(func(u *access.User) { u.Roles = 0 }),
		"is disabled":          changeEditor(func(u *access.User) { u.Enabled = false }),
		"single sign-on":       changeEditor(func(u *access.User) { u.Identity.Subject = "ann" }),
		"been removed":         changeEditor(func(u *access.User) { u.Created = time.Now() }),
		"has been removed":     func(w *world, _, _ ids.Object) { w.editor.Store(nil) },
		`"North" has been`:     func(w *world, north, _ ids.Object) { w.removeGroup(north) },
		`"Tests" has been`:     func(w *world, _, tests ids.Object) { w.removeGroup(tests) },
	} {
		scenario(t, func(w *world) {
			north := w.addGroup("North", w.addMeter("a"))
			tests := w.addGroup("Tests")
			w.addGroup("South", w.addMeter("b"))
			w.create(nightly("group:North,South -group:Tests"))
			spoil(w, north, tests)
			blocked, err := w.schedules.Blocked(w.Context(), tenant)
			if err != nil || len(blocked) != 1 || !strings.Contains(blocked[0].Reason, want) || w.get().State != schedules.Blocked {
				t.Fatalf("%s: the blocked schedules are %+v: %v", want, blocked, err)
			}
			if _, err := w.tryRun(noKey); !errors.Is(err, api.ErrConflict) {
				t.Errorf("%s: a run by hand returns %v", want, err)
			}
			w.upAt(night(2))
			w.expect("blocked: " + blocked[0].Reason)
			if n := w.node.Store.Count(wire.ClassOperation); n != 0 {
				t.Errorf("%s: there are %d operations", want, n)
			}
		})
	}
}

func TestANewGroupDoesNotReplaceARemovedOne(t *testing.T) {
	for _, filter := range []string{"", "group:North/Ex", "-group:Ex"} {
		scenario(t, func(w *world) {
			id, err := w.node.Fleet.EnsureGroup(w.Context(), "North/Ex")
			w.ok(err)
			c := nightly(filter)
			wantPath := ""
			if filter == "" {
				c.Group = new(id.String())
				wantPath = "North/Ex"
			}
			w.create(c)
			w.removeGroup(id)
			w.update(schedules.Change{}) // saving while the group is missing does not forget it
			pass(time.Minute)
			_, err = w.node.Fleet.EnsureGroup(w.Context(), "North/Ex")
			w.ok(err)
			if s := w.get(); s.State != schedules.Blocked || !strings.Contains(s.Reason, `Ex" has been removed`) || s.GroupPath != wantPath || s.NextRuns != nil {
				t.Errorf("%q: with the new group, the schedule is %+v", filter, s)
			}
			w.update(schedules.Change{})
			if s := w.get(); s.State != schedules.Active {
				t.Errorf("%q: after saving, the schedule is %+v", filter, s)
			}
		})
	}
}

func TestRunsThatEndBeforeTheirLastDevice(t *testing.T) {
	for _, expiresAfter := range []string{"1h", "55s"} { // the next run or the expiry ends the run
		scenario(t, func(w *world) {
			w.addMeter("a")
			w.addMeter("b")
			c := nightly("*")
			c.Cron = new("* * * * *")
			c.Spacing = new("50s")
			c.ExpiresAfter = &expiresAfter
			w.create(c)
			w.addMeter("c")
			err := w.tryUpdate(ann, c)
			if !errors.Is(err, api.ErrUnprocessable) || !strings.Contains(err.Error(), "only 2 devices") {
				t.Errorf("saving the schedule for three devices returns %v", err)
			}
			pass(150 * time.Second)
			runs := w.runs()
			if n := runs[len(runs)-1].Devices; n.Failed != 3 || n.Skipped != 0 {
				t.Errorf("%s: the first run has the counts %+v", expiresAfter, n)
			}
			const want = "Run 1 ended before it had reached 1 of its 3 devices."
			blocked, err := w.schedules.Blocked(w.Context(), tenant)
			if err != nil || len(blocked) != 1 || !blocked[0].Partly || !strings.Contains(blocked[0].Reason, want) {
				t.Errorf("%s: the overview has %+v: %v", expiresAfter, blocked, err)
			}
			if warnings := w.get().Warnings; !strings.Contains(strings.Join(warnings, " "), want) {
				t.Errorf("%s: the warnings are %q", expiresAfter, warnings)
			}
		})
	}
}

func TestTheOverviewNamesASchedulePausedByARestore(t *testing.T) {
	scenario(t, func(w *world) {
		w.create(nightly("*"))
		w.stop()
		w.install(w.node.Store.Clone())
		w.start()
		blocked, err := w.schedules.Blocked(w.Context(), tenant)
		if err != nil || len(blocked) != 1 || !strings.Contains(blocked[0].Reason, "restore") {
			t.Errorf("the overview has %+v: %v", blocked, err)
		}
	})
}

func TestRejectedDefinitions(t *testing.T) {
	scenario(t, func(w *world) {
		for want, change := range map[string]func(*schedules.Change){
			"command: must not contain": func(c *schedules.Change) { c.Command = new("write /0/1/5 00112233") },
			"command: ":                 func(c *schedules.Change) { c.Command = new("reed /3") },
			"cron: ":                    func(c *schedules.Change) { c.Cron = new("nightly") },
			"timeZone: ":                func(c *schedules.Change) { c.TimeZone = new("Local") },
			"maxDelay: ":                func(c *schedules.Change) { c.MaxDelay = new("0s") },
			"either a group or a":       func(c *schedules.Change) { c.Group = new("4711") },
			"Nowhere":                   func(c *schedules.Change) { c.Filter = new("-group:Nowhere") },
		} {
			c := nightly("*")
			change(&c)
			err := w.tryCreate(ann, c)
			if !errors.Is(err, api.ErrUnprocessable) || !strings.Contains(err.Error(), want) {
				t.Errorf("%q is not in the error %v", want, err)
			}
		}
	})
}

func TestARunNamesItsSchedule(t *testing.T) {
	scenario(t, func(w *world) {
		w.create(nightly("*"))
		origin, err := w.bulk.Origin(w.runNow().BulkOperation)
		if err != nil || origin != `the schedule "night"` {
			t.Errorf("the origin is %s: %v", origin, err)
		}
	})
}

// An upgrade finds a schedule that an earlier release has saved.
func TestAStoredScheduleKeepsItsMisleadingTimes(t *testing.T) {
	scenario(t, func(w *world) {
		c := nightly("*")
		c.Cron = new("0 */48 * * *")
		err := w.tryCreate(ann, c)
		if !errors.Is(err, api.ErrUnprocessable) || !strings.Contains(err.Error(), "selects only 0") {
			t.Errorf("a new schedule gets the error %v", err)
		}
		w.create(nightly("*"))
		w.ok(wire.EachRecord(w.node.Store.Clone(), ids.System, wire.ClassDefinition, nil, func(key, value []byte) error {
			w.node.Store.Put(ids.System, wire.ClassDefinition, key, bytes.ReplaceAll(value, []byte("30 2 * * *"), []byte(*c.Cron)))
			return nil
		}))

		c.Command = new("read /3/0/0")
		_, err = w.schedules.CheckSave(w.Context(), ann, "night", c)
		w.ok(err)
		w.update(c)
		shown := w.get()
		if len(shown.Warnings) != 1 || !strings.Contains(shown.Warnings[0], "48 hours") || shown.NextRuns[1].Sub(shown.NextRuns[0]) != 24*time.Hour {
			t.Errorf("the schedule is shown as %+v", shown)
		}
		found, err := w.schedules.Misleading()
		if err != nil || len(found) != 1 || found[0].Name != "night" || found[0].Tenant != tenant {
			t.Errorf("the misleading schedules are %+v: %v", found, err)
		}
		err = w.tryUpdate(ann, schedules.Change{Cron: new("*/90 * * * *")})
		if !errors.Is(err, api.ErrUnprocessable) {
			t.Errorf("other misleading times get the error %v", err)
		}
	})
}

func TestSevenForSundayWaitsForTheUpgrade(t *testing.T) {
	scenario(t, func(w *world) {
		var isFinalized atomic.Bool
		w.stop()
		w.node.Door.Env.Level = func() format.Level {
			return map[bool]format.Level{false: format.Eighth, true: format.Ninth}[isFinalized.Load()]
		}
		w.start()
		c := nightly("*")
		c.Cron = new("0 3 * * 7")
		if err := w.tryCreate(ann, c); !errors.Is(err, format.ErrUpgrade) {
			t.Errorf("the error is %v", err)
		}
		isFinalized.Store(true)
		w.create(c)
		if shown := w.get(); shown.Cron != *c.Cron || shown.NextRuns[0].Weekday() != time.Sunday {
			t.Errorf("the schedule is shown as %+v", shown)
		}
	})
}
