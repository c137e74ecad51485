package campaignstest_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/service/campaigns"
	"dormouse/node/service/campaigns/campaignstest"
)

const read = `"operationPrototype":{"c8y_Command":{"text":"read /3/0/9"}}`

var noKey api.IdempotencyKey

// world is a node with a running service, on a simulated clock.
type world struct {
	*testing.T
	*campaignstest.Node
	jobs *campaigns.Service
	stop func()
}

func scenario(t *testing.T, play func(w *world)) {
	synctest.Test(t, func(t *testing.T) {
		pass(time.Until(time.Date(2026, 11, 1, 12, 0, 0, 0, time.UTC)))
		w := &world{T: t, Node: campaignstest.New(t)}
		w.jobs, w.stop = w.Start()
		play(w)
	})
}

func pass(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

func (w *world) ok(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// meters registers LwM2M devices that never call.
func (w *world) meters(prefix string, n int) (list []ids.Object) {
	for i := range n {
		d, _, err := provision.Parse(fmt.Appendf(nil, `{"endpointId":"%s-%d","securityMode":"NO_SEC"}`, prefix, i), w.Fleet.Rules())
		w.ok(err)
		id, err := w.Fleet.Register(w.Context(), d, noKey)
		w.ok(err)
		list = append(list, id)
	}
	return list
}

// relays creates devices whose operations the test ends, as their agent.
func (w *world) relays(n int) (list []ids.Object) {
	for range n {
		list = append(list, w.Object(`{"name":"relay","c8y_IsDevice":{}}`))
	}
	slices.Sort(list)
	return list
}

func (w *world) group(members ...ids.Object) ids.Object {
	id := w.Object(`{"name":"group","c8y_IsDeviceGroup":{}}`)
	for _, m := range members {
		w.ok(w.Fleet.AddChild(w.Context(), id, platform.ChildAssets, m))
	}
	return id
}

func byID(devices ...ids.Object) string {
	return `"deviceIds":` + strings.ReplaceAll(fmt.Sprint(devices), " ", ",")
}

func (w *world) request(members ...string) platform.BulkRequest {
	r, err := platform.ParseBulkRequest([]byte("{" + strings.Join(members, ",") + "}"))
	w.ok(err)
	return r
}

func (w *world) create(members ...string) int64 {
	w.Helper()
	b, err := w.jobs.Create(w.Context(), w.request(members...), "management/ann", noKey)
	w.ok(err)
	return b.ID
}

// expect holds a job against its two statuses and {pending executing successful failed all}.
func (w *world) expect(id int64, want string) platform.BulkDetails {
	w.Helper()
	b, err := w.jobs.Get(w.Context(), id)
	w.ok(err)
	if got := fmt.Sprint(b.Status, " ", b.GeneralStatus, " ", b.Progress); got != want {
		w.Fatalf("job %d is %s, want %s; %+v", id, got, want, b.Details)
	}
	return b.Details
}

// operations are those of a job, or all for 0.
func (w *world) operations(job int64) []platform.Operation {
	list, err := w.Fleet.Operations(w.Context(), api.OperationFilter{Bulk: job}, api.Page{Size: 2000})
	w.ok(err)
	return list.Items
}

// reached fails unless each of the devices has one operation, and no other device has any.
func (w *world) reached(job int64, want ...ids.Object) {
	w.Helper()
	var got []ids.Object
	for _, op := range w.operations(job) {
		got = append(got, op.Device)
	}
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		w.Fatalf("job %d has %d operations for %d devices:\n%v\n%v", job, len(got), len(want), got, want)
	}
}

func (w *world) report(op platform.Operation, status platform.Status, reason string) {
	_, err := w.Fleet.UpdateOperation(w.Context(), op.ID, platform.OperationChange{Status: status, Reason: reason})
	w.ok(err)
}

func (w *world) records() (n int) {
	for shard := range ids.Shard(w.Env.Shards) {
		w.ok(w.Env.State.Scan(shard, wire.ClassBulk, nil, nil, false, func(_, _ []byte) bool { n++; return true }))
	}
	return n
}

func TestFromScheduleToRetry(t *testing.T) {
	scenario(t, func(w *world) {
		relays := w.relays(4)
		id := w.create(byID(relays...), read, `"startDate":"2026-11-01T14:00:00+01:00","creationRamp":60`)
		pass(59 * time.Minute)
		w.expect(id, "ACTIVE SCHEDULED {4 0 0 0 4}")
		w.reached(id)
		pass(150 * time.Second)
		w.reached(id, relays[:2]...)
		w.stop()
		w.jobs, _ = w.Start() // a restart does not hurry the ramp
		pass(20 * time.Second)
		w.reached(id, relays[:2]...)
		w.expect(id, "IN_PROGRESS EXECUTING {4 0 0 0 4}")
		pass(2 * time.Minute)

		ops := w.operations(id)
		if op := ops[0]; op.Creator != "management/ann" || string(op.Fragments.Get("bulkOperationId")) != "1" {
			w.Errorf("an operation is %+v", op)
		}
		w.report(ops[0], platform.Successful, "")
		w.report(ops[1], platform.Failed, "stuck")
		w.report(ops[2], platform.Executing, "")
		w.expect(id, "COMPLETED EXECUTING_WITH_ERROR {1 1 1 1 4}")
		w.report(ops[2], platform.Failed, "stuck")
		w.ok(w.Fleet.DeleteOperation(w.Context(), ops[0].ID)) // its outcome is kept
		w.ok(w.Fleet.DeleteObject(w.Context(), relays[3], api.Cascade{}))
		if d := w.expect(id, "COMPLETED FAILED {0 0 1 2 3}"); d.Removed != 1 || d.Reasons["stuck"] != 2 || !d.Finished {
			w.Errorf("details %+v", d)
		}

		retry := w.create(`"failedParentId":1,"creationRamp":0`)
		pass(time.Second)
		w.reached(retry, relays[1:3]...)
		for _, op := range w.operations(retry) {
			w.report(op, platform.Successful, "")
		}
		pass(2 * time.Second) // lists have the worker's count
		list, err := w.jobs.List(w.Context(), api.BulkFilter{GeneralStatus: []string{"SUCCESSFUL"}}, api.Page{Size: 5})
		if err != nil || len(list.Items) != 1 || list.Items[0].ID != retry {
			w.Errorf("successful are %+v, %v", list.Items, err)
		}
	})
}

// A large job lists its devices by their stored states, so a count must store each change.
func TestCountStoresStates(t *testing.T) {
	scenario(t, func(w *world) {
		relay := w.relays(1)[0]
		id := w.create(byID(relay), read)
		pass(time.Second)
		key := relay.Append(wire.BulkKey(wire.BulkTarget, "", id))
		for _, step := range []struct {
			status platform.Status
			stored byte
		}{{platform.Executing, 2}, {platform.Successful, 3}} {
			w.report(w.operations(id)[0], step.status, "")
			pass(2 * time.Minute)
			record, found, err := w.Env.State.Get(w.Env.Shards.OfObject(relay), wire.ClassBulk, key, nil)
			if !found || record[1] != step.stored {
				w.Fatalf("%s is stored as %x, %v", step.status, record, err)
			}
		}
	})
}

// Writes and answers are lost, the service restarts, and a second one works on the same job
// as a deposed leader would.
func TestExactlyOnceUnderFaults(t *testing.T) {
	suite.Integration(t)
	for seed := range uint64(8) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			scenario(t, func(w *world) {
				devices := append(w.meters("meter", 30), w.relays(10)...)
				w.stop()
				id := w.create(byID(devices...), read, `"creationRamp":0.02`)
				w.Latency = 250 * time.Millisecond // so that both services read the same targets
				random := rand.New(rand.NewPCG(seed, 1))
				w.Inject(func() campaignstest.Fault { return campaignstest.Fault(max(0, random.IntN(12)-9)) })
				w.Start()
				for range 40 {
					_, stop := w.Start()
					pass(300 * time.Millisecond)
					stop()
				}
				w.Inject(nil)
				pass(time.Minute)
				w.reached(0, devices...)
				w.reached(id, devices...)
				w.expect(id, "COMPLETED EXECUTING {40 0 0 0 40}")
			})
		})
	}
}

