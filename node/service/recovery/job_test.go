package recovery_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"testing"
	"time"

	"dormouse/actors/desired"
	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/seedtest"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/scope"
	"dormouse/node/service/recovery"
)

func change(text string) platform.ObjectChange { return must(platform.ParseObjectChange([]byte(text))) }

// addHistory gives a device readings, an event with a file, a cleared alarm and an open one.
func (w *world) addHistory(id ids.Object) {
	ctx := w.t.Context()
	for i, hoursAgo := range []int{5000, 30, 30, 1} {
		w.measure(id, "total", hoursAgo, int64(i+1))
	}
	event := must(w.data.CreateEvent(ctx, platform.Event{Source: id, Type: "visit", Text: "Read by hand", Time: time.Now().Add(-40 * time.Hour)}))
	file := must(w.data.NewEventFile(ctx, event.ID, false))
	must(file.Write(bytes.Repeat([]byte("photo"), 60_000)))
	must(file.Finish(ctx, "dial.jpg", "image/jpeg"))
	raise := func(kind string, ago time.Duration) platform.Alarm {
		return must(w.data.CreateAlarm(ctx, platform.Alarm{Source: id, Type: kind, Text: kind, Severity: series.Major, Status: series.Active, Time: time.Now().Add(-ago)}))
	}
	raise("leak", 50*time.Hour)
	raise("frost", 60*time.Hour)
	must(w.data.UpdateAlarm(ctx, raise("frost", 55*time.Hour).ID, platform.AlarmChange{Status: series.Cleared}))
}

// history returns all that the API shows of a device's past.
func (w *world) history(id ids.Object) string {
	ctx := w.t.Context()
	page := api.Page{Size: 100}
	filter := api.ReportFilter{Sources: []ids.Object{id}}
	text := fmt.Sprintln(must(w.data.Measurements(ctx, api.MeasurementFilter{Source: id, HasSource: true}, page)).Items)
	for _, event := range must(w.data.Reported(ctx, filter, page)).Items {
		content := must(io.ReadAll(must(w.data.EventFile(ctx, event.ID)).Bytes))
		text += fmt.Sprintln(event, len(content), string(content[len(content)-5:]))
	}
	for _, alarm := range must(w.data.Alarms(ctx, api.AlarmFilter{ReportFilter: filter}, page)).Items {
		text += fmt.Sprintln(must(w.data.Alarm(ctx, alarm.ID)))
	}
	return text
}

func TestADeviceReturnsAsItWas(t *testing.T) {
	inWorld(t, func(w *world) {
		ctx := w.t.Context()
		old := w.add(meter("old"), "South/Hill", "Billing")
		id := w.add(meter("m"))
		must(w.Fleet.UpdateObject(ctx, old, change(`{"name":"Mill Lane 4","type":"water","maxFlow":12,"dormouse_Attributes":{"customer":"4711"}}`)))
		w.step(w.Fleet.KeepProfile(ctx, old, desired.Revision{Profile: "standard", Number: 3}, true))
		must(w.Fleet.Replace(ctx, old, id, time.Time{}))
		w.edit(w.Fleet, "m", `{"registrationLifetime":7200}`)
		w.step(w.Fleet.AddExternalID(ctx, platform.ExternalID{Type: "billing", ID: "B-1", Object: id}))
		agent := must(w.Fleet.CreateObject(ctx, change(`{"name":"pump","c8y_IsDevice":{}}`), api.IdempotencyKey{})).ID
		w.step(w.Fleet.AddChild(ctx, id, platform.ChildDevices, agent))
		w.addHistory(id)
		w.addHistory(agent)
		show := func() string {
			pump := must(w.Fleet.Object(ctx, agent))
			return fmt.Sprintln(
				must(w.Fleet.Object(ctx, id)), must(w.Fleet.Object(ctx, old)), must(w.Fleet.Registration(ctx, id)), w.paths(id), w.paths(old),
				*must(w.Fleet.Replacement(ctx, id)).Replaces, *must(w.Fleet.Replacement(ctx, old)).ReplacedBy, must(w.Fleet.DesiredState(ctx, id)).Revision,
				must(w.Fleet.ExternalID(ctx, "billing", "B-1")), w.history(id), pump.Name, pump.Fragments, w.history(agent),
			)
		}
		want := show()
		must(w.Fleet.CreateOperation(ctx, platform.NewOperation{Device: id, Text: "read /3/0"}, api.IdempotencyKey{}))
		w.backUp()
		w.remove(w.group("South"))

		report := w.run(w.job(), recovery.Selection{Groups: []string{"south"}})
		w.equal("the devices", show(), want)
		w.equal("the keys", w.describe("m")+", "+w.describe("old"), "first open, first suspended")
		w.equal("operations", w.Store.Count(wire.ClassOperation, wire.ClassActive), 0)
		w.equal("groups", len(report.Groups), 2)
		w.equal("the history", report.History, recovery.HistoryResult{Devices: 3, Readings: 8, Reports: 5})
		w.equal("a second run", w.run(w.job(), all).Devices, map[recovery.Status]int64{recovery.Exists: 3})
	})
}

