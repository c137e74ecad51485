package updates

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/endpoint"
	"dormouse/bench/device/fota"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

// An update never leaves a device without its software: it checks first, waits for a slow device,
// reports what runs afterwards, and leaves a state from which the next update succeeds.

const components = "app 1.0.0, modem 1.0.0, boot 1.0.0"

// respond answers a request in the place of the device, which does not get it.
func (w *world) respond(d *datagram, code coap.Code) {
	d.lost = true
	response := w.encode(&coap.Message{Type: coap.Acknowledgement, Code: code, MessageID: d.MessageID, Token: d.Token})
	w.after(w.latency, func() { w.fromDevice([][]byte{response}) })
}

// respondTo has the device respond to some requests with a code, and do nothing else.
func (w *world) respondTo(code coap.Code, requests ...string) {
	w.meddle = func(d *datagram) {
		if slices.ContainsFunc(requests, d.is) {
			w.respond(d, code)
		}
	}
}

// slowDown has the device accept an Execute at once, and carry it out later. It rejects repetitions.
func (w *world) slowDown(request string, by time.Duration) {
	accepted := false
	w.meddle = func(d *datagram) {
		switch {
		case !d.is(request):
		case accepted:
			w.respond(d, coap.MethodNotAllowed)
		default:
			accepted = true
			w.respond(d, coap.Changed)
			w.after(by, func() { w.execute(d.Path()) })
		}
	}
}

// execute has the device execute a resource without the server.
func (w *world) execute(path string) {
	m := &coap.Message{Type: coap.Confirmable, Code: coap.POST, MessageID: uint16(w.random.Uint32())}
	for segment := range strings.SplitSeq(path, "/") {
		m.Options = append(m.Options, coap.Option{ID: coap.OptUriPath, Value: []byte(segment)})
	}
	w.device.Handle(w.now, w.encode(m))
}

func TestSlowDevicesAreWaitedFor(t *testing.T) {
	for _, request := range []string{"POST 9/0/6", "POST 9/0/4", "POST 9/0/10"} {
		for _, by := range []time.Duration{4 * time.Second, 4 * time.Minute} {
			play(t, request+" takes "+by.String(), withParts(fota.Options{}), func(w *campaignWorld) {
				w.slowDown(request, by)
				w.install("evaluation 2.0")
				w.until("it is sent", func() bool { return w.count(request) > 0 })
				w.run(time.Second)
				w.kill(time.Second)
				w.ends("SUCCESSFUL: Installed evaluation 2.0.")
				w.check(w.count(request) == 1, "it is sent once")
				w.has("evaluation 2.0, " + components)
			})
		}
		play(t, request+" is repeated after a lost response", withParts(fota.Options{}), func(w *campaignWorld) {
			w.slowDown(request, 45*time.Second)
			slow := w.meddle
			w.meddle = func(d *datagram) {
				if slow(d); !d.down && d.Code == coap.Changed && w.count(request) == 1 && d.MessageID == w.lastSent(request).MessageID {
					d.Type, d.Code, d.Token = coap.Reset, coap.Empty, nil
				}
			}
			w.install("evaluation 2.0")
			w.ends("SUCCESSFUL: Installed evaluation 2.0.")
		})
		play(t, request+" meets a busy device", withParts(fota.Options{}), func(w *campaignWorld) {
			w.respondTo(coap.ServiceUnavailable, request)
			w.install("evaluation 2.0")
			w.until("it is sent", func() bool { return w.count(request) > 0 })
			w.run(time.Minute)
			w.meddle = nil
			w.ends("SUCCESSFUL: Installed evaluation 2.0.")
		})
	}
}

func (w *world) lastSent(request string) *datagram {
	for _, d := range slices.Backward(w.sent) {
		if d.is(request) {
			return d
		}
	}
	return nil
}