func TestSelections(t *testing.T) {
	scenario(t, func(w *world) {
		w.Env.Config.MaxQueued = 10
		meters, valves, relays := w.meters("meter", 3), w.meters("valve", 2), w.relays(1)
		asset := w.Object(`{"name":"valve house"}`)
		nested := w.group(meters[0], asset, w.group(meters[0], meters[1], relays[0]))
		smart := w.Object(`{"c8y_IsDynamicGroup":{"invisible":{}},"c8y_DeviceQueryString":"$filter=(name eq 'valve*') $orderby=name"}`)
		for selection, want := range map[string][]ids.Object{
			byID(meters[2], meters[2]):             {meters[2]},
			`"filter":"valve state:neverSeen"`:     valves,
			`"filter":"*"`:                         slices.Concat(meters, valves),
			fmt.Sprintf(`"groupId":"%s"`, nested):  {meters[0], meters[1], relays[0]},
			fmt.Sprintf(`"groupId":%s`, smart):     valves,
			fmt.Sprintf(`"groupId":%s`, w.group()): nil,
		} {
			w.Log(selection)
			id := w.create(selection, read)
			pass(time.Second)
			w.reached(id, want...)
		}
	})
}

func TestRefusals(t *testing.T) {
	scenario(t, func(w *world) {
		meter := w.meters("meter", 1)[0]
		for body, want := range map[string]string{
			`"filter":"batery:<10",` + read:                                     "battery",
			`"filter":"sort:name",` + read:                                      "at least one condition",
			`"groupId":7,` + read:                                               "7 is not the ID of an existing device group",
			`"groupId":` + meter.String() + "," + read:                          "is not the ID of an existing device group",
			byID(meter, 7) + "," + read:                                         "the device 7 does not exist",
			`"failedParentId":9`:                                                "9 is not the ID of a bulk operation",
			`"filter":"*","operationPrototype":{"c8y_Command":{"text":"raed"}}`: "raed",
			`"filter":"*","operationPrototype":{"c8y_Relay":{}}`:                "c8y_Relay",
		} {
			_, err := w.jobs.Create(w.Context(), w.request(body), "", noKey)
			if verdict, sentence := api.Judge(err); verdict.Status != 422 || !strings.Contains(sentence, want) {
				w.Errorf("%s: %v, want %q", body, err, want)
			}
		}
		w.stop()
		if w.records() != 0 {
			w.Error("a refusal left records")
		}
	})
}