func TestGroupsReturnWithoutTheAccessOfUsers(t *testing.T) {
	inWorld(t, func(w *world) {
		ctx := w.t.Context()
		id := w.add(meter("m"), "South/Hill")
		south := w.group("South")
		empty := w.group("South/Empty")
		must(w.Fleet.UpdateObject(ctx, south, change(`{"note":"by the river"}`)))
		assigned := access.LimitTo(must(scope.LookUpGroup(ctx, w.Fleet, south)), must(scope.LookUpGroup(ctx, w.Fleet, w.group("South/Hill"))))
		visible := func() int { return len(must(w.Fleet.ResolveScope(ctx, assigned)).Groups()) }
		w.equal("groups in the scope", visible(), 3)
		w.backUp()
		w.remove(south)

		w.run(w.job(), recovery.Selection{Groups: []string{"South"}})
		w.equal("the paths", fmt.Sprint(w.paths(id), w.paths(empty)), "[South/Hill] [South]")
		w.equal("the note", string(must(w.Fleet.Object(ctx, south)).Fragments.Get("note")), `"by the river"`)
		w.equal("groups in the scope", visible(), 0)
	})
}

func TestADeviceJoinsOnlyAGroupThatStandsForItsOwn(t *testing.T) {
	for name, c := range map[string]struct {
		meanwhile func(w *world, south ids.Object)
		want      string
		groups    int
	}{
		"renamed": {func(w *world, south ids.Object) {
			w.deleteDevice()
			must(w.Fleet.UpdateObject(w.t.Context(), south, change(`{"name":"Coast"}`)))
		}, "[Coast]", 1},
		"created again by a user": {func(w *world, south ids.Object) {
			w.remove(south)
			must(w.Fleet.CreateObject(w.t.Context(), change(`{"name":"South","c8y_IsDeviceGroup":{}}`), api.IdempotencyKey{}))
		}, "[South]", 1},
		"its ID belongs to an unrelated group": {func(w *world, south ids.Object) {
			w.remove(south)
			must(w.Fleet.UpdateObject(w.t.Context(), w.group("South"), change(`{"name":"Other customer"}`)))
		}, "[South]", 2},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				id := w.add(meter("m"), "South")
				w.backUp()
				c.meanwhile(w, w.group("South"))
				w.run(w.job(), recovery.Selection{Devices: []string{"m"}})
				w.equal("the paths", w.paths(id), c.want)
				w.equal("groups", len(must(w.Fleet.GroupTree(w.t.Context()))), c.groups)
			})
		})
	}
}

func TestExistingDevicesGetHistoryOnlyOnRequest(t *testing.T) {
	inWorld(t, func(w *world) {
		id := w.add(meter("m"), "South")
		w.measure(id, "total", 3, 1)
		w.measure(id, "total", 2, 2)
		w.measure(id, "flow", 2, 3)
		w.backUp()
		w.deleteDevice()
		w.addWithOtherKey()
		w.measure(id, "total", 2, 20)

		w.run(w.job(), all)
		w.equal("the readings", w.values(id), "20")
		j := w.job()
		j.FillsExisting = true
		w.equal("the history", w.run(j, all).History, recovery.HistoryResult{Devices: 1, Readings: 2, Present: 1})
		w.equal("the readings", w.values(id), "1 20 3")
		w.equal("the device", fmt.Sprint(w.describe("m"), w.paths(id)), "second open[]")
	})
}

