package devicecheck

import (
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/trace"
)

// These are values of the firmware object's State and Update Result resources (OMA Core E.6).
const (
	stateIdle       = 0
	stateDownloaded = 2

	resultNone       = 0
	resultInstalled  = 1
	resultInvalidURI = 7
)

// firmwareStatus holds the values of the State (/5/0/3) and Update Result (/5/0/5) resources.
type firmwareStatus struct{ state, result int64 }

func statusOf(v values) firmwareStatus {
	return firmwareStatus{v.at("/5/0/3").Int(), v.at("/5/0/5").Int()}
}

func (s firmwareStatus) String() string {
	return fmt.Sprintf("State %d and Update Result %d", s.state, s.result)
}

// delivery describes one method of delivering a firmware package to the device: push or pull.
type delivery struct {
	name       string
	excludedBy int64   // the value of /5/0/9 on a device that supports only the other method
	reset      request // makes the device discard its package
	begin      func(*test)
}

var (
	opaque, text = lwm2m.FormatOpaque, lwm2m.FormatText

	push = delivery{"push", 0, request{Method: "PUT", URI: "/5/0/0", Format: &opaque, Payload: "00"}, func(t *test) {
		if t.running() {
			t.first = "" // the package's blocks may displace all earlier messages from the log
		}
		t.expectCode(t.command("PUT /5/0/0 with the package", "writeb /5/0/0 binary:"+t.options.Package), coap.Changed)
	}}
	pull = delivery{"pull", 1, request{Method: "PUT", URI: "/5/0/1", Format: &text}, func(t *test) {
		t.expectCode(t.writeURI(t.options.PackageURI), coap.Changed)
	}}
)

func (t *test) writeURI(uri string) Answer {
	return t.send(request{Method: "PUT", URI: "/5/0/1", Format: &text, Payload: hex.EncodeToString([]byte(uri))})
}

// resetFirmware resets the device's firmware object to State 0 without an Update Result, and arranges
// for the device to discard any package when the case ends. It skips the test if the device does not
// support the delivery method or an update is in progress.
func (t *test) resetFirmware(d delivery) {
	before := t.read("/5/0")
	t.skipUnless(!before.has("/5/0/9") || before.at("/5/0/9").Int() != d.excludedBy, "firmware "+d.name)
	if statusOf(before).state != stateIdle {
		t.skip("a firmware update is in progress")
	}
	holdsBytes := true // some clients stay in State 0 during a push
	t.onExit("the device held no firmware package", func(t *test) {
		for range 2 { // Zephyr treats the first zero byte as the end of a package
			if status := statusOf(t.read("/5/0")); status.state != stateIdle || holdsBytes && status.result == resultNone {
				t.send(d.reset)
			}
			holdsBytes = false
		}
		t.expect(statusOf(t.read("/5/0")).state == stateIdle, "State 0", "another")
	})
	t.expectCode(t.send(d.reset), coap.Changed)
	t.awaitFirmware(firmwareStatus{stateIdle, resultNone}, t.immediateActionTimeout())
}

// awaitFirmware polls /5/0 until the device reports the wanted firmware State and Update Result. The test
// fails if the device reports an unexpected error result, or after the timeout given by patience. Unanswered
// requests are tolerated, because a device may be busy downloading or installing.
func (t *test) awaitFirmware(want firmwareStatus, patience time.Duration) {
	step := t.step
	got := "no response"
	end := time.Now().Add(patience)
	for pause := t.options.Tolerance / 4; t.running() && time.Now().Before(end); pause = min(2*pause, patience/16) {
		a := t.try(step, t.coapCommand(request{Method: "GET", URI: "/5/0", Accept: &t.format}), time.Until(end))
		if a.is(coap.Content) {
			status := statusOf(t.decode(a, t.format, "/5/0"))
			if status == want {
				return
			}
			got = status.String()
			if status.result > resultInstalled && want != (firmwareStatus{}) {
				break
			}
		}
		t.pause(pause)
	}
	t.expect(false, fmt.Sprintf("%v within %v", want, patience), got)
}

func (t *test) deliver(d delivery) {
	d.begin(t)
	t.awaitFirmware(firmwareStatus{stateDownloaded, resultNone}, t.options.Timeout)
}

func setPackage(d delivery) func(*test) {
	return func(t *test) {
		t.resetFirmware(d)
		t.deliver(d)
	}
}

// observeFirmwareState checks that the device sends a notification with State 2 (Downloaded) after a
// package has been pushed.
func observeFirmwareState(t *test) {
	t.resetFirmware(push)
	o := t.observe(periods{t.options.Tolerance, t.immediateActionTimeout()}, t.pickUnobservedPaths(1, "/5/0/3"))
	push.begin(t)
	downloaded := func(log []trace.Explained) bool {
		return slices.ContainsFunc(o.notifications(log), func(n notification) bool {
			return statusOf(t.decodePayload(n.Payload, n.ContentFormat(), "/5/0/3")).state == stateDownloaded
		})
	}
	t.expect(downloaded(t.watch(t.last, t.options.Timeout, downloaded)), "a notification of State 2", fmt.Sprintf("none within %v", t.options.Timeout))
}

// invalidURI writes a Package URI that has no host. A client may reject the Write, or accept it and
// then fail. In both cases it must report Update Result 7.
func invalidURI(t *test) {
	t.resetFirmware(pull)
	t.onExit("the Update Result was not 7", func(t *test) { t.expectCode(t.send(pull.reset), coap.Changed) })
	if a := t.writeURI("coap://"); !a.is(coap.BadRequest) {
		t.expectCode(a, coap.Changed)
	}
	t.awaitFirmware(firmwareStatus{stateIdle, resultInvalidURI}, t.immediateActionTimeout())
}

// install returns a test case that delivers a package, executes the update, and expects the device to
// report success.
func install(d delivery) func(*test) {
	return func(t *test) {
		t.resetFirmware(d)
		t.deliver(d)
		t.call("POST", "/5/0/2", coap.Changed)
		t.awaitFirmware(firmwareStatus{stateIdle, resultInstalled}, t.options.Timeout)
		if version := t.options.PackageVersion; version != "" {
			t.awaitVersion(version)
		}
	}
}

// awaitVersion checks that the device reports the given firmware version. If the version differs at
// first, it waits for a Register and reads again, because some devices report success before they
// restart.
func (t *test) awaitVersion(version string) {
	if t.read("/3/0/3").at("/3/0/3").Text() != version {
		t.watch(t.last, t.options.Timeout, func(log []trace.Explained) bool { return len(stepsOf(log, "Register")) > 0 })
		t.expectValues(t.read("/3/0/3"), values{node("/3/0/3", lwm2m.String(version))})
	}
}
