// Package historymodel mixes everything that moves readings into and out of a simulated node, kills the node in the
// middle of it, and compares the readings and their archive with a model after each step.
//
// HISTORY_SEEDS=n runs n scenarios. A seed fixes the choices of a scenario, but the shards of a request work
// concurrently, so a kill may hit another commit when the seed is repeated.
package historymodel

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/seedtest"
	"dormouse/internal/testkit/storetest"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/telemetry"
)

const (
	day           = 24 * time.Hour
	stepsPerSeed  = 60
	usualRetained = 400 * day
)

var (
	tenants     = []string{access.Management, "water"}
	names       = []string{"a", "b", "c"}
	seriesNames = []string{"heat.now", "heat.max"}
	start       = time.Date(2027, 3, 1, 0, 0, 0, 0, time.UTC)
)

func TestReadingsFollowTheModel(t *testing.T) {
	seeds := 12
	if testing.Short() {
		seeds = 1
	}
	if text := os.Getenv("HISTORY_SEEDS"); text != "" {
		seeds = must(strconv.Atoi(text))
	}
	interrupted := map[string]int{}
	for range seeds {
		seed := seedtest.Next(t)
		t.Run(fmt.Sprint("SEED=", seed), func(t *testing.T) {
			inBubble(t, func(t *testing.T) { runScenario(t, seed, interrupted) })
		})
	}
	t.Log("the requests that were interrupted:", interrupted)
}

func inBubble(t *testing.T, test func(*testing.T)) {
	// The pooled compressors of Parquet have channels, which belong to one bubble. Two collections empty a pool.
	runtime.GC()
	runtime.GC()
	synctest.Test(t, test)
}

func TestATenantCannotEraseTheArchiveOfAnotherTenantsDevice(t *testing.T) {
	owner := claim{access.Management, "a"}
	eraser := owner.other()
	create := func(w *world, c claim) {
		for !w.model.owns(c) {
			w.create(c)
		}
	}
	move := func(w *world, from claim) {
		w.check(w.node.fleetOf(from.tenant).MoveDevice(w.node.ctx, w.node.id(from.name), from.other().tenant))
		w.model.move(from, from.other().tenant, time.Now().UnixMilli())
	}
	remove := func(w *world) {
		w.check(w.node.fleetOf(eraser.tenant).DeleteObject(w.node.ctx, w.node.id(eraser.name), api.Cascade{}))
		w.model.remove(eraser, false)
		<-time.After(time.Second)
	}
	for name, returnToOwner := range map[string]func(*world){
		"the device is given back":     func(w *world) { move(w, eraser) },
		"the owner has a new device":   func(w *world) { remove(w); create(w, owner) },
		"the owner is given a new one": func(w *world) { remove(w); create(w, eraser); move(w, eraser) },
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				w := newWorld(t, 1, map[string]int{})
				create(w, owner)
				move(w, owner)
				returnToOwner(w)
				w.check(w.post(owner.name, "rd", lwm2m.FormatLink, "</3303/0>", coap.Created, "ep=a", "lwm2m=1.1"))
				w.check(w.post(owner.name, "dp", lwm2m.FormatSenMLJSON, fmt.Sprintf(`[{"n":"/3303/0/5700","v":7,"t":%d}]`, start.Add(-day).Unix()), coap.Changed))
				w.model.upload(owner, cell{"heat.now", start.Add(-day).UnixMilli()}, 7)
				w.runArchive()
				service := w.node.eraserOf(eraser.tenant)
				plan, err := service.PlanErasureOfName(w.node.ctx, eraser.name, api.ErasureRequest{Until: start})
				w.check(err)
				_, err = service.Apply(w.node.ctx, plan, withoutAudit)
				w.check(err)
				w.model.cutoffs[eraser] = start.UnixMilli()
				w.runArchive() // it fails if the row is gone
			})
		})
	}
}

type world struct {
	t      *testing.T
	random *rand.Rand
	node   *node
	model  *model

	retained    map[string]*atomic.Int64 // by the stored name of the tenant, as a time.Duration
	backups     []backup
	postponed   []request // interrupted requests that a later step may repeat
	temporary   string    // the folder of imports
	archive     string
	values      int64 // the last value that was made up
	messages    uint16
	nodeRandom  atomic.Uint32
	story       []string
	interrupted map[string]int
}

type backup struct {
	store *storetest.Store
	time  time.Time
	model *model
}

// request is something that a user or a device asks of the node.
type request struct {
	kind, details string
	// applies reports whether the request makes sense in the present state. If it is nil, it always does.
	applies func() bool
	send    func(ctx context.Context) error
	apply   func(m *model)
	// verify checks the response to a request that has not been interrupted. It may be nil.
	verify func()
	// isPiecemeal says that an interruption may leave any of the cells changed, and the others as they were.
	isPiecemeal bool
	// needsRepeating says that the model has no state for an interrupted request.
	needsRepeating bool
}

