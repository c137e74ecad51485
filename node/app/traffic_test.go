package app_test

import (
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/service/traffic"
)

// The device also resumes its first session, with the default settings.
func TestTrafficAgreesWithTheSocket(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	r := newResumer(t, n.api, n.CoAPS()[0], "meter", nil)
	check(t, apptest.Eventually(func() error {
		r.wakeAt(n.CoAPS()[0])
		var d traffic.Device
		out, _ := typed(t, n)(0, "", "devices", "traffic", "--json")
		check(t, json.Unmarshal([]byte(out), &d))
		metrics := must[map[string]float64](t)(n.api.Metrics())
		for name, counted := range map[string]int64{
			"received_bytes": d.Traffic.BytesFromDevice, "sent_bytes": d.Traffic.BytesToDevice,
			"received": d.Traffic.DatagramsFromDevice, "sent": d.Traffic.DatagramsToDevice,
		} {
			want := metrics["dormouse_datagrams_"+name+"_total"]
			if want == 0 || math.Abs(float64(counted)-want) > 0.05*want {
				return fmt.Errorf("%s: the device has %d, and the socket %v", name, counted, want)
			}
		}
		return nil
	}))
}

func TestRankingSpansTheCluster(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := trio(t)[1]
	for i := range 12 {
		d := n.device(t, fmt.Sprint("=meter-", i))
		for range i {
			check(t, d.Register())
		}
	}
	run := typed(t, n)
	out, _ := run(0, "", "devices", "traffic", "--by", "registers", "--limit", "3", "--csv")
	lines := strings.Split(strings.TrimSpace(out), "\n")[1:]
	for i, line := range lines {
		if len(lines) != 3 || strings.Contains(line, `\`) || !strings.HasPrefix(line, fmt.Sprintf("'=meter-%d,", 11-i)) {
			t.Fatalf("the ranking is\n%s", out)
		}
	}
	names := map[string]bool{}
	for after := ""; len(names) < 12; {
		var page traffic.Ranking
		check(t, json.Unmarshal(caller{t, n.api}.do("GET", platform.TrafficPath+"?by=id&pageSize=5"+after, ""), &page))
		if len(page.Devices) != min(5, 12-len(names)) {
			t.Fatalf("after %d devices, a page has %d", len(names), len(page.Devices))
		}
		for _, d := range page.Devices {
			names[d.Name] = true
			after = "&after=" + d.ID
		}
	}
}