func TestANameOfAnotherTenantGetsNothing(t *testing.T) {
	for name, take := range map[string]func(w *world) error{
		"moved": func(w *world) error { return w.Fleet.MoveDevice(w.t.Context(), w.id("m"), "other") },
		"added": func(w *world) error {
			w.deleteDevice()
			_, err := w.Fleet.In("other").Register(w.t.Context(), withoutSecurity("m"), api.IdempotencyKey{})
			return err
		},
		"only credentials": func(w *world) error {
			w.deleteDevice()
			_, _, err := w.Credentials.In("other").Add(w.t.Context(), platform.NewCredentials{Endpoint: "m", Identity: "x", Key: key("x").Bytes()}, false)
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.addHistory(w.add(meter("m"), "South"))
				w.backUp()
				w.step(take(w))
				w.remove(w.group("South"))
				before := fmt.Sprint(w.Store.Records(wire.StateClasses...))
				j := w.job()
				j.FillsExisting = true
				w.equal("the result", w.run(j, all).Devices, map[recovery.Status]int64{recovery.OtherTenant: 1})

				stream := append(w.id("m").Append([]byte{'D', 8}), 'E', 0)
				w.equal("accepted devices", must(j.Cluster.RecoverHistory(w.t.Context(), bytes.NewReader(stream), true)).Devices, 0)
				w.equal("the store is unchanged", fmt.Sprint(w.Store.Records(wire.StateClasses...)) == before, true)
			})
		})
	}
}

func TestTakenIdentitiesAndExternalIDsAreReported(t *testing.T) {
	inWorld(t, func(w *world) {
		w.add(meter("m"))
		name := platform.ExternalID{Type: "billing", ID: "B-1", Object: w.add(meter("n"))}
		w.step(w.Fleet.AddExternalID(w.t.Context(), name))
		w.backUp()
		w.deleteDevice()
		w.remove(name.Object)
		successor := meter("successor")
		successor.PSKID = "m"
		name.Object = w.add(successor)
		w.step(w.Fleet.AddExternalID(w.t.Context(), name))

		report := w.run(w.job(), all)
		w.equal("the result", report.Devices, map[recovery.Status]int64{recovery.Blocked: 1, recovery.Returns: 1})
		w.equal("devices with notes", len(report.Remarkable), 2)
		w.equal("the external ID", must(w.Fleet.ExternalID(w.t.Context(), "billing", "B-1")), name)
	})
}

func TestRepeatingCompletesOnlyTheDevicesThatWereBegun(t *testing.T) {
	random := seedtest.Rand(t)
	for range 5 {
		inWorld(t, func(w *world) {
			want := map[ids.Object]string{}
			for _, name := range []string{"a", "b", "c", "m"} {
				id := w.add(meter(name), "South")
				w.addHistory(id)
				want[id] = w.history(id)
			}
			w.backUp()
			w.remove(w.group("South"))
			for range 3 {
				j := w.job()
				j.Cluster = cutOff{j.Cluster, random.Int64N(900_000)}
				must(j.Preview(w.t.Context(), all))
				_, err := j.Run(w.confirming())
				w.equal("the run was interrupted", err != nil || !j.HasWork(must(j.Preview(w.t.Context(), all))), true)
				w.Restart()
			}
			w.deleteDevice()
			w.addWithOtherKey()
			want[w.id("m")] = "[]\n"

			w.run(w.job(), all)
			for id, history := range want {
				w.equal("the history", w.history(id), history)
			}
			w.equal("a further run", w.run(w.job(), all).Devices, map[recovery.Status]int64{recovery.Exists: 4})
			w.equal("files", w.Store.Count(wire.ClassFile), 3)
		})
	}
}

