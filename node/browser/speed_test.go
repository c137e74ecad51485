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

	"dormouse/codec/coap"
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
	pages := []string{"/ui/devices?q=state:late", "/ui/devices?q=sort:name", "/ui/devices?q=urn:imei:356938030007", "/ui/devices?q=town+hall"}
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
	n.registerMany(t, devices)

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

// registerMany has devices register over CoAP, in queue mode.
func (n *node) registerMany(t *testing.T, devices int) {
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
				a, err := d.Exchange(d.Registration(fmt.Sprintf("urn:imei:35693803%07d", i), "Q"))
				if err != nil || a.Code != coap.Created {
					t.Errorf("device %d: %v, %v", i, a, err)
					return
				}
			}
		})
	}
	if all.Wait(); t.Failed() {
		t.FailNow()
	}
}
