// Package campaignsim tests campaigns in a simulation. The real service and the real endpoints of two nodes meet the
// simulated clients of bench/device, on a simulated clock, network and disk.
//
// The seed decides the devices and the faults. It does not decide the order of goroutines, so the tests
// expect only what holds in every order.
package campaignsim

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/storetest"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/campaigns"
	"dormouse/node/service/campaigns/rollout"
)

const day = 24 * time.Hour

// world is two nodes that share a disk, and their devices. Each node leads half of the shards.
type world struct {
	*testing.T
	seed  uint64
	disk  *storetest.Store
	nodes [2]atomic.Pointer[node]

	calls     atomic.Int64  // from one node to the other
	drawn     atomic.Uint32 // the last random number of a node
	quotaFull atomic.Bool

	mu      sync.Mutex // held during each turn of a node and each step of a device; guards what follows
	random  *rand.Rand
	over    bool
	replies []func() // are called at the end of locked
	meters  map[string]*meter
	faults  float64 // the share of turns that lose their write or their answer
	writes  int     // batches with records of campaigns
	peaks   peaks

	loseExecute bool // no such request reaches a device
}

// simulate runs a test that begins at noon UTC.
func simulate(t *testing.T, seed uint64, play func(w *world)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		<-time.After(time.Until(time.Date(2027, 3, 1, 12, 0, 0, 0, time.UTC)))
		w := &world{T: t, seed: seed, disk: new(storetest.Store), random: rand.New(rand.NewPCG(seed, 0)), meters: map[string]*meter{}}
		defer w.end()
		w.startNodes()
		play(w)
	})
}

func scenario(t *testing.T, play func(w *world)) { simulate(t, 1, play) }

func (w *world) end() {
	w.locked(func() { w.over = true })
	for i := range w.nodes {
		w.nodes[i].Load().stop()
	}
	if w.Failed() {
		w.Logf("seed %d, at %s", w.seed, time.Now().UTC())
	}
}

// locked runs f, and then the replies of its commits. Like a shard's loop, it runs no other event beside a reply.
func (w *world) locked(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
	replies := w.replies
	w.replies = nil
	for _, reply := range replies {
		reply()
	}
}

// after runs f under the lock, unless the test is over by then.
func (w *world) after(d time.Duration, f func()) *time.Timer {
	return time.AfterFunc(d, func() {
		w.locked(func() {
			if !w.over {
				f()
			}
		})
	})
}

