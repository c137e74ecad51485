package updates

import (
	"fmt"
	"testing"
	"time"

	"dormouse/bench/device"
	"dormouse/bench/device/fota"
	"dormouse/codec/lwm2m"
)

// The firmware cases of the OMA Enabler Test Specification (node/test/conformance/testdata/cases.csv).

func TestOMA770(t *testing.T) { omaCase(t, fota.Options{}, 0, 1) }
func TestOMA771(t *testing.T) { omaCase(t, pullFails(0), 0, 1) }
func TestOMA773(t *testing.T) { omaCase(t, fota.Options{Fail: 2}, 0, 2) }
func TestOMA774(t *testing.T) { omaCase(t, fota.Options{Fail: 3}, 0, 3) }
func TestOMA775(t *testing.T) { omaCase(t, pullFails(4), 0, 4) }
func TestOMA776(t *testing.T) { omaCase(t, fota.Options{Fail: 5}, 0, 5) }
func TestOMA777(t *testing.T) { omaCase(t, fota.Options{Fail: 6}, 0, 6) }
func TestOMA778(t *testing.T) { omaCase(t, pullFails(7), 0, 7) }
func TestOMA779(t *testing.T) { omaCase(t, fota.Options{Fail: 8}, 2, 8) }

func TestOMA756(t *testing.T) {
	for _, version := range enablers {
		w := newWorld(t, productOf(t, device.Options{Version: version, Firmware: pullFails(0)}), 1)
		w.files["coap://builds.example/a"] = imageOf("2.0", 2000)
		w.submit(`write /5/0/1 ""`)
		w.expectObject(0, 0)
		w.submit("write /5/0/1 coap://builds.example/a")
		w.run(time.Minute)
		w.expectObject(2, 0)
	}
}

var enablers = []lwm2m.Version{lwm2m.V1_0, lwm2m.V1_1, lwm2m.V1_2}

func pullFails(result int) fota.Options {
	return fota.Options{Pull: byCoAP, NoPush: true, Fail: result}
}

// omaCase updates a device of each version, and expects the state and the result at the end.
func omaCase(t *testing.T, o fota.Options, state, result int) {
	for _, version := range enablers {
		w := newWorld(t, productOf(t, device.Options{Version: version, Firmware: o}), 1)
		w.update("2.0", 2000)
		w.expectTruth()
		w.expect(w.status().Result == o.Fail && (w.verdict() == installed) == (o.Fail == 0), "the operation tells the result")
		w.expectObject(state, result)
	}
}

func (w *world) expectObject(state, result int) {
	read := w.submit("read /5/0/3\nread /5/0/5")
	w.run(time.Second)
	if got := w.operation(read).Output; got != fmt.Sprintf("/5/0/3 State: %d\n/5/0/5 Update Result: %d", state, result) {
		w.fatalf("%q, want state %d and result %d", got, state, result)
	}
}
