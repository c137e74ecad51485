package browser

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/domain/metering"
	"dormouse/node/app/apptest"
)

// waterMeter adds a meter that has used the given litres in each hour of the last 30 days, and twice as much on
// Sundays. It reports both the hourly use and its total, except in the hours for which isSilent returns true.
func (n *node) waterMeter(t *testing.T, name string, litres int, isSilent func(hour int) bool) string {
	t.Helper()
	id, start, total := n.absentDevice(t, name), metering.ByDay.Add(time.Now().UTC(), -30), 5000
	var list []fields
	for hour := range 30*24 + 1 {
		at, use := start.Add(time.Duration(hour)*time.Hour), litres+hour%2
		if at.Add(-time.Minute).Weekday() == time.Sunday {
			use *= 2
		}
		if total += use; !isSilent(hour) {
			list = append(list, fields{"source": fields{"id": id}, "time": at, "type": "water", "Water": fields{
				"use": fields{"value": use, "unit": "l"}, "volume": fields{"value": float64(total) / 1000, "unit": "m3"},
			}})
		}
	}
	n.store(t, http.MethodPost, platform.MeasurementsPath, fields{"measurements": list})
	return id
}

func TestConsumptionOnAPhone(t *testing.T) {
	t.Parallel()
	axe, err := os.ReadFile("node_modules/axe-core/axe.min.js")
	if err != nil {
		missing(t, "axe-core is not installed (npm ci in node/test/browser): %v", err)
	}
	n := start(t)
	n.addGroup(t, "Harbour", []string{
		n.waterMeter(t, "quay-1", 10, func(int) bool { return false }),
		n.waterMeter(t, "quay-2", 4, func(hour int) bool { return hour > 200 && hour < 260 }),
		n.absentDevice(t, "gateway"),
	})
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	look := func(name string) { // with SHOTS it also takes pictures
		page := ask[string](w, "location.pathname + location.search")
		if dir := os.Getenv("SHOTS"); dir != "" {
			w.shoot(page, filepath.Join(dir, name))
		}
		w.look(page, string(axe))
		w.resize(phone)
	}
	w.visit("/ui/consumption?timeZone=UTC")
	w.see("Water use of 3 devices")
	w.see("Interval readings every 1h, in l, as the stored data suggests")
	w.until("a bar for each day, of which three are incomplete",
		`document.querySelectorAll("#bars rect").length == 30 && document.querySelectorAll("#bars .f-late").length == 3`)
	look("consumption")

	w.press("By group")
	w.see("1\u00a0complete, 1\u00a0incomplete, 1\u00a0missing")
	w.press("Harbour")
	w.see("Water use of 3 devices in Harbour")
	file := reader(t, n).text(t, ask[string](w, `document.querySelector("a[href*='.csv']").getAttribute("href")`))
	if lines := strings.Count(file, "\r\n"); lines != 1+3 {
		t.Errorf("the download has %d lines: %.300s", lines, file)
	}

	// Another series brings its own unit and kind.
	w.press("quay-2")
	w.see("Water use of quay-2")
	w.fill("Series", "Water.volume")
	w.see("Running totals, in m³")
	w.see("unallocated")
	w.lacks("was counted across gaps") // the gap lies inside the range
	look("consumption-device")
}