func (w *world) pass(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

func (w *world) ok(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *world) expect(holds bool, format string, args ...any) {
	w.Helper()
	if !holds {
		w.Fatalf("not so: "+format, args...)
	}
}

var (
	ann   = &access.Principal{Tenant: "management", Home: "management", User: "ann"}
	noKey api.IdempotencyKey
	all   = api.Page{Size: platform.MaxPageSize}
)

// Members of plans. A later one replaces an earlier one of the same name.
const (
	oneWave  = `"canary":{"devices":0},"waves":[{"percent":100}]`
	noWatch  = `"watch":"0s"`
	tolerant = `"stop":{"least":100,"early":false}`
)

func firmwareOf(version string) string {
	return fmt.Sprintf(`"firmware":{"name":"meter","version":%q,"url":%q}`, version, repository+version)
}

func commandOf(text string) string {
	return fmt.Sprintf(`"firmware":null,"operationPrototype":{"c8y_Command":{"text":%q}}`, text)
}

// api is the node that clients talk to. It does not lead the home shard.
func (w *world) api() *node { return w.nodes[1-w.decider()].Load() }

func (w *world) campaigns() campaigns.Campaigns { return w.api().jobs.Campaigns() }

// simulatedRollout is a campaign as its owner sees it.
type simulatedRollout struct {
	*world
	id int64
}

// draft creates a campaign that gives all meters 2.0, unless the members say otherwise.
func (w *world) draft(members ...string) simulatedRollout {
	w.Helper()
	plan := map[string]json.RawMessage{}
	for _, m := range append([]string{firmwareOf("2.0"), `"targets":{"filter":"type:c8y_lwm2m"}`}, members...) {
		w.ok(json.Unmarshal([]byte("{"+m+"}"), &plan))
	}
	body, err := json.Marshal(plan)
	w.ok(err)
	p, err := rollout.ParsePlan(body)
	w.ok(err)
	c, err := w.campaigns().Create(w.Context(), ann, p, noKey)
	w.ok(err)
	return simulatedRollout{w, c.ID}
}

func (w *world) start(members ...string) simulatedRollout {
	w.Helper()
	r := w.draft(members...)
	r.must(w.campaigns().Start(w.Context(), ann, r.id))
	return r
}

// must checks an answer. Its counts must add up, for each wave and in total.
func (r simulatedRollout) must(c rollout.Campaign, err error) rollout.Campaign {
	r.Helper()
	r.ok(err)
	sum := map[string]int64{}
	for _, wave := range c.Progress {
		n := wave.Counts
		states := n.Planned + n.Asleep + n.Running + n.Silent + n.Succeeded + n.Failed + n.Skipped + n.Cancelled + n.Removed
		r.expect(states == n.Total && n.Already+n.Watched <= n.Succeeded, "wave %d adds up: %+v", wave.Wave, n)
		for name, count := range byName(n) {
			r.expect(count >= 0, "no count is negative: %+v", n)
			sum[name] += count
		}
	}
	for name, count := range byName(c.Counts) {
		r.expect(len(c.Progress) == 0 || sum[name] == count, "the waves add up to %+v: %+v", c.Counts, c.Progress)
	}
	return c
}

func byName(n rollout.Counts) (counts map[string]int64) {
	raw, _ := json.Marshal(n)
	_ = json.Unmarshal(raw, &counts)
	return counts
}

func (r simulatedRollout) get() rollout.Campaign {
	r.Helper()
	return r.must(r.campaigns().Get(r.Context(), r.id))
}

func (r simulatedRollout) pause() {
	r.Helper()
	r.must(r.campaigns().Pause(r.Context(), ann, r.id, ""))
}

func (r simulatedRollout) resume() { r.Helper(); r.must(r.campaigns().Resume(r.Context(), ann, r.id)) }

func (r simulatedRollout) stop() { r.Helper(); r.must(r.campaigns().Stop(r.Context(), ann, r.id)) }

func (r simulatedRollout) next(wave int) {
	r.Helper()
	r.must(r.campaigns().Next(r.Context(), ann, r.id, wave))
}

func (r simulatedRollout) set(members string) {
	r.Helper()
	r.must(r.campaigns().Update(r.Context(), ann, r.id, []byte("{"+members+"}")))
}

func (r simulatedRollout) exclude(e rollout.Exclusion) {
	r.Helper()
	r.must(r.campaigns().Exclude(r.Context(), ann, r.id, e))
}

// summary is like "RUNNING planned=3 succeeded=2 watched=2". It leaves out counts that are 0, and
// does not tell asleep from running.
func summary(c rollout.Campaign) string {
	text, counts := string(c.State), byName(c.Counts)
	counts["open"] = counts["asleep"] + counts["running"]
	for name := range strings.FieldsSeq("planned open silent succeeded failed skipped cancelled removed already watched") {
		if counts[name] != 0 {
			text += fmt.Sprintf(" %s=%d", name, counts[name])
		}
	}
	return text
}

// is expects a summary.
func (r simulatedRollout) is(want string) rollout.Campaign {
	r.Helper()
	return r.becomes(0, want)
}

// becomes waits for a summary.
func (r simulatedRollout) becomes(within time.Duration, want string) rollout.Campaign {
	r.Helper()
	return r.until(within, want, func(c rollout.Campaign) bool { return summary(c) == want })
}

// until asks at growing distances.
func (r simulatedRollout) until(within time.Duration, what string, holds func(rollout.Campaign) bool) rollout.Campaign {
	r.Helper()
	for began := time.Now(); ; {
		c := r.get()
		if holds(c) {
			return c
		}
		left := within - time.Since(began)
		if left <= 0 {
			devices := r.devices(rollout.DeviceFilter{})
			for _, d := range devices[:min(len(devices), 30)] {
				r.Logf("%+v", d)
			}
			r.Fatalf("campaign %d is %s, want %s; %s", r.id, summary(c), what, c.Text)
		}
		r.pass(min(left, time.Second+time.Since(began)/4))
	}
}

func (r simulatedRollout) devices(f rollout.DeviceFilter) []rollout.Device {
	r.Helper()
	list, err := r.campaigns().Devices(r.Context(), r.id, f, all)
	r.ok(err)
	return list.Items
}

// hasCauses expects them like "result-8=3 excluded=2".
func (r simulatedRollout) hasCauses(want string) {
	r.Helper()
	var got []string
	for _, c := range r.get().Causes {
		got = append(got, fmt.Sprintf("%s=%d", c.Cause, c.Count))
	}
	r.expect(strings.Join(got, " ") == want, "the causes %v are %s", got, want)
}

// hasAlarms expects the severity and the status of the alarms of its pauses, the newest first.
func (r simulatedRollout) hasAlarms(want string) []platform.Alarm {
	r.Helper()
	r.pass(2 * time.Second)
	f := api.AlarmFilter{ReportFilter: api.ReportFilter{Types: []string{fmt.Sprint(rollout.AlarmType, r.id)}}}
	list, err := r.api().telemetry.Alarms(r.Context(), f, all)
	r.ok(err)
	var got []string
	for _, a := range list.Items {
		got = append(got, fmt.Sprint(a.Severity, " ", a.Status))
	}
	r.expect(strings.Join(got, ", ") == want, "the alarms %q are %q", got, want)
	return list.Items
}

func (r simulatedRollout) operations() []platform.Operation {
	r.Helper()
	list, err := r.api().fleet.Operations(r.Context(), api.OperationFilter{Bulk: r.id}, all)
	r.ok(err)
	return list.Items
}

func idsOf(meters []*meter) (list []ids.Object) {
	for _, m := range meters {
		list = append(list, m.id.Object())
	}
	return list
}

func targetsOf(meters []*meter) string {
	return `"targets":{"deviceIds":` + strings.ReplaceAll(fmt.Sprint(idsOf(meters)), " ", ",") + "}"
}
