package app_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"

	"dormouse/actors/overload"
	"dormouse/codec/coap"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
)

// A device sends while the disk commits nothing, until it has to wait. The peak outlasts the wait.
func TestTheOperatorSeesWhoWaited(t *testing.T) {
	t.Parallel()
	var disk syncs
	n := start(t, settings(t.TempDir()), disk.options())
	d := must[*apptest.Device](t)(apptest.NewDevice(n.CoAP()[0], "meter"))
	defer d.Close()
	check(t, d.Register())
	metrics := func() map[string]float64 { return must[map[string]float64](t)(n.api.Metrics()) }
	if m := metrics(); m["dormouse_waiting_room_limit_bytes"] == 0 || m["dormouse_waiting_room_peak_devices"] != 0 {
		t.Fatalf("at the start: %v", m)
	}

	sendUntilItWaits := func() (m map[string]float64) {
		disk.Lock()
		defer disk.Unlock()
		// A node whose disk hangs for seconds gives up its shards. That ends this attempt.
		for m = metrics(); m["dormouse_waiting_room_peak_wait_seconds"] == 0 && m["dormouse_store_disk_hangs"] == 0; m = metrics() {
			for range overload.ShareTurns { // enough, however long the metrics take
				check(t, d.Write(must[[]byte](t)(d.New(coap.NonConfirmable, coap.POST, d.Location).Append(nil))))
			}
		}
		return m
	}
	check(t, apptest.Eventually(func() error {
		if code, err := d.Update(); err != nil || code != coap.Changed { // after an attempt the node must lead again
			return expected(code, coap.Changed, err)
		}
		if m := sendUntilItWaits(); m["dormouse_waiting_room_peak_wait_seconds"] == 0 {
			return fmt.Errorf("nothing waited: %v", m)
		}
		return nil
	}))

	var status struct{ Nodes []api.NodeStatus }
	check(t, apptest.Eventually(func() error {
		check(t, json.Unmarshal(must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodGet, "/cluster/status", "")).Body, &status))
		room, m := status.Nodes[0].WaitingRoom, metrics()
		if room.Devices != 0 || room.PeakDevices.Value != 1 || room.PeakWait() == 0 ||
			m["dormouse_waiting_room_devices"] != 0 || m["dormouse_waiting_room_bytes"] != 0 || m["dormouse_waiting_room_peak_devices"] != 1 {
			return fmt.Errorf("after the wait: %+v, %v", room, m)
		}
		return nil
	}))
	diagnosis := must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodGet, api.DoctorPath, ""))
	mentions(t, string(diagnosis.Body), "No device is waiting now. In the last 24 hours, the number of devices waiting at one node peaked at 1 on ")
}