func TestErasedAndExpiredHistoryStaysAway(t *testing.T) {
	for name, cutoff := range map[string]func(until time.Time) (string, history.Cutoff){
		"in the tenant": func(until time.Time) (string, history.Cutoff) { return "", history.Cutoff{Until: until} },
		"after a move": func(until time.Time) (string, history.Cutoff) {
			return "other", history.Cutoff{Until: until, Former: []history.FormerTenant{{Left: time.Now(), Until: until}}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				id := w.add(meter("m"))
				w.addHistory(id)
				w.backUp()
				w.deleteDevice()
				tenant, c := cutoff(time.Now().Add(-10 * time.Hour))
				w.step(w.Do(w.Env.Shards.OfObject(id), func(_ time.Time, s *endpoint.Shard, fx *endpoint.Effects) {
					fx.Fail(s.Data().PutCutoff(tenant, id, &c, &fx.Batch))
				}, nil))
				w.advance(200 * 24 * time.Hour)

				w.equal("the history", w.run(w.job(), all).History, recovery.HistoryResult{Devices: 1, Readings: 1, Expired: 1, Erased: 4})
				w.equal("the readings", w.values(id), "4")
				w.equal("events, cleared alarms and files", w.Store.Count(wire.ClassReport, wire.ClassFile, wire.ClassBytes), 0)
				w.equal("open alarms, which erasing keeps", w.Store.Count(wire.ClassAlarm), 1)
			})
		})
	}
}

func TestTheErasureOfAnEarlierDeviceWithTheNameKeepsNothingAway(t *testing.T) {
	inWorld(t, func(w *world) {
		left := time.Now()
		w.advance(time.Second)
		id := w.add(meter("m"))
		w.measure(id, "volume", 5, 7)
		w.backUp()
		w.deleteDevice()
		c := history.Cutoff{Until: left, Former: []history.FormerTenant{{Left: left, Until: left}}}
		w.step(w.Do(w.Env.Shards.OfObject(id), func(_ time.Time, s *endpoint.Shard, fx *endpoint.Effects) {
			fx.Fail(s.Data().PutCutoff("other", id, &c, &fx.Batch))
		}, nil))
		w.run(w.job(), all)
		w.equal("the readings", w.values(id), "7")
	})
}

func TestASelectionMustExistInTheBackup(t *testing.T) {
	inWorld(t, func(w *world) {
		w.add(meter("m"), "North/Hill", "South/Hill")
		must(w.Fleet.In("other").Register(w.t.Context(), meter("foreign"), api.IdempotencyKey{}))
		w.backUp()
		for _, selection := range []recovery.Selection{
			{Devices: []string{"m", "n"}}, {Devices: []string{"foreign"}}, {Groups: []string{"East"}}, {Groups: []string{"Hill"}},
		} {
			_, err := w.job().Preview(w.t.Context(), selection)
			w.equal(fmt.Sprint(selection, " is refused"), err != nil, true)
		}
		_, err := w.job().Preview(w.t.Context(), recovery.Selection{Devices: []string{"n"}})
		w.equal("the error", err, "the backup of "+w.backup.Time.UTC().Format(time.RFC3339)+` has no device "n" in the tenant management. `+
			"If the deletion was before that time, name an older backup: in a directory, each backup has its own .json file")
		for _, selection := range []recovery.Selection{all, {Devices: []string{w.id("m").String()}}, {Groups: []string{"North/Hill"}}} {
			w.equal(fmt.Sprint(selection), w.run(w.job(), selection).Devices, map[recovery.Status]int64{recovery.Exists: 1})
		}
	})
}

func FuzzHistoryStream(f *testing.F) {
	shape := (&series.Shape{Type: "t", Series: []series.Series{{Fragment: "f", Name: "s"}}}).Append(nil)
	row := (&series.Row{Shape: 1, Values: []series.Number{series.Int(7)}}).Append([]byte{1})
	event := (&series.Event{File: &series.File{Size: 3}}).Append([]byte{1, 0})
	f.Add(wire.AppendText(append(wire.AppendText([]byte{'S'}, string(shape)), 'M'), string(row)))
	f.Add(append(wire.AppendText([]byte{'R'}, string(event)), "abc"...))
	f.Add([]byte{'M', 0xff, 0xff, 0xff, 0xff, 0x7f})
	f.Fuzz(func(t *testing.T, frames []byte) {
		inWorld(t, func(w *world) {
			stream := append(append(w.add(meter("m")).Append([]byte{'D', 8}), frames...), 'E', 0)
			_, err := w.job().Cluster.RecoverHistory(w.t.Context(), bytes.NewReader(stream), true)
			if err != nil && !errors.Is(err, api.ErrUnprocessable) && !errors.Is(err, api.ErrTooLarge) {
				w.t.Error(err)
			}
		})
	})
}