func TestOneDeviceDoesNotHoldUpOthers(t *testing.T) {
	scenario(t, func(w *world) {
		meters := w.meters("meter", 3)
		for range w.Env.Config.MaxQueued {
			w.create(byID(meters[0]), read)
		}
		id := w.create(byID(meters...), read, `"startDate":"2026-11-01T12:01:00Z"`)
		w.ok(w.Fleet.DeleteObject(w.Context(), meters[1], api.Cascade{}))
		pass(2 * time.Minute)
		w.expect(id, "COMPLETED EXECUTING_WITH_ERROR {1 0 0 1 2}")
		var got []string
		for page := (api.Page{Size: 1}); len(got) == 0 || page.Cursor != ""; {
			list, err := w.jobs.Devices(w.Context(), id, nil, page)
			w.ok(err)
			d := list.Items[0]
			got, page.Cursor = append(got, d.Status+" "+d.Name+" "+d.Failure), list.Cursor
		}
		if slices.Sort(got); !slices.Equal(got, []string{"FAILED meter-0 the device has reached the limit of 3 unfinished operations", "PENDING meter-2 ", "REMOVED  "}) {
			w.Errorf("devices %q", got)
		}
	})
}

func TestCancel(t *testing.T) {
	scenario(t, func(w *world) {
		relays := w.relays(5)
		id := w.create(byID(relays...), read, `"creationRamp":10`)
		pass(15 * time.Second)
		running := w.operations(id)[0]
		w.report(running, platform.Executing, "")
		w.ok(w.jobs.Cancel(w.Context(), id))
		if d := w.expect(id, "DELETED CANCELED {0 1 0 1 2}"); d.Skipped != 3 {
			w.Errorf("details %+v", d)
		}
		w.report(running, platform.Successful, "")
		pass(time.Minute)
		w.expect(id, "DELETED CANCELED {0 0 1 1 2}")
		w.reached(0, relays[:2]...)
	})
}

func TestUpdate(t *testing.T) {
	scenario(t, func(w *world) {
		relays := w.relays(5)
		w.create(byID(relays...), read, `"startDate":"2027-01-01"`)
		update := func(id int64, body string, wantID int64, wantErr error) {
			w.Helper()
			if b, err := w.jobs.Update(w.Context(), id, w.request(body), ""); b.ID != wantID || !errors.Is(err, wantErr) {
				w.Fatalf("%s: job %d, %v", body, b.ID, err)
			}
		}
		update(1, `"filter":"*"`, 0, api.ErrUnprocessable)
		update(1, `"startDate":"2026-01-01","creationRamp":10`, 1, nil)
		pass(15 * time.Second)
		update(1, `"note":"slow","creationRamp":10,`+read, 1, nil)
		update(1, `"creationRamp":0`, 2, nil)
		pass(2 * time.Second)
		w.expect(1, "DELETED CANCELED {2 0 0 0 2}")
		w.expect(2, "COMPLETED EXECUTING {3 0 0 0 3}")
		w.reached(0, relays...)
		update(2, `"creationRamp":5`, 0, api.ErrConflict)
	})
}