func TestSourcesAreCheckedFirst(t *testing.T) {
	const gone = "http://builds.example/gone"
	for _, items := range []string{
		"evaluation 2.0 url=" + gone,
		"-evaluation, agent 2.0 url=" + gone,
		"-evaluation, evaluation 1.0.0 url=" + gone,
		"only, agent 2.0 url=" + gone,
		"evaluation 2.0, agent 2.0 url=" + gone,
		"meter 2.0 type=firmware, modem 2.0, agent 2.0 url=" + gone,
	} {
		play(t, items, withParts(fota.Options{}), func(w *campaignWorld) {
			w.submit("read /9\nread /33629")
			w.run(time.Minute)
			line := w.line(strings.Split(items, ", ")...)
			delete(w.files, gone)
			w.op = w.submit(line)
			w.check(strings.HasSuffix(w.verdict(), ".0: The host answers 404."), "the verdict names the item and the reason")
			w.check(!slices.ContainsFunc(w.sent, func(d *datagram) bool { return d.down && (d.Code == coap.POST || d.Code == coap.PUT) }), "the device is only read")
			w.has("evaluation 1.0.0, " + components)
		})
	}
	play(t, "a file that is not needed may be gone", withParts(fota.Options{}), func(w *campaignWorld) {
		w.submit("read /9")
		w.run(time.Minute)
		line := w.line("only", "evaluation 1.0.0 url="+gone, "agent 1.0")
		delete(w.files, gone)
		w.op = w.submit(line)
		w.ends("SUCCESSFUL: Installed agent 1.0. The device already runs evaluation 1.0.0.")
	})
	play(t, "the check can be switched off", withParts(fota.Options{}), func(w *campaignWorld) {
		w.set(`"fwUpdateCheckSource": false`)
		line := w.line("evaluation 2.0 url=" + gone)
		delete(w.files, gone)
		w.op = w.submit(line)
		w.until("it makes way", func() bool { return w.count("POST 9/0/6") > 0 })
	})
	play(t, "a checked file is pinned", withParts(fota.Options{}), func(w *campaignWorld) {
		w.install("evaluation 2.0", "agent 1.0 url="+repository+"7")
		w.until("it makes way", func() bool { return w.count("POST 9/0/6") > 0 })
		w.check(strings.HasPrefix(w.job().Packages()[1].URL, repository+"7#sha256="), "the node keeps its bytes")
		w.ends("SUCCESSFUL: Installed evaluation 2.0, agent 1.0.")
	})
}

func TestPackagesAreAlwaysActivated(t *testing.T) {
	for code, want := range map[coap.Code]string{
		coap.Changed:             "SUCCESSFUL: Installed evaluation 2.0.",
		coap.MethodNotAllowed:    "SUCCESSFUL: Installed evaluation 2.0.",
		coap.NotFound:            "SUCCESSFUL: Installed evaluation 2.0.",
		coap.NotImplemented:      "SUCCESSFUL: Installed evaluation 2.0.",
		coap.BadRequest:          "FAILED",
		coap.Unauthorized:        "FAILED",
		coap.InternalServerError: "FAILED: evaluation 2.0: The device installed the package, but did not activate it: it responded with 5.00 to an Execute of /9/0/10.",
	} {
		play(t, "it shows as active, and Activate gets "+code.String(), withParts(fota.Options{}), func(w *campaignWorld) {
			w.meddle = func(d *datagram) {
				if d.is("GET 9") {
					w.execute("9/0/10")
				} else if d.is("POST 9/0/10") {
					w.respond(d, code)
				}
			}
			w.install("evaluation 2.0")
			w.ends(want)
			w.check(w.count("POST 9/0/10") > 0, "Activate is sent")
		})
	}
	play(t, "also with another version", withParts(fota.Options{}), func(w *campaignWorld) {
		w.install("evaluation 2.0 shows=2.0.1")
		w.ends("FAILED: evaluation 2.0: After the installation, the device reports 2.0.1.")
		w.check(w.count("POST 9/0/10") == 1, "the device runs something")
	})
}

// unpacks has the device put a file that is pushed to app into modem, too.
func (w *world) unpacks(file string) {
	w.meddle = func(d *datagram) {
		if b, _ := d.block(); d.is("PUT 33629/0/0") && !b.More && len(d.Payload) > 1 {
			w.expect(w.device.Part("modem").State == 0, "modem has room")
			w.device.Part("modem").WritePackage(w.now, w.files[file])
		}
	}
}

func TestOneFileForTwoComponents(t *testing.T) {
	for name, second := range map[string]string{"one URL": repository + "1", "two uploads": repository + "2"} {
		for _, leftover := range []bool{false, true} {
			play(t, name, withParts(fota.Options{}), func(w *campaignWorld) {
				if leftover {
					w.submit("writeb /33629/1/0 00ff")
					w.run(time.Minute)
					w.sent = nil
				}
				w.unpacks(repository + "1")
				w.install("app 2.0 name=both url="+repository+"1", "modem 2.0 name=both url="+second)
				w.ends("SUCCESSFUL: Installed app 2.0, modem 2.0.")
				w.check(!slices.ContainsFunc(w.sent, func(d *datagram) bool { return d.is("PUT 33629/1/0") && len(d.Payload) > 1 }), "it is sent once")
				w.has("app 2.0, modem 2.0, boot 1.0.0")
			})
		}
	}
	play(t, "a component with a file of its own gets that", withParts(fota.Options{}), func(w *campaignWorld) {
		w.unpacks(repository + "app-2.0")
		w.install("app 2.0", "modem 3.0")
		w.ends("SUCCESSFUL: Installed app 2.0, modem 3.0.")
	})
	play(t, "both versions are verified", withParts(fota.Options{}), func(w *campaignWorld) {
		w.unpacks(repository + "1")
		w.install("app 2.1 shows=2.0 url="+repository+"1", "modem 2.0 url="+repository+"1")
		w.ends("FAILED: app 2.1: After the installation, the device reports 2.0.")
	})
}

