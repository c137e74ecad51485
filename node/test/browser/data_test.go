package browser

import (
	"fmt"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
	"dormouse/node/config"
	"dormouse/node/service/telemetry/fleetseries"
)

// storeTemperatures stores a value of c8y_Temperature for each pause between two times.
func (n *node) storeTemperatures(t *testing.T, id, series, unit string, from, to time.Time, pause time.Duration, value func(time.Time) float64) {
	t.Helper()
	var list []fields
	for at := from; at.Before(to); at = at.Add(pause) {
		list = append(list, fields{"source": fields{"id": id}, "time": at, "type": "c8y_Temperature", "c8y_Temperature": fields{series: fields{"value": math.Round(value(at)*100) / 100, "unit": unit}}})
	}
	n.store(t, http.MethodPost, platform.MeasurementsPath, fields{"measurements": list})
}

// coldRoom returns the temperatures of a room: a daily curve, an offset of its own, and some noise.
func coldRoom(i int) func(time.Time) float64 {
	return func(at time.Time) float64 {
		hours := float64(at.Unix()) / 3600
		return 5 + 1.5*math.Sin(hours/24*2*math.Pi) + float64(i*7%20)/12 + .15*math.Sin(hours*2.1+float64(i))
	}
}

// addGroup makes a group of devices.
func (n *node) addGroup(t *testing.T, name string, devices []string) {
	t.Helper()
	group := n.store(t, http.MethodPost, platform.ObjectsPath, fields{"name": name, "c8y_IsDeviceGroup": fields{}})
	for _, id := range devices {
		n.store(t, http.MethodPost, platform.ObjectsPath+"/"+group+"/childAssets", fields{"managedObject": fields{"id": id}})
	}
}

// coldRooms adds the group "Cold store" with two days of values, and returns the IDs of its 24 rooms.
// Some are sleepers. room-03 was warm for some hours, room-11 is too cold, room-20 has a second
// sensor, and room-23 measures in Fahrenheit.
func (n *node) coldRooms(t *testing.T) (rooms []string) {
	t.Helper()
	now := time.Now()
	for i := range 24 {
		id, unit, value := n.absentDevice(t, fmt.Sprintf("room-%02d", i)), "Cel", coldRoom(i)
		from, pause := now.Add(-48*time.Hour+time.Duration(i)*2*time.Minute), []time.Duration{15 * time.Minute, time.Hour, 30 * time.Minute}[i%3]
		switch i {
		case 3:
			value = func(at time.Time) float64 { return coldRoom(i)(at) + 9*math.Exp(-math.Pow(now.Sub(at).Hours()-8, 2)/3) }
		case 11:
			value = func(at time.Time) float64 { return coldRoom(i)(at) - 7 }
		case 20:
			n.storeTemperatures(t, id, "T_1", unit, from, now, pause, coldRoom(9))
		case 23:
			unit, value = "Far", func(at time.Time) float64 { return coldRoom(i)(at)*1.8 + 32 }
		}
		n.storeTemperatures(t, id, "T", unit, from, now, pause, value)
		rooms = append(rooms, id)
	}
	n.addGroup(t, "Cold store", rooms)
	n.searchable(t, "group:any")
	return rooms
}

const (
	coldStore = "/ui/data?q=group:%22Cold+store%22"
	fewRooms  = "/ui/data?q=room-00,room-01,room-02,room-03,room-04,room-11,room-20"
)

