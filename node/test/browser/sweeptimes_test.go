package browser

import (
	"fmt"
	"net/http"
	"os"
	"strconv"
	"testing"
	"time"

	"dormouse/bench/load"
	"dormouse/node/service/alarmrules"
)

// TestSweepTimes prints what rules cost a node process with FLEET sleepers, a tenth of which have values.
func TestSweepTimes(t *testing.T) {
	devices, err := strconv.Atoi(os.Getenv("FLEET"))
	if err != nil {
		t.Skip("make rules-million measures this")
	}
	n, _, fleet := startFleet(t, devices, devices/10)
	must := func(_ any, err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	loaded := func() float64 {
		metrics, err := n.Metrics()
		must(nil, err)
		return metrics["dormouse_shell_loaded_total"]
	}
	updates := func(phase string, length time.Duration) {
		r, err := fleet.Run(t.Context(), load.Traffic{Kind: load.Update, Rate: 500, Duration: length})
		must(nil, err)
		fmt.Printf("%s: %.1f %% of a core; Updates: median %s, p99 %s\n", phase, 100*r.ServerShare, r.Latency.Median, r.Latency.P99)
	}
	add := func(name, members string) {
		began, before := time.Now(), loaded()
		must(n.Expect(http.StatusCreated, http.MethodPost, alarmrules.Path, fmt.Sprintf(`{"name":%q,%s}`, name, members)))
		var r alarmrules.Rule
		waitFor(t, 10*time.Minute, func() error {
			r = alarmrules.Rule{}
			if n.readJSON(t, alarmrules.PathOf(name), &r); r.Status.Counting > 0 {
				return fmt.Errorf("%d shards are not counted", r.Status.Counting)
			}
			return nil
		})
		loads := loaded() - before
		fmt.Printf("%s: %+v after %s; %.0f endpoints loaded\n", name, r.Status.Counts, time.Since(began).Round(100*time.Millisecond), loads)
		if int(loads) > r.Status.Open {
			t.Error("endpoints were loaded whose alarms did not change")
		}
	}
	remove := func(name string) {
		must(n.Expect(http.StatusNoContent, http.MethodDelete, alarmrules.PathOf(name), ""))
	}

	updates("warming up", 40*time.Second)
	updates("without a rule", time.Minute)
	add("silent", `"measure":"silence","levels":[{"severity":"MAJOR","times":3}]`)
	updates("with a rule on silence", 4*time.Minute)
	add("some-silent", `"measure":"silence","filter":"load-777","flood":0,"levels":[{"severity":"MAJOR","for":"1s"}]`)
	remove("some-silent")
	updates("during a whole sweep", 10*time.Second)
	updates("after it", 20*time.Second)
	add("battery", `"path":"/3/0/9","observe":false,"levels":[{"severity":"MAJOR","below":1}]`)
}
