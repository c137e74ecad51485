// Package updates tests firmware updates. Most run the real endpoint against the simulated client, on a simulated
// clock, network and disk.
package updates

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"strings"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/firmware"
	"dormouse/actors/operations"
	"dormouse/bench/device"
	"dormouse/bench/device/fota"
	"dormouse/codec/ids"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
)

// world is one device, its node and the network between them.
type world struct {
	t       *testing.T
	label   string // of the run, for a failure
	random  *rand.Rand
	now     time.Time
	actions []action
	steps   int

	env        *endpoint.Env
	disk       *storetest.Store
	id         ids.Endpoint
	endpoint   *endpoint.Endpoint // nil: not in memory
	forgets    bool               // it leaves the memory whenever it may
	wake       time.Time
	downUntil  time.Time
	files      map[string][]byte // by URL
	imageError error
	reported   time.Time
	commits    int // batches that were not empty

	latency   time.Duration
	loss      float64         // in each direction
	darkUntil time.Time       // all is lost before
	blocked   string          // a scheme whose port the device cannot reach
	meddle    func(*datagram) // may change or lose each one
	sent      []*datagram

	device   *device.Client
	address  netip.AddrPort
	download *fota.Download
	fetch    *fota.Fetch

	op      ids.Operation // the last update
	image   []byte        // of that
	checked int           // images that the device executed before it
}

