package browser

import (
	"context"
	"fmt"
	"image"
	"image/png"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"path"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"

	"dormouse/bench/device"
	"dormouse/bench/device/objects"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
	"dormouse/node/config"
	"dormouse/node/service/geo"
	"dormouse/node/ui"
)

// simulate runs devices of dormouse-bench in an area until the end of the test.
func (n *node) simulate(t *testing.T, prefix string, count int, o device.Options) {
	o.Send = device.Report{Paths: []lwm2m.Path{lwm2m.NewPath(6, 0)}, Every: 5 * time.Second}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		if err := device.RunFleet(ctx, device.FleetOptions{Options: o, Address: n.coap.String(), N: count, Prefix: prefix, Seed: uint64(count), Grace: time.Millisecond}, io.Discard); err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(func() {
		cancel()
		running.Wait()
	})
}

// deviceAt adds a device that was never seen, gives it a position through the API, and returns its page.
func (n *node) deviceAt(t *testing.T, name string, lat, lng any) string {
	t.Helper()
	page := n.keyedDevice(t, name)
	n.store(t, http.MethodPut, platform.ObjectsPath+"/"+path.Base(page), fields{"c8y_Position": fields{"lat": lat, "lng": lng}})
	return page
}

// markersAddUp is true when the markers have as many devices as the list beside the map says.
const markersAddUp = `[...document.querySelectorAll(".map-pin")].reduce((sum, p) => sum + (+p.innerText || 1), 0) === parseInt(document.getElementById("in-view").innerText)`

func (w *window) seeInView(devices int) {
	w.t.Helper()
	w.until(fmt.Sprint("markers for ", devices, " devices"), fmt.Sprintf(`document.getElementById("in-view").innerText.startsWith("%d device") && %s`, devices, markersAddUp))
}

func TestMap(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/map")
	w.see("How a device gets a position")
	w.until("the outlines", `document.querySelector("path.land")`)
	w.inspect("map-none")

	// The first devices appear by themselves, and the view fits them across the antimeridian.
	n.deviceAt(t, "buoy-west", "-17.2", "179.4")
	w.seeInView(1)
	n.deviceAt(t, "buoy-east", -16.5, -179.6)
	n.deviceAt(t, "no-fix", 0, 0)
	w.visit("/ui/map")
	w.see("2 devices on the map, 1 without a position")
	w.seeInView(2)
	w.until("two markers", `document.querySelectorAll(".map-pin").length === 2 && location.search === ""`)
	w.inspect("map-antimeridian")

	for i := range 60 {
		n.deviceAt(t, fmt.Sprintf("flat-%02d", i), 53.55, 9.99)
	}
	pole := n.deviceAt(t, "pole", -90, 0)
	n.store(t, http.MethodPut, platform.ObjectsPath+"/"+path.Base(pole), fields{"name": "<b>Pole</b>"})
	n.simulate(t, "meter-", 150, device.Options{Area: objects.Area{Lat: 52.3, Lng: 10.2, Radius: 230}, Queue: true, Awake: time.Second})
	n.simulate(t, "lamp-", 90, device.Options{Area: objects.Area{Lat: 50.9, Lng: 7.2, Radius: 160}})
	w.see("303 devices on the map, 1 without a position")
	w.visit("/ui/map")
	w.seeInView(303)
	w.picture("map-world")

	w.fill("Filter", "-buoy -pole")
	w.keys(kb.Enter)
	w.seeInView(300)
	w.inspect("map-country")

	// A click zooms in. The view is in the address, and a reload shows the same.
	w.visit("/ui/map?q=lamp")
	w.seeInView(90)
	ask[bool](w, `document.querySelector(".map-pin.many").click(), true`)
	w.until("a closer view", `location.search.includes("bbox=") && document.getElementById("map-outside") && `+markersAddUp)
	inView, address := ask[int](w, `parseInt(document.getElementById("in-view").innerText)`), ask[string](w, "location.search")
	w.visit("/ui/map" + address)
	w.seeInView(inView)
	ask[bool](w, `document.querySelector(".map-canvas > div").focus(), true`)
	w.keys(kb.ArrowLeft)
	w.until("a view further west", "location.search !== "+quoted(address))

	// The keyboard opens a device, whose name stays text.
	w.visit("/ui/map?q=pole")
	w.seeInView(1)
	ask[bool](w, `document.querySelector(".map-pin").focus(), true`)
	w.keys(kb.Enter)
	w.until("a link to the device", `document.activeElement.innerText === "<b>Pole</b>" && document.activeElement.pathname === `+quoted(pole+"/location"))
	w.keys(kb.Escape)
	w.until("the marker again", `document.activeElement.matches(".map-pin")`)

	// Devices at one spot are listed.
	w.visit("/ui/map?q=flat")
	w.press("60 devices: 60 Never seen")
	w.see("60 devices here")
	w.picture("map-spot")
	ask[bool](w, `document.querySelector(".leaflet-popup .pager a").click(), true`)
	w.within("map-devices", "flat-59")
	w.seeInView(60)
	w.within("map-devices", "flat-59")

	w.visit("/ui/map?q=stat:late+nobody")
	w.see("No devices match the filter")
	w.press("Use it")
	w.until("the corrected filter", `location.pathname === "/ui/map" && document.querySelector("main [name=q]").value === "state:late nobody"`)
}

