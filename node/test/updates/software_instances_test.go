package updates

import (
	"testing"
	"time"

	"dormouse/bench/device/fota"
	"dormouse/codec/coap"
)

func TestAnEmptyReadKeepsListedSoftware(t *testing.T) {
	const all = "evaluation 1.0.0, " + components
	for name, read := range map[string]func(*campaignWorld){
		"a user's Read of the object":  func(w *campaignWorld) { w.submit("read /9\nread /33629") },
		"a user's Read of an instance": func(w *campaignWorld) { w.submit("read /9/0") },
		"the Read of an update":        func(w *campaignWorld) { w.install("-evaluation") },
		"the Read after a Register": func(w *campaignWorld) {
			w.env.Config.ReadAfterRegister, w.endpoint = true, nil
			w.device.PowerCut(w.now)
		},
	} {
		play(t, name, withParts(fota.Options{}), func(w *campaignWorld) {
			w.submit("read /9\nread /33629")
			w.run(time.Minute)
			w.has(all)
			w.sent = nil
			w.respondTo(coap.Content, "GET 9", "GET 9/0", "GET 33629")
			read(w)
			w.run(time.Minute)
			w.check(w.count("GET 9")+w.count("GET 9/0") > 0, "the packages are read")
			w.has(all)
		})
	}
	play(t, "the last instance disappears with its package", withParts(fota.Options{}), func(w *campaignWorld) {
		w.install("-evaluation")
		w.untilSent("POST 9/0/6")
		w.respondTo(coap.Content, "GET 9")
		w.ends("SUCCESSFUL: Removed evaluation.")
		w.has(components)
	})
	play(t, "other instances cannot disappear with it", withParts(fota.Options{}), func(w *campaignWorld) {
		w.install("agent 1.0")
		w.ends("SUCCESSFUL")
		w.install("-agent")
		w.untilSent("POST 9/1/6")
		w.respondTo(coap.Content, "GET 9")
		w.ends("FAILED: agent: The device's registration lists more instances of /9 (2) than a Read returns (0).")
		w.has("evaluation 1.0.0, agent 1.0, " + components)
	})
}

func TestAnInterruptedDownloadIsClearedBesideAnEmptyInstance(t *testing.T) {
	// interrupt leaves a download in /9/1, and nothing in /9/0.
	interrupt := func(w *campaignWorld) {
		w.install("agent 1.0")
		w.ends("SUCCESSFUL")
		w.submit("execute /9/0/6\nexecute /9/1/6\nwriteb /9/1/2 00ff")
		w.run(time.Minute)
		w.sent = nil
	}
	play(t, "the instance is cleared and used", withParts(fota.Options{}), func(w *campaignWorld) {
		interrupt(w)
		w.install("agent 1.0")
		w.ends("SUCCESSFUL: Installed agent 1.0.")
		w.check(w.count("POST 9/1/6") == 1 && w.count("POST 9/1/4") == 1, "no download is left behind")
	})
	play(t, "the empty instance is used if the download cannot be cleared", withParts(fota.Options{}), func(w *campaignWorld) {
		interrupt(w)
		w.respondTo(coap.MethodNotAllowed, "POST 9/1/6", "PUT 9/1/3", "PUT 9/1/2")
		w.install("agent 1.0")
		w.ends("SUCCESSFUL: Installed agent 1.0.")
		w.check(w.count("POST 9/0/4") == 1 && w.count("POST 3/0/4") == 0, "the device is not rebooted")
	})
	play(t, "the empty instance is used if clearing is turned off", withParts(fota.Options{}), func(w *campaignWorld) {
		interrupt(w)
		w.set(`"fwResetStateMachineOnStart": false`)
		w.install("agent 1.0")
		w.ends("SUCCESSFUL: Installed agent 1.0.")
		w.check(w.count("POST 9/1/6") == 0, "the download stays")
	})
	for name, rejected := range map[string][]string{"a new push": {"POST 9/1/6", "PUT 9/1/3"}, "nothing": {"POST 9/1/6", "PUT 9/1/3", "PUT 9/1/2"}} {
		play(t, "a push broke off, and the instance accepts "+name, withParts(fota.Options{}), func(w *campaignWorld) {
			w.set(`"fwUpdateDeliveryMethod": "PUSH"`)
			w.install("agent 1.0")
			w.until("the push is under way", func() bool { return w.count("PUT 9/1/2") > 2 })
			w.respondTo(coap.MethodNotAllowed, rejected...)
			w.must(w.cancel())
			w.install("-evaluation", "agent 1.0")
			w.ends("SUCCESSFUL: Installed agent 1.0.")
			w.check(w.count("POST 9/1/4") == 3-len(rejected) && w.count("POST 3/0/4") == 0, "the instance is used if it can be")
		})
	}
}