func TestFailuresAreReportedTruthfully(t *testing.T) {
	o := withParts(fota.Options{})
	play(t, "an object that is listed and not found", o, func(w *campaignWorld) {
		w.respondTo(coap.NotFound, "GET 9")
		w.install("-evaluation")
		w.ends("FAILED: The device lists instances of /9, but responds with 4.04 to a Read of that object.")
	})
	play(t, "Uninstall is rejected", o, func(w *campaignWorld) {
		w.respondTo(coap.MethodNotAllowed, "POST 9/0/6")
		w.install("evaluation 2.0")
		w.check(strings.HasSuffix(w.verdict(), "4.05 to an Execute of /9/0/6. The device still has 1.0.0."), "nothing is lost")
	})
	play(t, "a cancellation during a slow Uninstall", o, func(w *campaignWorld) {
		w.slowDown("POST 9/0/6", time.Minute)
		w.install("evaluation 2.0")
		w.run(10 * time.Second)
		w.check(w.cancel() != nil, "it is too late")
		w.ends("SUCCESSFUL: Installed evaluation 2.0.")
	})
	play(t, "a profile that fails halfway", o, func(w *campaignWorld) {
		for _, p := range [][2]string{{"A", "app 2.0"}, {"B", "app 3.0 shows=3.1"}} {
			w.post(&endpoint.Submit{
				Text: w.line(p[1]), Extra: `{"profileName":"` + p[0] + `","c8y_DeviceProfile":{}}`,
				Reply: func(op endpoint.OperationView, _ error) { w.op = op.ID },
			})
			w.untilItem("app", "PUSH")
			w.check(strings.Contains(w.fragments(), `{"profileName":"`+p[0]+`","profileExecuted":false}`), "it is under way")
			w.verdict()
		}
		w.check(strings.Contains(w.fragments(), `{"profileName":"B","profileExecuted":false}`), "A is not shown")
	})
	for _, items := range []string{"modem 2.0, agent 1.0", "agent 1.0, evaluation 1.0.0"} {
		play(t, "the last status of "+items, o, func(w *campaignWorld) {
			w.install(strings.Split(items, ", ")...)
			w.ends("SUCCESSFUL")
			s := w.status()
			w.expect(s.Phase == "report" && len(s.Phases) == 5 && s.Delivery != "" && s.Bytes == 5000 && s.Size == 5000, "it is that of the last change")
		})
	}
}

func TestTheNextUpdateSucceeds(t *testing.T) {
	for name, o := range deliveries {
		method, transfer := "PUSH", "PUT 9/0/2"
		if o.Pull != nil {
			method, transfer = "PULL", "PUT 9/0/3"
		}
		for _, request := range []string{"POST 9/0/6", transfer} {
			play(t, name+" is interrupted by a move after "+request, withParts(o), func(w *campaignWorld) {
				w.set(`"fwUpdateDeliveryMethod": "` + method + `"`)
				w.install("evaluation 2.0")
				w.until("it is sent", func() bool { return w.count(request) > 0 })
				w.run(300 * time.Millisecond)
				w.post(&endpoint.Move{Tenant: "other", Reply: w.must})
				w.until("it fails", func() bool { return w.operation(w.op).Status.Ended() })
				w.install("evaluation 2.0")
				w.ends("SUCCESSFUL: Installed evaluation 2.0.")
				w.has("evaluation 2.0, " + components)
			})
		}
	}
	play(t, "the only instance holds a package without a name", withParts(fota.Options{}), func(w *campaignWorld) {
		w.submit("execute /9/0/6\nwriteb /9/0/2 00ff")
		w.run(time.Minute)
		w.respondTo(coap.MethodNotAllowed, "POST 9")
		w.install("evaluation 2.0")
		w.ends("SUCCESSFUL: Installed evaluation 2.0.")
	})
}

