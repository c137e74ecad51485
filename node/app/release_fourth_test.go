package app_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	simulated "dormouse/bench/device"
	"dormouse/codec/platform"
	"dormouse/node/backend"
	"dormouse/node/internal/devicedata/alarmrules"
)

// warmGroupRule raises an alarm for each device of the group Harbour that is warmer than 15.
const warmGroupRule = `{"name":"warm","filter":"group:Harbour","path":"/3303/*/5700","observe":false,"levels":[{"severity":"CRITICAL","above":15}]}`

// storeAlarmRule stores a rule for a group, with an open alarm. After the upgrade, the alarm must survive
// a rename of the group, and clear when its cause ends.
func (d *releaseData) storeAlarmRule(t *testing.T) {
	fridge, id := d.addDevice(d.at, "fridge")
	group := d.addGroup("Harbour", id)
	d.post(alarmrules.Path, warmGroupRule)
	sendValue(t, fridge, temperature, 30)
	raised := d.awaitAlarms("Rule_warm_0 CRITICAL ACTIVE")[0]
	d.watch(platform.AlarmsPath + "/" + raised.ID)
	d.checks = append(d.checks, func() {
		d.renameGroup(group, "Docks")
		d.await(alarmrules.Path+"/warm", `"filter":"group:Docks"`)
		sendValue(t, fridge, temperature, 31)
		d.awaitAlarms("Rule_warm_0 CRITICAL ACTIVE")
		sendValue(t, fridge, temperature, 5)
		d.awaitAlarms("Rule_warm_0 CRITICAL CLEARED")
	})
}

// storeScriptAndGateway stores a decoder script, and a gateway whose first end device has sent it a payload.
func (d *releaseData) storeScriptAndGateway(t *testing.T) {
	d.post(backend.DecodersPath, `{"name":"tank","script":%q,"output":%s}`, tankScript, tankOutput)
	d.do(http.MethodPut, backend.ProtocolsPath+"/3303/resources/5701", `{"customActions":[{"decoder":"tank"}]}`)
	gateway := d.post(registrations, `{"endpointId":"hall","securityMode":"NO_SEC"}`)
	h := newGatewayAt(t, d.at.coap(), "hall", "s")
	d.awaitDefinitions(h)
	report := func(endDevice, hour, value int) (measurements string) {
		id := d.awaitDevice(fmt.Sprint("hall/s", endDevice))
		h.send(fmt.Sprintf(`[{"n":"/d%d/3303/0/5701","vs":%q}]`, endDevice, "{"+hourly(hour, value)+"}"))
		measurements = platform.MeasurementsPath + "?source=" + id
		d.await(measurements, fmt.Sprintf(`"value":%d`, value))
		return measurements
	}
	d.watch(report(0, 0, 711), platform.ObjectsPath+"/"+gateway+"/childDevices", platform.EventsPath+"?type=read")
	d.await(tankPath, `"waiting":0`)
	d.checks = append(d.checks, func() {
		report(0, 1, 712)
		report(1, 1, 713)
		if events := d.list(platform.EventsPath, "&type=read"); len(events) != 3 {
			t.Errorf("three payloads have made %d events", len(events))
		}
	})
}

// awaitDefinitions waits until the gateway's node uses all definitions that have been stored so far. They reach
// other nodes with a delay, but in order, so it stores one more mapping and sends values until that one applies.
func (d *releaseData) awaitDefinitions(h *hall) {
	d.do(http.MethodPut, backend.ProtocolsPath+"/3303/resources/5603", `{"event":{"type":"probe","text":"A value"}}`)
	d.awaitDevice("hall/s0")
	d.sendUntilEvent("probe", func() { h.send(`[{"n":"/d0/3303/0/5603","v":1}]`) })
}

// storeSoftwareUpdate stores a software package, and its installation on a device that has not connected yet.
func (d *releaseData) storeSoftwareUpdate(t *testing.T) {
	file := must[string](t)(d.api.UploadFile([]byte("version=2.0\nname=agent\n" + strings.Repeat("x", 2000))))
	software := platform.ObjectsPath + "/" + d.post(platform.ObjectsPath, `{"type":"c8y_Software","name":"agent"}`)
	d.post(software+"/childAdditions", `{"type":"c8y_SoftwareBinary","c8y_Software":{"version":"2.0","url":%q}}`, file)
	box := d.post(registrations, `{"endpointId":"box","securityMode":"NO_SEC"}`)
	update := platform.OperationsPath + "/" + d.post(platform.OperationsPath, `{"deviceId":%q,"c8y_SoftwareUpdate":[{"name":"agent","version":"2.0","action":"install"}]}`, box)
	d.watch(software+"/childAdditions", update)
	d.checks = append(d.checks, func() {
		fleet := simulated.FleetOptions{Address: d.at.coap().String(), Name: "box", Grace: time.Millisecond}
		fleet.Software.Packages = true
		done := make(chan error)
		go func() { done <- simulated.RunFleet(t.Context(), fleet, io.Discard) }()
		t.Cleanup(func() { <-done })
		d.await(update, `"status":"SUCCESSFUL"`)
		d.await(platform.ObjectsPath+"/"+box, `"name":"agent","version":"2.0"`)
	})
}
