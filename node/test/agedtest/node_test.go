package agedtest

import (
	"cmp"
	"flag"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"dormouse/bench/api"
	"dormouse/bench/load"
	"dormouse/bench/server"
	"dormouse/codec/lwm2m"
	"dormouse/internal/testkit/shiftedtest"
	"dormouse/internal/util/timing"
)

var (
	devicesFlag = flag.Int("devices", 0, "the number of devices; 0 means the benchmark's full size")
	dtlsFlag    = flag.Bool("dtls", false, "the devices use DTLS")
	nodeFlags   = flag.String("node-flags", "", "further flags of the node")
)

const (
	inFlight   = 512
	joinBatch  = 5000
	namePrefix = "meter-"
	// lifetime is so long that no registration expires while time is skipped.
	lifetime = 365 * day
	patience = 10 * time.Minute

	packedMetric  = "dormouse_packed_measurements_total"
	expiredMetric = "dormouse_expired_buckets_total"
	lagMetric     = "dormouse_maintenance_lag_seconds"
)

func check(t testing.TB, err error) {
	if t.Helper(); err != nil {
		t.Fatal(err)
	}
}

// node is the real program with a clock of its own, and its devices.
type node struct {
	*server.Process
	*shiftedtest.Controls
	t       testing.TB
	devices *load.Generator
	size    int
	prefix  string       // of the devices' names; "" means namePrefix
	values  []lwm2m.Node // of each Send; nil means one temperature
}

// startNode starts a node whose clock shows the given time. It is killed at the end of the benchmark.
func startNode(t testing.TB, program, dir string, at time.Time) *node {
	controls := shiftedtest.NewControls(t)
	controls.SetTime(at)
	return startNodeWith(t, controls, program, dir, nil)
}

func startNodeWith(t testing.TB, controls *shiftedtest.Controls, program, dir string, flags []string) *node {
	n := &node{Controls: controls, t: t}
	flags = append(flags, strings.Fields(*nodeFlags)...)
	var err error
	n.Process, err = server.Start(t.Context(), server.Options{Program: program, Flags: flags, Data: dir, Begin: n.Controls.Start})
	check(t, err)
	t.Cleanup(func() {
		if t.Failed() {
			fmt.Fprintln(os.Stderr, "The node logged:", n.Said())
		}
		check(t, n.Kill())
		check(t, n.Close())
	})
	return n
}

// join registers the first devices of the fleet.
func (n *node) join(size int, dtls bool) {
	o := load.Options{Target: n.CoAP(), Devices: size, Prefix: cmp.Or(n.prefix, namePrefix), Lifetime: lifetime, Seed: uint64(n.Now().Unix())}
	if n.values != nil {
		o.Values = func(int) []lwm2m.Node { return n.values }
	}
	if dtls {
		o.Target, o.Security = n.CoAPS(), &load.Security{Memory: 1}
	}
	devices, err := load.Open(o)
	check(n.t, err)
	n.t.Cleanup(func() { check(n.t, devices.Close()) })
	n.devices, n.size = devices, size
	if dtls {
		check(n.t, api.PostCredentials(n.t.Context(), n.API(), size, devices.Credential))
	}
	for from := 0; from < size; from += joinBatch {
		to := min(from+joinBatch, size)
		if dtls {
			_, err = devices.Handshake(n.t.Context(), from, to, inFlight/4)
			check(n.t, err)
		}
		_, err = devices.Register(n.t.Context(), from, to, inFlight)
		check(n.t, err)
	}
}

// round has each device send one value, and returns how long that took.
func (n *node) round() time.Duration {
	r, err := n.devices.Once(n.t.Context(), load.Send, 0, n.size, inFlight)
	if check(n.t, err); r.Failed() > 0 {
		n.t.Fatalf("not all Sends were acknowledged: %s", &r)
	}
	return r.Elapsed
}

// sendUntil runs rounds until done returns true, and returns the Sends per second.
func (n *node) sendUntil(done func(elapsed time.Duration) bool) float64 {
	var elapsed time.Duration
	for sends := n.size; ; sends += n.size {
		if elapsed += n.round(); done(elapsed) {
			return float64(sends) / elapsed.Seconds()
		}
	}
}

// skipTo sets the node's clock, and confirms the new time as an operator would.
func (n *node) skipTo(at time.Time) {
	n.SetTime(at)
	n.post("/cluster/clock/confirm", fmt.Sprintf(`{"time":%q}`, n.Now().UTC().Format(time.RFC3339)))
}

func (n *node) post(path, body string) {
	_, err := api.Call(n.t.Context(), http.MethodPost, n.API()+path, []byte(body))
	check(n.t, err)
}

func (n *node) metric(name string) float64 {
	value, err := server.Counter(n.t.Context(), n.API(), name)
	check(n.t, err)
	return value
}

func (n *node) cpu() time.Duration {
	used, err := n.Meter().CPU()
	check(n.t, err)
	return used
}

func (n *node) await(what string, done func() bool) {
	for began := time.Now(); timing.Sleep(n.t.Context(), time.Second) && !done(); {
		if time.Since(began) > patience {
			n.t.Fatalf("still waiting after %v until %s", patience, what)
		}
	}
}

func (n *node) awaitSleep() {
	n.await("all devices are unloaded", func() bool { return n.metric("dormouse_awake_endpoints") == 0 })
}

// settle confirms the node's time, and waits until no maintenance task has anything to do.
func (n *node) settle() {
	n.skipTo(n.Now())
	n.await("maintenance has finished", func() bool {
		page, err := api.Call(n.t.Context(), http.MethodGet, n.API()+"/metrics", nil)
		check(n.t, err)
		for line := range strings.Lines(string(page)) {
			if strings.HasPrefix(line, lagMetric) && !strings.HasSuffix(line, " 0\n") {
				return false
			}
		}
		return true
	})
}