// Few markers have names, no name breaks, and both poles fit into a low window.
func TestMapNames(t *testing.T) {
	t.Parallel()
	n := start(t)
	for i, at := range [][2]float64{{54.32, 10.13}, {54.32, 10.13}, {54.4, 10.2}, {54.25, 10}} {
		n.deviceAt(t, fmt.Sprint("urn:imei:35693803564005", i), at[0], at[1])
	}
	n.deviceAt(t, "north", 90, 0)
	n.deviceAt(t, "south", -90, 10)
	w := open(t, n, size{width: 1366, height: 700})
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/map")
	w.until("the markers", mapDrawn)
	w.seeInView(6)
	w.picture("map-poles")
	w.visit("/ui/map?q=urn")
	w.until("two names", `[...document.querySelectorAll(".map-label")].map(l => l.innerText.slice(-2)).sort().join() === "52,53"`)
	w.press("2 devices: 2 Never seen")
	w.see("2 devices here")
	w.until("names on one line", `[...document.querySelectorAll(".map-list .name")].every(a => a.getClientRects().length === 1)`)
	w.picture("map-names")
}

// Each node answers for the whole cluster, and a device that moves to another tenant leaves the map.
func TestMapOnThreeNodes(t *testing.T) {
	t.Parallel()
	nodes := threeNodes(t, acceptUnknown)
	var last string
	for i := range 40 {
		last = nodes[0].deviceAt(t, fmt.Sprint("meter-", i), 50+float64(i%2), 8)
	}
	nodes[0].store(t, http.MethodPost, platform.TenantsPath, fields{"id": "harbour", "company": "Harbour works"})
	nodes[0].store(t, http.MethodPost, platform.DeviceAddress(path.Base(last), "move"), fields{"tenant": "harbour"})
	for _, n := range nodes {
		waitFor(t, patience, func() error {
			var m geo.Map
			n.readJSON(t, geo.MapPath+"?bbox=7,49,9,52&pageSize=30", &m)
			if len(m.Clusters) != 2 || m.Clusters[0].States["neverSeen"] != 20 || m.Clusters[1].Count != 19 || len(m.Devices) != 30 || m.Cursor == "" {
				return fmt.Errorf("%+v", m)
			}
			return nil
		})
	}
}

func TestTrack(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	page := n.deviceAt(t, "van", 54.32, 10.13)
	now := time.Now()
	report := func(ago time.Duration, lat, lng float64) {
		n.store(t, http.MethodPost, platform.EventsPath, fields{"source": fields{"id": path.Base(page)}, "type": "c8y_LocationUpdate", "text": "Location updated",
			"time": now.Add(-ago), "c8y_Position": fields{"lat": lat, "lng": lng}})
	}
	for i := range 510 {
		step := float64(i * 7 % 510) // they arrive out of order
		report(time.Duration(step)*10*time.Minute+5*time.Minute, 54.32-step/9000+math.Sin(step/40)/90, 10.13-step/3000)
	}
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit(page)
	w.press("Details")
	w.press("Location")
	w.see("Track: the latest 500 positions")
	const inOrder = `[...document.querySelectorAll("#track time")].every((t, i, all) => i === 0 || t.dateTime < all[i - 1].dateTime)`
	w.until("the track in the order of time", `document.querySelectorAll("path.stop").length === 500 && document.querySelector(".map-pin") && `+inOrder)
	// The later rows are like the first ones, and on a busy machine axe-core runs out of time with them.
	ask[bool](w, `document.querySelectorAll("#track tbody tr:nth-child(n+21)").forEach(row => row.remove()), true`)
	w.inspect("track-long")
	w.press("Earlier positions")
	w.see("Track: 10 positions")
	w.press("1 h")
	w.see("Track: 6 positions")
	report(time.Minute, 0, 0) // no fix
	report(time.Second, 54.33, 10.14)
	w.until("the new position", `document.querySelectorAll("path.stop").length === 7`)

	// htmx replaces the page after a form, and the map is drawn again.
	w.fill("Name of the device", "Blue van")
	ask[bool](w, `document.querySelector(".rename form").requestSubmit(), true`)
	w.until("the map after the change", `document.querySelector("h1").innerText === "Blue van" && document.querySelectorAll("path.stop").length === 7`)
	w.press("Devices nearby")
	w.seeInView(1)

	w.visit(n.keyedDevice(t, "bare") + "/location")
	w.see("No position")
	w.inspect("track-none")
}