func TestRemovalAndInstallationOfOneNameBelongTogether(t *testing.T) {
	play(t, "a campaign stops between them", withParts(fota.Options{}), func(w *campaignWorld) {
		c := w.start(campaign.Firmware).join(w.line("agent 1.0", "-evaluation", "evaluation 2.0"))
		w.until("it is removed", func() bool { return w.count("POST 9/0/6") > 0 })
		c.answer = paused
		c.dismiss(stopped)
		w.run(time.Hour)
		w.has("evaluation 2.0, " + components)
		w.checkPermits("POST 9/0/6")
	})
	play(t, "a user cancels during the removal", withParts(fota.Options{}), func(w *campaignWorld) {
		w.install("agent 1.0", "-evaluation", "evaluation 2.0")
		w.until("it is removed", func() bool { return w.count("POST 9/0/6") > 0 })
		w.check(w.cancel() != nil, "it is too late")
		w.ends("FAILED: Cancelled. Completed before that: Installed evaluation 2.0. Removed evaluation.")
	})
}

func TestLargeObjectsAreReadInParts(t *testing.T) {
	for name, tooLarge := range map[string][]string{
		"objects":   {"GET 9", "GET 33629"},
		"instances": {"GET 9", "GET 33629", "GET 5/0", "GET 9/0", "GET 9/1", "GET 33629/1"},
	} {
		play(t, name, withParts(fota.Options{}), func(w *campaignWorld) {
			w.respondTo(coap.InternalServerError, tooLarge...)
			w.env.Config.ReadAfterRegister, w.endpoint = true, nil
			w.device.PowerCut(w.now)
			w.run(time.Minute)
			w.has("evaluation 1.0.0, " + components)
			c := w.start(campaign.Firmware).join(w.line("meter 2.0 type=firmware", "app 2.0 needs=modem", "modem 2.0", "agent 1.0"))
			w.image = w.files[repository+"meter-2.0"]
			c.becomes(watched)
			w.has("evaluation 1.0.0, agent 1.0, app 2.0, modem 2.0, boot 1.0.0")
			w.device.Part("modem").Version = "1.0.0"
			c.becomes(wentBack)
		})
	}
}

func TestWhatIsShownFollowsTheInstances(t *testing.T) {
	version := lwm2m.NewPath(9, 0, 1)
	// relist has the next Update carry an object list.
	relist := func(w *campaignWorld, links string) {
		sent := false
		w.meddle = func(d *datagram) {
			if !d.down && d.Code == coap.POST && strings.HasPrefix(d.Path(), "rd/") {
				d.Payload, sent = []byte(links), true
			}
		}
		w.until("the Update", func() bool { return sent })
		w.run(time.Minute)
	}
	for name, links := range map[string]string{"the instance": "</3/0>,</9>,</33629/1>", "the object": "</3/0>,</33629/1>"} {
		play(t, "an Update lacks "+name, withParts(fota.Options{}), func(w *campaignWorld) {
			w.env.Config.ReadAfterRegister, w.endpoint = true, nil
			w.device.PowerCut(w.now)
			w.run(time.Minute)
			w.check(w.stored(wire.ClassValue, wire.ValueKey(w.id, version)) != nil, "the value is read")
			relist(w, links)
			w.has("modem 1.0.0")
			w.check(w.stored(wire.ClassValue, wire.ValueKey(w.id, version)) == nil, "the value is gone")
			relist(w, "</3/0>,</9/0>,</33629/1>")
			w.has("evaluation 1.0.0, modem 1.0.0")
		})
	}
	play(t, "a Read lacks the instance", withParts(fota.Options{}), func(w *campaignWorld) {
		w.install("agent 1.0")
		w.ends("SUCCESSFUL")
		remove := &coap.Message{Type: coap.Confirmable, Code: coap.DELETE, MessageID: 1}
		remove.Options = []coap.Option{{ID: coap.OptUriPath, Value: []byte("9")}, {ID: coap.OptUriPath, Value: []byte("0")}}
		w.meddle = func(d *datagram) { d.lost = !d.down && d.Code == coap.POST }
		w.device.Handle(w.now, w.encode(remove))
		w.submit("read /9")
		w.run(time.Second)
		w.has("agent 1.0, " + components)
		w.check(w.stored(wire.ClassValue, wire.ValueKey(w.id, version)) == nil, "the value is gone")
	})
}