func runScenario(t *testing.T, seed uint64, interrupted map[string]int) {
	w := newWorld(t, seed, interrupted)
	for range stepsPerSeed {
		w.step()
	}
	w.runArchive()
}

func newWorld(t *testing.T, seed uint64, interrupted map[string]int) *world {
	<-time.After(time.Until(start))
	w := &world{
		t: t, random: rand.New(rand.NewPCG(seed, 0)), temporary: t.TempDir(), archive: t.TempDir(), interrupted: interrupted,
		retained: map[string]*atomic.Int64{},
		model:    &model{devices: map[string]device{}, cutoffs: map[claim]int64{}, moves: map[claim]move{}, oldest: map[string]int64{}},
	}
	store := new(storetest.Store)
	for _, id := range tenants {
		record := access.Tenant{ID: id, Status: access.Active, Created: start}
		store.Put(ids.System, wire.ClassTenant, access.TenantKey(id), record.Append(nil))
		w.retained[access.Stored(id)] = new(atomic.Int64)
		w.retained[access.Stored(id)].Store(int64(usualRetained))
	}
	w.startNode(store)
	t.Cleanup(func() {
		w.node.stop()
		<-time.After(time.Hour) // what a killed node has left running gives up
	})
	w.noteRetention()
	return w
}

func (w *world) kept(tenant string, now time.Time) telemetry.Kept {
	return telemetry.KeptSince(now.Add(-time.Duration(w.retained[tenant].Load())))
}

// noteRetention tells the model what has expired by now.
func (w *world) noteRetention() {
	for _, id := range tenants {
		w.model.oldest[id] = w.kept(access.Stored(id), time.Now()).Since[0]
	}
	w.model.noteExpired()
}

// perform sends a request, and interrupts a third of all requests.
func (w *world) perform(r request) {
	if r.applies != nil && !r.applies() {
		return
	}
	w.logf("%s %s", r.kind, r.details)
	after := w.model.clone()
	r.apply(after)
	after.noteExpired()
	ctx, cancel := context.WithCancel(w.node.ctx)
	defer cancel()
	if w.oneIn(3) {
		w.interrupt(ctx, cancel, r, after)
		return
	}
	w.check(r.send(ctx))
	if r.verify != nil {
		r.verify()
	}
	w.model = after
	w.compare()
}

// interrupt sends a request with a fault, and restarts the node. The request is repeated at once, later or never.
func (w *world) interrupt(ctx context.Context, cancel func(), r request, after *model) {
	f := &fuse{fault: fault(w.random.IntN(int(faults))), cancel: cancel}
	commits := w.random.Int64N(1 + w.random.Int64N(8))
	f.commitsLeft.Store(commits)
	w.node.fuse.Store(f)
	err := r.send(ctx)
	synctest.Wait()
	isInterrupted := f.commitsLeft.Load() < 0
	w.logf("  with %s commit %d (reached: %t), and the result %v; restart", f.fault, commits+1, isInterrupted, err)
	w.restart(time.Second)
	if isInterrupted {
		w.interrupted[r.kind]++
	} else {
		w.check(err)
	}
	switch {
	case err == nil && r.isPiecemeal:
		w.model = after
	case r.isPiecemeal:
		w.adoptPieces(after)
	case r.needsRepeating && err != nil:
		w.logf("  repeated")
		w.check(r.send(w.node.ctx))
		w.model = after
	case err == nil || w.hasTakenEffect(after):
		w.model = after
	}
	switch w.random.IntN(4) {
	case 0: // the next step comes before the background work
	case 1:
		w.perform(r)
	default:
		w.compare()
		w.postponed = append(w.postponed, r)
	}
}

func (w *world) oneIn(n int) bool { return w.random.IntN(n) == 0 }

func pick[T any](w *world, all ...T) T { return all[w.random.IntN(len(all))] }

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func (w *world) logf(format string, args ...any) {
	w.story = append(w.story, fmt.Sprintf(format, args...))
}

func (w *world) failf(format string, args ...any) {
	w.t.Helper()
	w.t.Fatalf("%s\nafter these steps:\n%s", fmt.Sprintf(format, args...), strings.Join(w.story, "\n"))
}

func (w *world) check(err error) {
	w.t.Helper()
	if err != nil {
		w.failf("%v", err)
	}
}

func show(ms int64) string { return time.UnixMilli(ms).UTC().Format("Jan02T15:04:05") }

func (c cell) String() string { return c.series + "@" + show(c.time) }

func (c claim) String() string { return c.tenant + "/" + c.name }

func (r reading) String() string { return fmt.Sprintf("%s:%s=%d", r.name, r.cell, r.value) }
