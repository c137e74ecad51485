package app_test

import (
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	simulated "dormouse/bench/device"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
)

// A device that undoes each write gets three, whether a person or a campaign has given it the profile.
func TestDriftingDeviceGetsThreeWrites(t *testing.T) {
	t.Parallel()
	for _, by := range []string{"person", "campaign"} {
		t.Run(by, func(t *testing.T) {
			t.Parallel()
			driftUntilGivenUp(t, by == "campaign")
		})
	}
}

func driftUntilGivenUp(t *testing.T, byCampaign bool) {
	c := settings(t.TempDir())
	c.RepairEvery = time.Second
	n := start(t, c, app.Options{})
	run := typed(t, n)
	await := func(pattern string, command func() string) {
		t.Helper()
		check(t, apptest.Eventually(func() error {
			if got := command(); !regexp.MustCompile("(?s)" + pattern).MatchString(got) {
				return fmt.Errorf("%s\nwant %s", got, pattern)
			}
			return nil
		}))
	}
	typing := func(line string) func() string {
		return func() string { out, _ := run(cli.Done, "", strings.Fields(line)...); return out }
	}
	getting := func(path string) func() string {
		return func() string { r, _ := n.api.Do(http.MethodGet, path, ""); return string(r.Body) }
	}
	send := func(status int, method, path, body string) string {
		t.Helper()
		r, err := n.api.Expect(status, method, path, body)
		check(t, err)
		return string(r.Body)
	}

	var writes atomic.Int64
	fleet := simulated.FleetOptions{Address: n.CoAP()[0].String(), Name: "meter", Grace: time.Millisecond}
	fleet.Drift.After = time.Nanosecond // so that the value is gone when it is read back
	fleet.Listen = func(e simulated.Event) {
		if e.Kind == simulated.Written {
			writes.Add(1)
		}
	}
	done := make(chan error)
	go func() { done <- simulated.RunFleet(t.Context(), fleet, io.Discard) }()
	t.Cleanup(func() { <-done })
	await("managedObject", getting(platform.ExternalIDAddress(platform.Serial, "meter")))

	send(http.StatusCreated, http.MethodPost, api.ProfilesPath, `{"name":"east","values":[{"path":"/3/0/14","type":"String","value":"+09:00"}]}`)
	if byCampaign {
		const campaigns = "/service/lwm2m-agent/campaigns"
		await("meter", typing("devices find"))
		plan := `{"name":"East","profile":{"name":"east","keep":true},"targets":{"filter":"meter"},"canary":{"devices":0}}`
		send(http.StatusCreated, http.MethodPost, campaigns, plan)
		send(http.StatusOK, http.MethodPost, campaigns+"/1/start", "")
	} else {
		typing("devices keep meter east")()
	}
	send(http.StatusNoContent, http.MethodDelete, api.ProfilesPath+"/east", "") // that changes no device
	address := platform.DeviceAddress("meter", "desired")
	await(`"state":"givenUp"`, func() string {
		state := getting(address)()
		if strings.Contains(state, `"state":"same"`) { // the value was read back before the device undid it
			id, err := n.api.Do(http.MethodGet, platform.ExternalIDAddress(platform.Serial, "meter"), "")
			check(t, err)
			device, _ := apptest.DecodeExternalID(id.Body) // a wrong ID fails below
			read, err := n.api.Submit(device.Object, "read /3/0/14", "")
			check(t, err)
			_, err = n.api.Ended(read.ID)
			check(t, err)
		}
		return state
	})
	await(`givenUp, with 3 of 3 repair attempts \(strikes\) used.*/3/0/14 +\+09:00 .* drifted`, typing("devices desired meter"))
	await("meter", typing("devices find desired:givenup"))
	await(`/3/0/14 on the device keeps deviating`, getting(platform.AlarmsPath+"?status=ACTIVE"))
	if got := writes.Load(); got != 3 {
		t.Errorf("%d writes", got)
	}

	typing("devices stop-keeping meter")()
	send(http.StatusNotFound, http.MethodGet, address, "")
	await(`"alarms":\[\]`, getting(platform.AlarmsPath+"?status=ACTIVE&type=dormouse_DesiredStateAlarm"))
}
