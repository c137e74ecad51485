package browser

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"dormouse/bench/load"
	"dormouse/bench/server"
	"dormouse/bench/server/servertest"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
	"dormouse/node/ui"
)

// TestMillion prints what the pages cost at a node process with FLEET devices of the load
// generator: the time of each page that concerns the fleet, and the node's CPU time for an
// Update in ten pairs of rounds, with pages open and with none. In a round each device
// updates once; opening the pages counts.
func TestMillion(t *testing.T) {
	devices, err := strconv.Atoi(os.Getenv("FLEET"))
	if err != nil {
		t.Skip("make million measures this")
	}
	n, process, fleet := startFleet(t, devices, devices)
	r := reader(t, n)
	timeFleetPages(t, n, r, process.Meter())

	update := func(pages ...string) float64 {
		before := cpuOf(t, process.Meter())
		defer r.keepOpen(t, pages...)()
		if _, err := fleet.Once(t.Context(), load.Update, 0, devices, 256); err != nil {
			t.Fatal(err)
		}
		return (cpuOf(t, process.Meter()) - before) * 1000 / float64(devices)
	}
	pages := []string{"/ui/", "/ui/devices", "/ui/alarms", "/ui/operations", "/ui/cluster"}
	var ratios []float64
	for round := range 10 {
		var closed, opened float64
		if round%2 == 0 { // the order alternates, so that a drift of the machine favours neither
			closed, opened = update(), update(pages...)
		} else {
			opened, closed = update(pages...), update()
		}
		ratios = append(ratios, opened/closed)
		fmt.Printf("an Update: %.1f µs with the pages closed, %.1f µs with five open\n", closed, opened)
	}
	slices.Sort(ratios)
	fmt.Printf("open / closed, median: %.3f\n", (ratios[4]+ratios[5])/2)
}

// startFleet starts a node process, at which devices of the load generator register. The first of them,
// the senders, then send their values. It prints what each tenth costs the node, which shows work that
// grows faster than the fleet.
func startFleet(t *testing.T, devices, senders int) (*node, *server.Process, *load.Generator) {
	must := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("DORMOUSE_PASSWORD", apptest.AdminPassword)
	process, err := server.Start(t.Context(), server.Options{Program: servertest.Build(t), Dir: t.TempDir()})
	must(err)
	t.Cleanup(func() { process.Close() })
	fleet, err := load.Open(load.Options{Target: process.CoAP(), Devices: devices, Values: fleetValues, Watch: process.Meter()})
	must(err)
	t.Cleanup(func() { fleet.Close() })
	fmt.Println("the node is at", process.API())
	inTenths := func(name string, devices int, do func(from, to int) (load.Result, error)) {
		began := time.Now()
		fmt.Printf("%s of %d devices, µs of the node for each:", name, devices)
		for tenth := range 10 {
			r, err := do(devices*tenth/10, devices*(tenth+1)/10)
			if must(err); r.Kind == load.Send.String() && r.Failed() > 0 {
				t.Fatalf("not all devices have values: %v", &r)
			}
			fmt.Print(" ", r.ServerCPU.Microseconds())
		}
		fmt.Printf("; took %.0f s\n", time.Since(began).Seconds())
	}
	inTenths("Register", devices, func(from, to int) (load.Result, error) { return fleet.Register(t.Context(), from, to, 256) })
	inTenths("Send", senders, func(from, to int) (load.Result, error) { return fleet.Once(t.Context(), load.Send, from, to, 256) })
	address := strings.TrimPrefix(process.API(), "http://")
	return &node{API: apptest.NewAPI(address), address: address}, process, fleet
}

func timeFleetPages(t *testing.T, n *node, r *plainReader, meter server.Meter) {
	begun := time.Now()
	r.text(t, ui.Root)
	fmt.Printf("the first overview, before the devices are counted: %s\n", time.Since(begun).Round(time.Millisecond))
	waitFor(t, 4*patience, func() error {
		var o api.Overview
		if n.readJSON(t, api.OverviewPath, &o); !o.Gaps.None() {
			return fmt.Errorf("the overview lacks %+v", o.Gaps)
		}
		fmt.Printf("%d devices are counted after %s\n", o.Total, time.Since(begun).Round(time.Millisecond))
		return nil
	})
	fmt.Println("   first  median slowest     CPU, in ms")
	for _, page := range append(ui.Patterns(), "", "e/urn:dev:load-7", "map?bbox=0,47,21,55&zoom=6", "devices?q=state:late", "devices?q=sort:next",
		"devices?q=sort:battery", "devices?q=sort:-alarms", "devices?q=sort:/3/0/3", "devices?q=sort:-/3303/0/5700&columns=state,seen,group,/3/0/3,/3/0/9",
		"devices?q=load-77", "devices?q=load+nobody", "devices?q=battery:<10", "operations?show=asleep", "operations?show=failed", "alarms?status=CLEARED") {
		if !strings.ContainsAny(page, "{.") { // pages of one thing, and exports of all devices
			before := cpuOf(t, meter)
			first, median, slowest := r.times(t, ui.Root+page)
			fmt.Printf("%8.0f%8.0f%8.0f%8.0f    %s\n", first, median, slowest, (cpuOf(t, meter)-before)/10, ui.Root+page)
		}
	}
}

// cpuOf is the CPU time of a process so far, in ms.
func cpuOf(t *testing.T, meter server.Meter) float64 {
	used, err := meter.CPU()
	if err != nil {
		t.Fatal(err)
	}
	return used.Seconds() * 1000
}

// keepOpen reads the event streams of pages as browsers do, until closeAll is called.
func (r *plainReader) keepOpen(t *testing.T, pages ...string) (closeAll func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var reading sync.WaitGroup
	for _, page := range pages {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, r.base+"/ui/events?for="+url.QueryEscape(page), nil)
		if err != nil {
			t.Fatal(err)
		}
		stream, err := r.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		reading.Go(func() {
			defer stream.Body.Close()
			if _, err := io.Copy(io.Discard, stream.Body); ctx.Err() == nil {
				t.Errorf("the stream of %s ended: %s, %v", page, stream.Status, err)
			}
		})
	}
	return func() {
		cancel()
		reading.Wait()
	}
}
