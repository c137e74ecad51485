package schedules_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
	"dormouse/internal/testkit/storetest"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/service/campaigns"
	"dormouse/node/service/definitions"
	"dormouse/node/service/fleet/fleettest"
	"dormouse/node/service/schedules"
	"dormouse/node/service/selections/selectionstest"
)

const tenant = access.Management

var (
	noKey api.IdempotencyKey
	ann   = &access.Principal{Tenant: tenant, Home: tenant, User: "ann", Permissions: access.AllPermissions}
)

// world is an in-memory node on a simulated clock. It fails the test as soon as a device has two open operations.
type world struct {
	*testing.T
	node      *fleettest.Node
	group     *system.Group
	bulk      *campaigns.Service
	schedules *schedules.Service
	stops     []func()

	editor       atomic.Pointer[access.User] // nil if ann has been removed
	losesAnswers atomic.Int32                // the number of commits that are still to be reported as lost
}

func scenario(t *testing.T, play func(w *world)) {
	synctest.Test(t, func(t *testing.T) {
		passUntil(time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC))
		w := &world{T: t}
		w.editor.Store(&access.User{Tenant: tenant, Name: "ann", Enabled: true, Roles: access.AllRoles})
		w.install(new(storetest.Store))
		w.start()
		defer w.stop()
		play(w)
	})
}

