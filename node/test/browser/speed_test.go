package browser

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"dormouse/bench/load"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/node/app/apptest"
	"dormouse/node/config"
	"dormouse/node/ui"
)

// TestPageTimes prints how long each page takes over loopback at a node with DEVICES devices:
// the first request, then the median and the slowest of nine more. The baseline is a page that
// reads nothing. It needs no browser.
func TestPageTimes(t *testing.T) {
	devices, err := strconv.Atoi(os.Getenv("DEVICES"))
	if err != nil {
		t.Skip("times are taken by make pages")
	}
	n := start(t, acceptUnknown, mayDecode, func(c *config.Config) { c.Cache, c.ReadAfterRegister = config.Default().Cache, false })
	device, file := town(t, n), n.file(t)
	pages := []string{"/ui/map?bbox=0,47,21,55&zoom=6", "/ui/devices?q=state:late", "/ui/devices?q=sort:next", "/ui/devices?q=sort:battery", "/ui/devices?q=sort:-alarms", "/ui/devices?q=sort:/3/0/3",
		"/ui/devices?q=sort:-/3303/0/5700&columns=state,seen,group,/3/0/3,/3/0/9", "/ui/devices?q=urn:imei:356938030007", "/ui/devices?q=town+hall"}
	for _, page := range variants(t, n, device) {
		pages = append(pages, page)
	}
	for _, pattern := range ui.Patterns() {
		page, err := example(strings.Replace(pattern, "{operation}", file, 1), device)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasSuffix(page, ".csv") { // an export has all devices
			pages = append(pages, page)
		}
	}
	slices.Sort(pages)
	n.registerMany(t, devices, fleetValues)

	r := reader(t, n)
	_, baseline, _ := r.times(t, "/ui/keys")
	fmt.Printf("%d devices, times in ms\n   first  median slowest  × /ui/keys\n", devices)
	for _, page := range pages {
		first, median, slowest := r.times(t, page)
		fmt.Printf("%8.1f%8.1f%8.1f%8.0f    %s\n", first, median, slowest, median/baseline, page)
	}
}

// times asks for a page ten times. Its results are in ms.
func (r *plainReader) times(t *testing.T, page string) (first, median, slowest float64) {
	var took [10]float64
	for i := range took {
		begun := time.Now()
		r.text(t, page)
		took[i] = time.Since(begun).Seconds() * 1000
	}
	slices.Sort(took[1:])
	return took[0], took[5], took[9]
}

// fleetValues returns what a device of a large fleet reports: firmware, battery, signal, position
// and temperature. Many devices have equal values.
func fleetValues(device int) []lwm2m.Node {
	return []lwm2m.Node{
		{Path: lwm2m.NewPath(3, 0, 3), Value: lwm2m.String(fmt.Sprint("4.", device%12))},
		{Path: lwm2m.NewPath(3, 0, 9), Value: lwm2m.Integer(int64(device * 37 % 101))},
		{Path: lwm2m.NewPath(4, 0, 2), Value: lwm2m.Integer(int64(-60 - device*13%60))},
		{Path: lwm2m.NewPath(6, 0, 0), Value: lwm2m.Float(47 + float64(device%997)/125)},
		{Path: lwm2m.NewPath(6, 0, 1), Value: lwm2m.Float(6 + float64(device%1009)/112)},
		{Path: temperature, Value: lwm2m.Float(float64(device*7919%4000)/100 - 10)},
	}
}

// registerMany has devices register over CoAP, in queue mode. Each then sends its values,
// unless values is nil.
func (n *node) registerMany(t *testing.T, devices int, values func(device int) []lwm2m.Node) {
	const sockets = 128
	var all sync.WaitGroup
	for socket := range sockets {
		all.Go(func() {
			d, err := apptest.NewDevice(n.coap, "")
			if err != nil {
				t.Error(err)
				return
			}
			defer d.Close()
			for i := socket; i < devices; i += sockets {
				register := d.Registration(fmt.Sprintf("urn:imei:35693803%07d", i), "Q")
				if values != nil {
					register.Payload = load.AppendInstances(register.Payload, values(i))
				}
				a, err := d.Exchange(register)
				if err != nil || a.Code != coap.Created {
					t.Errorf("device %d: %v, %v", i, a, err)
					return
				}
				if values == nil {
					continue
				}
				if code, err := d.Send(values(i)...); err != nil || code != coap.Changed {
					t.Errorf("the values of device %d: %v, %v", i, code, err)
					return
				}
			}
		})
	}
	if all.Wait(); t.Failed() {
		t.FailNow()
	}
}