func productOf(t *testing.T, o device.Options) *device.Product {
	if o.Objects == nil {
		o.Objects = []uint16{5}
	}
	o.Lifetime, o.Every = cmp.Or(o.Lifetime, 3600), 30*24*time.Hour
	p, err := device.NewProduct(o)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// newWorld has a registered device that runs 1.0.0.
func newWorld(t *testing.T, p *device.Product, seed uint64) *world {
	w := &world{
		t: t, label: fmt.Sprint("seed ", seed), random: rand.New(rand.NewPCG(seed, 0)),
		now:  time.Date(2027, 3, 1, 12, 0, 0, 0, time.UTC),
		disk: new(storetest.Store), files: map[string][]byte{},
		latency: 50 * time.Millisecond, address: netip.MustParseAddrPort("192.0.2.1:40000"),
	}
	w.env = &endpoint.Env{
		Config: endpoint.Config{
			AcceptUnknown: true, AwakeTime: -1, RequestTimeout: 120 * time.Second, MaxRequestTimeout: 600 * time.Second,
			MaxPending: 10, MaxQueued: 10, StarvedAfter: 48 * time.Hour, FirmwareProbation: 10 * time.Minute,
		},
		State: w.disk, Shards: 1, Model: model.Core(), Random: w.random.Uint32, Firmware: w,
		Full: func() bool { return false },
	}
	w.id, w.device = w.env.Key.Endpoint("meter"), p.Client("meter", seed, w.now)
	w.run(time.Second)
	w.sent = nil
	return w
}

// with is the world of a device that is always online.
func with(t *testing.T, o fota.Options) *world {
	return newWorld(t, productOf(t, device.Options{Firmware: o}), 1)
}

// withClient is with for a client.
func withClient(t *testing.T, c client, o fota.Options) *world {
	return newWorld(t, productOf(t, c.options(o)), 1)
}

func (w *world) must(err error) {
	if err != nil {
		w.fatalf("%v", err)
	}
}

func (w *world) fatalf(format string, args ...any) {
	w.t.Helper()
	for _, d := range w.sent[max(0, len(w.sent)-40):] {
		w.t.Log(d)
	}
	w.t.Fatalf("%s: %s", w.label, fmt.Sprintf(format, args...))
}

// expect fails the test with the status of the update.
func (w *world) expect(holds bool, what string) {
	w.t.Helper()
	if !holds {
		w.fatalf("not so: %s; the status is %+v", what, w.status())
	}
}

func (w *world) run(d time.Duration) {
	for limit := w.now.Add(d); w.step(limit); {
	}
}

// until runs for a week at most.
func (w *world) until(what string, holds func() bool) {
	w.t.Helper()
	for limit := w.now.Add(7 * 24 * time.Hour); !holds(); {
		if !w.step(limit) {
			w.expect(false, what)
		}
	}
}

func (w *world) untilState(state string) {
	w.t.Helper()
	w.until("it is in "+state, func() bool { return w.status().State == state })
}

func (w *world) untilPercent(percent int64) {
	w.t.Helper()
	w.until("the transfer goes on", func() bool { return 100*w.status().Bytes >= percent*int64(len(w.image)) })
}

// set changes fragments of the device.
func (w *world) set(members string) {
	fragments, err := platform.ParseFragments([]byte("{" + members + "}"))
	w.must(err)
	w.post(&endpoint.SetFragments{Fragments: fragments, Reply: w.must})
}

func (w *world) fragments() string {
	r, err := endpoint.ParseRegistration(w.stored(wire.ClassRegistration, wire.EndpointKey(w.id)))
	w.must(err)
	return r.Settings.Fragments
}

func (w *world) submit(text string) (id ids.Operation) {
	w.post(&endpoint.Submit{Text: text, Reply: func(op endpoint.OperationView, err error) { id = op.ID; w.must(err) }})
	return id
}

// imageOf makes the device report a version. No two of its blocks are the same.
func imageOf(version string, size int) []byte {
	image := make([]byte, size)
	_, _ = rand.NewChaCha8(sha256.Sum256([]byte(version))).Read(image)
	copy(image, "version="+version+"\n")
	return image
}

func (w *world) update(version string, size int) {
	w.updateFrom(repository+version, version, imageOf(version, size))
}

func (w *world) updateFrom(url, version string, image []byte) {
	w.files[url], w.image, w.checked = image, image, len(w.device.Firmware().Executed)
	w.op = w.submit("fwupdate meter;" + version + ";" + url)
}

func (w *world) cancel() (refusal error) {
	w.post(&endpoint.SetOperation{ID: w.op, Status: "FAILED", Reply: func(_ endpoint.OperationView, err error) { refusal = err }})
	return refusal
}

func (w *world) operation(id ids.Operation) *operations.Operation {
	op, err := operations.Parse(w.stored(wire.ClassOperation, wire.OperationKey(id)))
	w.must(err)
	return op
}

func (w *world) job() *firmware.Job {
	j, err := firmware.Load(w.disk, w.env.Shards, w.id)
	w.must(err)
	return j
}

func (w *world) status() platform.FirmwareStatus {
	if j := w.job(); j != nil && j.Operation == w.op {
		return j.Status(w.now, nil)
	}
	fragments, _ := platform.ParseFragments([]byte(w.operation(w.op).Extra))
	s, _ := fragments.FirmwareStatus()
	return s
}

// verdict waits for the end, checks what holds for every update, and returns it as
// "STATUS: sentence".
func (w *world) verdict() string {
	w.t.Helper()
	active := wire.DeviceOperationKey(w.id, w.op)
	w.until("the update ends", func() bool { _, is, _ := w.disk.Get(0, wire.ClassActive, active, nil); return !is })
	op, s := w.operation(w.op), w.status()
	for _, executed := range w.device.Firmware().Executed[w.checked:] {
		w.expect(executed == sha256.Sum256(w.image), "only the right image is executed")
	}
	w.expect(strings.HasSuffix(s.Text, ".") && !s.Ended.IsZero() && s.Waiting == "", "the last status is a verdict")
	w.expect(op.Status == operations.Successful || op.Failure == s.Text || op.Failure == "cancelled", "the failure is the verdict")
	return op.Status.String() + ": " + s.Text
}

func (w *world) ends(want string) {
	w.t.Helper()
	if got := w.verdict(); !strings.HasPrefix(got, want) {
		w.fatalf("got  %s\nwant %s", got, want)
	}
}

// count is how often a request was put on the network.
func (w *world) count(request string) (n int) {
	for _, d := range w.sent {
		if d.is(request) {
			n++
		}
	}
	return n
}

const installed = "SUCCESSFUL: Installed. The device runs 2.0."

var byCoAP = []string{"coap"}