func pass(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

func passUntil(t time.Time) { pass(time.Until(t)) }

func (w *world) ok(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// install replaces the node by one that has been restored from the given store.
func (w *world) install(backup *storetest.Store) {
	w.node = fleettest.New(w.T)
	for _, shard := range []ids.Shard{ids.System, 0, 1, 2, 3} {
		for _, class := range wire.StateClasses {
			w.ok(wire.EachRecord(backup, shard, class, nil, func(key, value []byte) error {
				w.node.Store.Put(shard, class, key, value)
				if class != wire.ClassDefinition {
					return nil
				}
				paused, _, err := system.PauseRestored(key, value)
				if paused != nil {
					w.node.Store.Put(shard, class, key, paused)
				}
				return err
			}))
		}
	}
	w.node.Door.Open(w)
	w.group = system.New(system.Options{Store: systemStore{w.node.Store}, Door: w.node.Door})
}

// start runs new services, as a new leader does. Any earlier ones keep running until stop is called.
func (w *world) start() {
	n := w.node
	w.bulk = campaigns.New(campaigns.Options{
		Door: n.Door, State: n.Store, Logger: n.Door.Logger, Fleet: func(tenant string) campaigns.Fleet { return n.Fleet.In(tenant) },
		Selections: selectionstest.On(n.Fleet.In("")),
	})
	w.schedules = schedules.New(schedules.Options{
		Group: w.group, Bulk: w.bulk, Users: w, Selections: selectionstest.On(n.Fleet.In("")),
		Tenants: func() ([]string, error) { return []string{""}, nil }, Suspended: func() map[string]bool { return nil },
	})
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	for _, run := range []func(context.Context){w.bulk.Run, w.schedules.Run} {
		running.Go(func() { run(ctx) })
	}
	w.stops = append(w.stops, cancel, running.Wait)
}

func (w *world) stop() {
	for _, stop := range w.stops {
		stop()
	}
	w.stops = nil
}

// upAt lets an outage last until the given time, and then runs the node for a minute.
func (w *world) upAt(t time.Time) {
	w.stop()
	passUntil(t)
	w.start()
	pass(time.Minute)
}

type systemStore struct{ *storetest.Store }

func (systemStore) Lead() (uint64, bool) { return 1, true }

func (s systemStore) Propose(_ uint64, b *wire.Batch, done func(error)) {
	s.Apply(ids.System, b)
	go done(nil)
}

// Self implements schedules.Users.
func (w *world) Self(*access.Principal) (access.User, error) {
	if u := w.editor.Load(); u != nil {
		return *u, nil
	}
	return access.User{}, api.ErrNotFound
}

// Tenant implements schedules.Users.
func (w *world) Tenant(*access.Principal, string) (access.Tenant, error) {
	return access.Tenant{Status: access.Active}, nil
}

// CheckGrants implements schedules.Users. The world has no settings for single sign-on.
func (w *world) CheckGrants(u *access.User) error {
	if u.IsExternal() {
		return access.ErrUnauthorized
	}
	return nil
}

// Leads implements owner.Gate.
func (w *world) Leads(ids.Shard) bool { return true }

// Post implements owner.Gate.
func (w *world) Post(id ids.Endpoint, ev endpoint.Event) error {
	err := w.node.Post(id, ev)
	open := map[string]bool{}
	for _, r := range w.node.Store.Records(wire.ClassActive) {
		device := string(r.Key[:8])
		if open[device] {
			w.Errorf("at %s, the device %x has two open operations", time.Now(), device)
		}
		open[device] = true
	}
	return err
}

// Do implements owner.Gate.
func (w *world) Do(shard ids.Shard, turn func(time.Time, *endpoint.Shard, *endpoint.Effects), failed func(error)) error {
	return w.node.Do(shard, func(now time.Time, s *endpoint.Shard, fx *endpoint.Effects) {
		turn(now, s, fx)
		if w.losesAnswers.Load() == 0 {
			return
		}
		w.losesAnswers.Add(-1)
		for i, reply := range fx.Replies {
			fx.Replies[i] = func(error) { reply(endpoint.ErrElsewhere) }
		}
	}, failed)
}

// addMeter adds an LwM2M device that never wakes up.
func (w *world) addMeter(name string) ids.Object {
	d, _, err := provision.Parse(fmt.Appendf(nil, `{"endpointId":%q,"securityMode":"NO_SEC"}`, name), w.node.Fleet.Rules())
	w.ok(err)
	id, err := w.node.Fleet.Register(w.Context(), d, noKey)
	w.ok(err)
	return id
}

func (w *world) addObject(body string) ids.Object {
	change, err := platform.ParseObjectChange([]byte(body))
	w.ok(err)
	m, err := w.node.Fleet.CreateObject(w.Context(), change, noKey)
	w.ok(err)
	return m.ID
}

func (w *world) addGroup(name string, members ...ids.Object) ids.Object {
	id := w.addObject(fmt.Sprintf(`{"name":%q,"c8y_IsDeviceGroup":{}}`, name))
	for _, m := range members {
		w.ok(w.node.Fleet.AddChild(w.Context(), id, platform.ChildAssets, m))
	}
	return id
}

func (w *world) removeGroup(id ids.Object) {
	var keepMembers api.Cascade
	w.ok(w.node.Fleet.DeleteObject(w.Context(), id, keepMembers))
}

func (w *world) tryCreate(by *access.Principal, c schedules.Change) error {
	return w.save(w.schedules.DraftNew(w.Context(), by, c))
}

func (w *world) tryUpdate(by *access.Principal, c schedules.Change) error {
	return w.save(w.schedules.DraftChange(w.Context(), by, "night", c))
}

func (w *world) save(draft definitions.Draft[schedules.Schedule], err error) error {
	if err == nil {
		_, err = draft.Save(w.Context(), nil)
	}
	return err
}

// nightly returns the schedule "night", which runs at 02:30 in Berlin. Its commands outlast the next run.
func nightly(filter string) schedules.Change {
	return schedules.Change{
		Name: "night", Command: new("read /3/0/9"), Filter: &filter, Cron: new("30 2 * * *"), TimeZone: new("Europe/Berlin"), ExpiresAfter: new("300d"),
	}
}

func (w *world) create(c schedules.Change) {
	w.Helper()
	w.ok(w.tryCreate(ann, c))
}

func (w *world) update(c schedules.Change) {
	w.Helper()
	w.ok(w.tryUpdate(ann, c))
}

func (w *world) get() schedules.Schedule {
	w.Helper()
	s, err := w.schedules.Get(w.Context(), tenant, "night")
	w.ok(err)
	return s
}

func (w *world) runNow() schedules.Run {
	w.Helper()
	run, err := w.tryRun(noKey)
	w.ok(err)
	pass(5 * time.Second)
	return run
}

// runs returns all runs, newest first.
func (w *world) runs() (all []schedules.Run) {
	w.Helper()
	for page := (api.Page{Size: 100}); ; {
		list, err := w.schedules.Runs(w.Context(), tenant, "night", page)
		w.ok(err)
		all = append(all, list.Items...)
		page.Cursor = list.Cursor
		if page.Cursor == "" {
			return all
		}
	}
}

// expect compares the summaries of the runs, newest first.
func (w *world) expect(want ...string) {
	w.Helper()
	var got []string
	for _, run := range w.runs() {
		got = append(got, run.Summary())
	}
	if fmt.Sprintf("%q", got) != fmt.Sprintf("%q", want) {
		w.Fatalf("the runs are %q, want %q", got, want)
	}
}

// tryRun plans and starts a run of the schedule "night".
func (w *world) tryRun(key api.IdempotencyKey) (schedules.Run, error) {
	p, err := w.schedules.PlanRun(w.Context(), ann, "night")
	if err != nil {
		return schedules.Run{}, err
	}
	return w.schedules.RunNow(w.Context(), ann, &p, key)
}