func TestTiles(t *testing.T) {
	t.Parallel()
	var referer atomic.Value
	tiles := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !regexp.MustCompile(`^/\d+/\d+/\d+\.png$`).MatchString(r.URL.Path) {
			t.Errorf("the browser asks for %s", r.URL)
		}
		referer.Store(r.Referer())
		png.Encode(w, image.NewAlpha(image.Rect(0, 0, 256, 256)))
	}))
	t.Cleanup(tiles.Close)
	n := start(t, func(c *config.Config) { c.MapTiles, c.MapAttribution = tiles.URL+"/{z}/{x}/{y}.png", "© <i>Tiles</i>" })
	device := n.deviceAt(t, "meter", 54.32, 10.13)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	for _, page := range []string{"/ui/map?q=meter", device + "/location"} {
		w.visit(page)
		w.see("© <i>Tiles</i>")
		w.lacks("how to get tiles")
		w.until("a tile", `document.querySelector("img.leaflet-tile-loaded")?.naturalWidth === 256`)
		w.press("Zoom out") // Leaflet cancels tiles with a data: URL
		w.until("tiles of the next zoom", `document.querySelector('img.leaflet-tile-loaded[src*="/15/"]')`)
	}
	if got := referer.Load(); got != w.base+"/" {
		t.Errorf("the tile server gets the Referer %q", got)
	}

	r := reader(t, n)
	const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'%s; connect-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'"
	for _, pattern := range append(ui.Patterns(), "map?as=json", "map?bbox=1") {
		page, err := example(pattern, device)
		if err != nil {
			continue
		}
		answer, err := r.Get(r.base + page)
		if err != nil {
			t.Fatal(err)
		}
		answer.Body.Close()
		images := ""
		if pattern == "map" || strings.HasSuffix(pattern, "/location") {
			images = " data: " + tiles.URL
		}
		if got := answer.Header.Get("Content-Security-Policy"); got != fmt.Sprintf(policy, images) {
			t.Errorf("%s has the policy %s", page, got)
		}
	}
}

// A fleet within one town keeps the filter of the list, and spreads over a map that has a scale and
// says why it has no streets.
func TestMapOfATown(t *testing.T) {
	t.Parallel()
	n := start(t)
	for i := range 30 {
		n.deviceAt(t, fmt.Sprint("lamp-", i), 54.32+float64(i*7%30)/1500, 10.13+float64(i*11%30)/700)
	}
	n.deviceAt(t, "buoy", -17.2, 179.4)
	n.waitForCount(t, "lamp", 30)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	for _, link := range []string{"On the map", "Map"} {
		w.visit("/ui/devices?q=lamp+sort:-name")
		w.press(link)
		w.see("30 devices on the map")
		w.seeInView(30)
	}
	w.until("many markers", `document.querySelectorAll(".map-pin").length > 15`)
	w.until("a scale in metres", `/^\d+ m$/.test(document.querySelector(".leaflet-control-scale-line").innerText)`)
	w.until("no marker below the small map", `document.querySelector(".inset path") && [...document.querySelectorAll(".map-pin")].every(p => p.getBoundingClientRect().bottom < document.querySelector(".inset").getBoundingClientRect().top)`)
	w.inspect("map-town")
	w.press("how to get tiles")
	w.until("that part of the manual", `document.querySelector(":target").innerText === "Streets on the map"`)
}