func TestIdempotencyKeyAndTenants(t *testing.T) {
	scenario(t, func(w *world) {
		r := w.request(byID(w.relays(2)...), read)
		for range 2 {
			if b, err := w.jobs.Create(w.Context(), r, "", api.NewIdempotencyKey("", "k", nil)); err != nil || b.ID != 1 {
				w.Fatalf("job %d, %v", b.ID, err)
			}
		}
		if _, err := w.jobs.Create(w.Context(), r, "", api.NewIdempotencyKey("", "k", []byte("other"))); !errors.Is(err, api.ErrKeyReused) {
			w.Errorf("another body: %v", err)
		}
		other := w.jobs.In("acme")
		if err := other.Cancel(w.Context(), 1); !errors.Is(err, api.ErrNotFound) {
			w.Errorf("another tenant cancels: %v", err)
		}
		if _, err := other.Create(w.Context(), r, "", noKey); !errors.Is(err, api.ErrUnprocessable) {
			w.Errorf("another tenant names the devices: %v", err)
		}
		pass(time.Second)
		if list, err := w.Fleet.In("acme").Operations(w.Context(), api.OperationFilter{Bulk: 1}, api.Page{Size: 5}); err != nil || len(list.Items) > 0 {
			w.Errorf("another tenant lists %v, %v", list.Items, err)
		}
		w.ok(w.jobs.DropAll(w.Context()))
		if pass(time.Minute); w.records() != 0 {
			w.Error("a removed tenant left records")
		}
	})
}

func TestLimits(t *testing.T) {
	suite.Integration(t)
	scenario(t, func(w *world) {
		later := byID(w.relays(1)...) + `,"startDate":"2027-01-01",` + read
		for range 201 {
			w.ok(w.jobs.Cancel(w.Context(), w.create(later)))
		}
		if pass(time.Minute); w.records() != 2*200 {
			w.Errorf("%d records are kept", w.records())
		}
		for range 100 {
			w.create(later)
		}
		if _, err := w.jobs.Create(w.Context(), w.request(later), "", noKey); !errors.Is(err, api.ErrLimit) {
			w.Errorf("one too many: %v", err)
		}
	})
}

func TestFirmwareIsLookedUpOnce(t *testing.T) {
	scenario(t, func(w *world) {
		w.meters("meter", 1)
		w.Object(`{"name":"meter","type":"c8y_Firmware","version":"2.0","url":"https://firmware.example.com/2"}`)
		w.Object(`{"name":"valve","type":"c8y_Firmware","version":"1","url":"https://firmware.example.com/v","c8y_Filter":{"type":"valve"}}`)
		for prototype, want := range map[string]string{
			`{"c8y_Firmware":{"name":"meter","version":"2.0"}}`: `{"c8y_Firmware":{"name":"meter","version":"2.0","url":"https://firmware.example.com/2"}}`,
			`{"c8y_Firmware":{"name":"meter","version":"2.1"}}`: `no version "2.1"`,

			`{"c8y_Firmware":{"name":"valve","version":"1","url":"https://firmware.example.com/v"}}`: `is for devices of type "valve"`,
		} {
			b, err := w.jobs.Create(w.Context(), w.request(`"filter":"*","startDate":"2027-01-01","operationPrototype":`+prototype), "", noKey)
			if got := fmt.Sprint(string(b.Prototype), err); !strings.Contains(got, want) {
				w.Errorf("%s: %s, want %s", prototype, got, want)
			}
		}
	})
}

func TestReplacedDeviceIsSkipped(t *testing.T) {
	scenario(t, func(w *world) {
		meters := w.meters("meter", 2)
		_, err := w.Fleet.Replace(w.Context(), meters[0], meters[1], time.Time{})
		w.ok(err)
		id := w.create(fmt.Sprintf(`"deviceIds":["%s","%s"],`, meters[0], meters[1]) + read)
		pass(time.Minute)
		if d := w.expect(id, "COMPLETED EXECUTING {1 0 0 0 1}"); d.Skipped != 1 {
			w.Errorf("%d devices are skipped", d.Skipped)
		}
	})
}
