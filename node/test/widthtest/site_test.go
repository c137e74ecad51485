package widthtest

import (
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"dormouse/bench/api"
	"dormouse/bench/load"
	"dormouse/bench/server"
	"dormouse/codec/lwm2m"
	"dormouse/internal/util/timing"
)

const (
	password = "width-of-the-product"

	// batch is the number of devices in a region, and the number of items that a bulk change handles. It is the
	// same for all fleets, so that a longer time can only come from the size of the fleet.
	batch = 1000
	// readings is the number of values that each device has reported, one for each hour of yesterday.
	readings = 24
)

var sensor = lwm2m.NewPath(3303, 0, 5700)

// site is a running cluster with a fleet.
type site struct {
	b       *testing.B
	nodes   *server.Nodes
	address string
	browser *http.Client
	// values are what the templates of steps can use.
	values map[string]any

	size    int
	devices *load.Generator
	// report returns the values of a device's next Send.
	report func(device int) []lwm2m.Node
	// latencyAlone is the 99th percentile of a Send without a job, or 0 before the first job beside Sends.
	latencyAlone time.Duration
}

// startSite starts the nodes, and signs in to the web interface.
func startSite(b *testing.B, nodeCount, size int) *site {
	b.Setenv("DORMOUSE_PASSWORD", password)
	// A backup fails if the only copy of the seal key is in the data directory. A cluster gets its key from StartNodes.
	if nodeCount == 1 {
		keyFile := filepath.Join(b.TempDir(), "seal.key")
		check(b, os.WriteFile(keyFile, []byte(strings.Repeat("0123456789abcdef", 4)), 0o600))
		b.Setenv("DORMOUSE_SEAL_KEY_FILE", keyFile)
	}
	nodes, err := server.StartNodes(b.Context(), server.NodesOptions{Program: *program, Count: nodeCount})
	b.Cleanup(func() { check(b, nodes.Close()) })
	check(b, err)
	jar, err := cookiejar.New(nil)
	check(b, err)
	s := &site{b: b, nodes: nodes, address: nodes.List()[0].API(), browser: &http.Client{Jar: jar}, size: size}
	b.Setenv("DORMOUSE_API", s.address)
	response, err := s.browser.PostForm(s.address+"/ui/signin", url.Values{"name": {"admin"}, "password": {password}})
	check(b, err)
	check(b, response.Body.Close())
	return s
}

// populate imports the devices, lets each of them register and report, and creates the examples that jobs refer to.
func (s *site) populate(p plan) {
	ctx := s.b.Context()
	today := time.Now().UTC().Truncate(24 * time.Hour)
	yesterday := today.AddDate(0, 0, -1)
	s.values = map[string]any{
		"size": s.size, "batch": batch, "readings": readings, "days": *days, "dir": s.b.TempDir(),
		"today": today.Format(time.DateOnly), "yesterday": yesterday.Format(time.DateOnly),
		"firstDay": yesterday.AddDate(0, 0, -*days).Format(time.DateOnly),
	}
	check(s.b, s.runAll([]step{p.Import}))
	check(s.b, api.MapTemperature(ctx, s.address))
	check(s.b, api.AlarmAbove(ctx, s.address, 100))

	s.report = func(device int) []lwm2m.Node { return series(device, yesterday, 24*time.Hour/readings, readings) }
	addresses := s.nodes.CoAP()
	var err error
	s.devices, err = load.Open(load.Options{
		Target: addresses[0], Others: addresses[1:], Devices: s.size, Prefix: "meter-",
		Values: func(device int) []lwm2m.Node { return s.report(device) },
	})
	check(s.b, err)
	s.b.Cleanup(func() { check(s.b, s.devices.Close()) })
	check(s.b, allSucceeded(s.devices.Register(ctx, 0, s.size, 256)))
	check(s.b, allSucceeded(s.devices.Once(ctx, load.Send, 0, s.size, 256)))

	ids := make([]string, batch)
	for i := range ids {
		find := step{Run: "GET /identity/externalIds/c8y_Serial/meter-" + strconv.Itoa(i), Save: map[string]string{"device": `"id":"(\d+)"`}}
		check(s.b, s.runAll([]step{find}))
		ids[i] = s.values["device"].(string)
	}
	s.values["ids"], s.values["device"] = ids, ids[0]
	check(s.b, s.runAll(p.Prepare))

	// Devices leave the nodes' memory after ten idle seconds, and this work must not count for a job.
	timing.Sleep(ctx, 11*time.Second)
}

// addHistory lets each device upload one reading for each of the days before yesterday.
func (s *site) addHistory() error {
	first, err := time.Parse(time.DateOnly, s.expand("{{.firstDay}}"))
	check(s.b, err)
	s.report = func(device int) []lwm2m.Node { return series(device, first, 24*time.Hour, *days) }
	err = allSucceeded(s.devices.Once(s.b.Context(), load.Send, 0, s.size, 64))
	s.report = func(device int) []lwm2m.Node { return []lwm2m.Node{{Path: sensor, Value: valueOf(device)}} }
	return err
}

func series(device int, first time.Time, interval time.Duration, count int) (values []lwm2m.Node) {
	for i := range count {
		at := first.Truncate(time.Second).Add(time.Duration(i) * interval)
		values = append(values, lwm2m.Node{Path: sensor, Value: valueOf(device), At: lwm2m.Stamp(at.UnixNano())})
	}
	return values
}

// valueOf returns a temperature, which raises an alarm for every tenth device.
func valueOf(device int) lwm2m.Value { return lwm2m.Float(float64(110 - device%10*10)) }

func allSucceeded(result load.Result, err error) error {
	if err == nil && result.Failed() > 0 {
		return fmt.Errorf("some messages of the devices failed: %s", &result)
	}
	return err
}

// cpu returns the CPU time that all nodes have used.
func (s *site) cpu() time.Duration {
	used, err := s.nodes.CPU()
	check(s.b, err)
	return used
}

// awaitIdle waits for up to five seconds until the nodes have finished the background work of earlier steps.
func (s *site) awaitIdle() {
	const window = 25 * time.Millisecond
	for range 5 * time.Second / window {
		before := s.cpu()
		timing.Sleep(s.b.Context(), window)
		if s.cpu()-before < window/10*time.Duration(len(s.nodes.List())) {
			return
		}
	}
}

// awaitCompactions waits for up to two minutes until the nodes have stopped writing, so that the work that follows a large
// upload counts neither for a job nor for the latency without one.
func (s *site) awaitCompactions() {
	const window, quiet = 5 * time.Second, 1 << 20
	var before int64
	for range 2 * time.Minute / window {
		written, err := s.nodes.Written()
		check(s.b, err)
		if written-before < quiet {
			return
		}
		before = written
		timing.Sleep(s.b.Context(), window)
	}
}
