package browser

import (
	"io"
	"testing"
	"time"

	"dormouse/bench/device"
	"dormouse/node/app/apptest"
)

// From a meter that has registered to its daily use, by clicks alone.
func TestRecordingAMeter(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.see("Waiting for your first device")
	fleet := device.FleetOptions{Address: n.coap.String(), Name: "water-1", Grace: time.Millisecond}
	fleet.Every, fleet.Meter.Days = 20*time.Millisecond, 3
	done := make(chan error)
	go func() { done <- device.RunFleet(t.Context(), fleet, io.Discard) }()
	t.Cleanup(func() { <-done })

	w.press("Open the device")
	w.press("Measurements")
	w.press("Record Water Flow Readings")
	w.see("meter, 10266_1")
	w.see("Record Interval Data Delivery")
	w.lacks("Record Water Flow Readings")
	w.press("Daily sums")
	w.see("Today is left out")
	w.until("three days", `document.querySelectorAll("#m0-table tbody tr").length >= 3`)
}