func TestDataOfManyDevices(t *testing.T) {
	t.Parallel()
	axe, err := os.ReadFile("node_modules/axe-core/axe.min.js")
	if err != nil {
		missing(t, "axe-core is not installed (npm ci in node/test/browser): %v", err)
	}
	n := start(t)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	look := func(name, page string) { // with SHOTS it also takes pictures
		if dir := os.Getenv("SHOTS"); dir != "" {
			w.shoot(page, filepath.Join(dir, name))
		}
		w.look(page, string(axe))
		w.resize(desktop)
	}
	w.press("Data")
	w.see("No devices yet")
	n.absentDevice(t, "spare")
	look("data-unrecorded", "/ui/data")
	w.see("Record this")
	rooms := n.coldRooms(t)

	// Many devices are a band. The list leads to it, with its filter.
	w.visit("/ui/devices?q=group:%22Cold+store%22")
	w.press("Chart")
	w.see("Temperature of 23 out of 24 devices in Cold store, with 2 outliers")
	w.see("Mean of 23 sensors")
	w.until("the mean and the band under the pointer", `(() => {
		const over = document.querySelector("#charts .u-over"), box = over && over.getBoundingClientRect();
		if (over) over.dispatchEvent(new MouseEvent("mousemove", {bubbles: true, clientX: box.left + box.width / 2, clientY: box.top + 9}));
		return /Mean of 23 sensors: [\d.]+ °C,\nlowest \S+ °C, highest \S+ °C/.test(document.querySelector("#charts .at").textContent);
	})()`)
	w.see("1 sensor measures in °F and is not shown")
	if named := ask[string](w, `[...document.querySelectorAll("#outliers td a")].map(a => a.innerText).join()`); named != "room-03,room-11" {
		t.Errorf("the outliers are %s", named)
	}
	look("data-band", coldStore)

	// Dragging zooms in, and the way back leads to the whole day.
	w.until("a chart", `document.querySelector("#charts .u-over")`)
	ask[bool](w, `(() => {
		const over = document.querySelector("#charts .u-over"), box = over.getBoundingClientRect();
		const at = (kind, share, to = over) => to.dispatchEvent(new MouseEvent(kind, {bubbles: true, clientX: box.left + box.width * share, clientY: box.top + 9, button: 0, movementX: 9}));
		at("mousemove", .1); at("mousedown", .1); at("mousemove", .4); at("mouseup", .4, document);
		return true;
	})()`)
	w.until("the part in the address", `location.search.includes("from=") && location.search.includes("Cold")`)
	w.see("with 1 outlier")
	w.back()
	w.see("with 2 outliers")
	w.until("the chart of the day", `!location.search.includes("from=") && document.querySelectorAll("#charts canvas").length === 1`)

	// A pinned view is drawn on the overview, and its range stays relative.
	w.press("Save this view")
	w.fill("Name of this view", "Cold <rooms>")
	w.press("Pin to the overview")
	w.press("Save view")
	w.until("the saved view", `document.querySelector(".views [aria-current]") && location.search.includes("range=1d") && location.search.includes("series=")`)
	n.store(t, http.MethodPost, "/service/lwm2m-agent/preferences/views", fields{"name": "Late ones", "page": "devices", "query": "q=state:late", "pinned": true})
	look("overview-pinned", "/ui/")
	w.until("the small chart", `document.querySelector(".pinned svg .band") && document.querySelector(".pinned-links a").search === "?q=state%3Alate"`)
	w.press("Cold <rooms>")
	w.press("Show values in °F")
	w.see("Temperature of 1 out of 24 devices")

	// A few devices are lines, and new values come by themselves.
	look("data-lines", fewRooms)
	w.see("The chart does not include c8y_Temperature.T_1")
	w.lacks("instance 1")
	w.press("Include it")
	w.see("room-20, instance 1")
	n.storeTemperatures(t, rooms[0], "T", "Cel", time.Now().Add(-time.Second), time.Now(), time.Hour, func(time.Time) float64 { return 31.5 })
	w.see("to 31.5 °C")
	w.visit("/ui/devices/" + rooms[0] + "/measurements")
	w.press("Compare with other devices")
	w.see("Temperature of 23 out of 25 devices")
	look("data-nothing", coldStore+"+batery:<5&from=2020-01-01&to=2020-01-02")
	w.see("No values in this time range")
	w.see("did you mean")

	// Without a chosen time, the values of five minutes fill the chart.
	n.storeTemperatures(t, rooms[1], "new", "Cel", time.Now().Add(-5*time.Minute), time.Now(), 10*time.Second, coldRoom(1))
	look("data-fitted", "/ui/data?series=c8y_Temperature.new")
	w.until("a fitted range", `document.querySelector(".pick [aria-current]").innerText === "Fit" &&
		JSON.parse(document.querySelector("[data-points]").dataset.points).every(p => p.to - p.from < 600)`)

	// Without scripts there are the chart, its table and its file.
	plain := reader(t, n)
	html := plain.text(t, coldStore)
	file := regexp.MustCompile(`href="([^"]+format=csv)"`).FindStringSubmatch(html)
	if !strings.Contains(html, `<path class="band" d="M`) || !strings.Contains(html, `<th class="r">room-11</th>`) || file == nil {
		t.Fatalf("no chart, table or file without scripts:\n%s", html)
	}
	rows := plain.text(t, strings.NewReplacer("&amp;", "&", "&#43;", "+").Replace(file[1]))
	if strings.Count(rows, "\nall,") < 280 || !strings.Contains(rows, ",room-03,") {
		t.Errorf("the file is not what is seen:\n%s", rows)
	}

	// Deleted and moved devices leave the chart at once, and the values of a moved one follow it.
	n.store(t, http.MethodPost, platform.TenantsPath, fields{"id": "harbour", "company": "Harbour works", "adminName": "boss", "adminPass": goodPassword})
	n.store(t, http.MethodDelete, platform.ObjectsPath+"/"+rooms[3], nil)
	n.store(t, http.MethodPost, platform.DeviceAddress(rooms[11], "move"), fields{"tenant": "harbour"})
	if html := plain.text(t, "/ui/data"); !strings.Contains(html, "Temperature of 21 out of 23 devices") || strings.Contains(html, "room-03") || strings.Contains(html, "room-11") {
		t.Errorf("a device that is gone is in the chart:\n%s", html)
	}
	boss := readerAs(t, n, "harbour/boss", goodPassword)
	if err := apptest.Eventually(func() error {
		if html := boss.text(t, "/ui/data"); !strings.Contains(html, "Temperature of 1 device<") || !strings.Contains(html, "room-11") {
			return fmt.Errorf("the other tenant sees:\n%s", html)
		}
		return nil
	}); err != nil {
		t.Error(err)
	}
}

