package devicecheck

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/trace"
)

// queueModeOn checks how the device announces queue mode. From LwM2M 1.1 on, the device must use the Q
// parameter of the Register, and its binding must not contain Q (OMA Core 6.2.1).
func queueModeOn(t *test) {
	t.skipUnless(t.registration.QueueMode, "queue mode")
	p := t.account + "/7"
	binding := t.read(p).at(p).Text()
	t.expect(!strings.Contains(binding, "Q"), p+" without Q", fmt.Sprintf("%q", binding))
}

// queuedRead waits until the device is asleep, and then queues a Read. The device must send an Update
// within its lifetime, and must then respond to the Read.
func queuedRead(t *test) {
	t.skipUnless(t.registration.QueueMode, "queue mode")
	p := t.account + "/1"
	lifetime := time.Duration(t.read(p).at(p).Int()) * time.Second
	if lifetime <= 0 || lifetime > t.options.Timeout {
		t.skip("needs a --timeout of at least the registration lifetime, %v", lifetime)
	}
	since := t.last
	t.pause(exchange.MaxTransmitWait + t.options.Tolerance)
	patience := lifetime + t.immediateActionTimeout()
	a := t.try("GET "+p+" while the device sleeps", t.coapCommand(request{Method: "GET", URI: p, Accept: &t.format}), patience)
	updated := func(log []trace.Explained) bool {
		return slices.ContainsFunc(log, func(x trace.Explained) bool { return x.What == "Update" })
	}
	if a.Code == "" {
		patience = 0 // the time has already passed
	}
	t.expect(updated(t.watch(since, patience, updated)), "an Update", fmt.Sprintf("none within the registration lifetime, %v", lifetime))
	t.expect(a.Code != "", "a response after the device's Update", "none")
	if a.is(coap.ServiceUnavailable) { // the Read arrived before the response to the device's Update
		t.read(p)
		return
	}
	t.decode(a, t.format, p)
}