func TestAnInterruptedUpdateIsActivatedByTheNext(t *testing.T) {
	play(t, "the device shows it as active", withParts(fota.Options{}), func(w *campaignWorld) {
		w.meddle = func(d *datagram) {
			if d.is("GET 9") {
				w.execute("9/0/10")
			} else if d.is("POST 9/0/10") {
				w.respond(d, coap.InternalServerError)
			}
		}
		for range 2 {
			w.install("evaluation 2.0")
			w.ends("FAILED: evaluation 2.0: The device installed the package, but did not activate it")
		}
		w.meddle, w.sent = nil, nil
		w.install("evaluation 2.0", "agent 1.0")
		w.ends("SUCCESSFUL: evaluation 2.0: The device has it already. It was told to activate it")
		w.install("evaluation 2.0")
		w.ends("SUCCESSFUL: The device already runs evaluation 2.0.")
		w.check(w.count("POST 9/0/10") == 1 && w.count("POST 9/0/6") == 0, "it is activated once, and not installed again")
		w.has("evaluation 2.0, agent 1.0, " + components)
	})
}

func TestARemovalNeedsACompleteReading(t *testing.T) {
	type codes = map[string]coap.Code
	const tooLarge = coap.InternalServerError
	for want, responses := range map[string]codes{
		"The device's registration lists more instances of /9 (2) than a Read returns (0).": {"GET 9": coap.Content},
		"The device's registration lists more instances of /9 (2) than a Read returns (1).": {"GET 9": tooLarge, "GET 9/1": coap.NotFound},
		"The device reports an installed package without a name (/9/1/0).":                  {"GET 9": tooLarge, "GET 9/1": tooLarge, "GET 9/1/0": coap.NotFound},
		"The device reports the package without a version (/9/1/1).":                        {"GET 9": tooLarge, "GET 9/1": tooLarge, "GET 9/1/1": coap.NotFound},
	} {
		play(t, want, withParts(fota.Options{}), func(w *campaignWorld) {
			w.install("agent 1.0")
			w.ends("SUCCESSFUL")
			w.meddle = func(d *datagram) {
				for request, code := range responses {
					if d.is(request) {
						w.respond(d, code)
					}
				}
			}
			w.install("-agent 1.0")
			w.ends("FAILED: agent 1.0: " + want)
		})
	}
}

func TestACompleteListNeedsTheNamesOfAllPackages(t *testing.T) {
	play(t, "the name of the package to remove cannot be read", withParts(fota.Options{}), func(w *campaignWorld) {
		w.install("agent 1.0")
		w.ends("SUCCESSFUL")
		responses := map[string]coap.Code{"GET 9": coap.InternalServerError, "GET 9/1": coap.InternalServerError, "GET 9/1/0": coap.NotFound}
		w.meddle = func(d *datagram) {
			for request, code := range responses {
				if d.is(request) {
					w.respond(d, code)
				}
			}
		}
		w.install("only", "evaluation 1.0.0")
		w.ends("FAILED: The device reports an installed package without a name (/9/1/0).")
	})
}

func TestAMoveDuringAnUpdateShowsTheOutcome(t *testing.T) {
	for request, want := range map[string]string{"POST 9/0/6": components, "POST 9/0/4": "evaluation 2.0, " + components} {
		play(t, request, withParts(fota.Options{}), func(w *campaignWorld) {
			w.slowDown(request, time.Minute)
			w.install("evaluation 2.0")
			w.until("it is sent", func() bool { return w.count(request) > 0 })
			w.run(time.Second)
			w.post(&endpoint.Move{Tenant: "other", Reply: w.must})
			w.until("it fails", func() bool { return w.operation(w.op).Status.Ended() })
			w.check(w.operation(w.op).Failure == "the device was moved to another tenant. evaluation 2.0: The device was told to uninstall the previous version, and may no longer run 1.0.0.", "the failure warns")
			w.until("the job is over", func() bool { return w.job() == nil })
			w.has(want)
			w.check(w.count("POST 9/0/6") == 1, "the device is only read")
		})
	}
}

func TestASecondMoveKeepsTheReadOfThePackages(t *testing.T) {
	play(t, "there and back", withParts(fota.Options{}), func(w *campaignWorld) {
		w.slowDown("POST 9/0/6", time.Minute)
		w.install("evaluation 2.0")
		w.until("it is sent", func() bool { return w.count("POST 9/0/6") > 0 })
		w.run(time.Second)
		w.post(&endpoint.Move{Tenant: "other", Reply: w.must})
		w.until("it fails", func() bool { return w.operation(w.op).Status.Ended() })
		w.post(&endpoint.Move{Tenant: "third", Reply: w.must})
		w.until("the job is over", func() bool { return w.job() == nil })
		w.has(components)
	})
}