// TestChartTimes prints how long a day's chart over 1000 of DEVICES devices takes, as TestPageTimes
// does. Each has a value every five minutes: in rows for the last day, and in chunks a month ago.
func TestChartTimes(t *testing.T) {
	devices, err := strconv.Atoi(os.Getenv("DEVICES"))
	if err != nil {
		t.Skip("times are taken by make pages")
	}
	n := start(t, acceptUnknown, func(c *config.Config) { c.Cache, c.ReadAfterRegister = config.Default().Cache, false })
	n.registerMany(t, devices, fleetValues)
	n.searchable(t, "group:any")
	var found struct{ Devices []struct{ ID string } }
	n.readJSON(t, platform.DevicesPath+"?pageSize=1000", &found)
	var members []string
	now := time.Now().UTC()
	past := now.AddDate(0, -1, 0)
	for i, d := range found.Devices {
		offset := time.Duration(i) * 300 * time.Millisecond
		n.storeTemperatures(t, d.ID, "T", "Cel", now.Add(-25*time.Hour+offset), now, 5*time.Minute, coldRoom(i))
		n.storeTemperatures(t, d.ID, "T", "Cel", past.Add(-60*time.Hour+offset), past.Add(24*time.Hour), 5*time.Minute, coldRoom(i)) // late values are packed at once
		members = append(members, d.ID)
	}
	n.addGroup(t, "Plant", members)

	r := reader(t, n)
	fmt.Printf("%d of %d devices, times in ms\n   first  median slowest\n", len(members), devices)
	for _, end := range []time.Time{now, past} {
		from, to := end.Add(-24*time.Hour).Format(time.RFC3339), end.Format(time.RFC3339)
		const what = "?q=group:Plant&series=c8y_Temperature.T"
		api := fleetseries.ChartPath + what + "&dateFrom=" + from + "&dateTo=" + to
		var c fleetseries.Chart
		if n.readJSON(t, api, &c); c.Sensors != len(members) || c.Values != int64(288*len(members)) {
			t.Errorf("%d sensors have %d values", c.Sensors, c.Values)
		}
		for _, page := range []string{fleetseries.SeriesPath + "?q=group:Plant", api, "/ui/data" + what + "&from=" + from + "&to=" + to} {
			first, median, slowest := r.times(t, page)
			fmt.Printf("%8.1f%8.1f%8.1f    %s\n", first, median, slowest, page)
		}
	}
}
