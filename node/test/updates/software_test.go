package updates

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/bench/device"
	"dormouse/bench/device/fota"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/seedtest"
	"dormouse/internal/testkit/suite"
)

// withParts are the options of a device with three components, and the package "evaluation" 1.0.0.
func withParts(o fota.Options, failing ...string) device.Options {
	return device.Options{Firmware: o, Software: device.Software{Components: []string{"app", "modem", "boot"}, Packages: true, Failing: failing}}
}

func (w *world) hasAlarms() bool {
	var contact endpoint.Contact
	w.must(contact.Parse(w.stored(wire.ClassContact, wire.EndpointKey(w.id))))
	mark, _ := history.ParseMark(contact.Data)
	return mark.Alarms > 0
}

// line makes a command and its files of items such as "app 2.0 needs=modem", "-agent" and "meter 2.0 type=firmware".
// "shows=2.1" puts another version into the image.
func (w *world) line(items ...string) string {
	var u platform.SoftwareUpdate
	for _, text := range items {
		words := strings.Fields(text)
		if name, deletes := strings.CutPrefix(words[0], "-"); text == "only" {
			u.Only = true
		} else if deletes {
			u.Items = append(u.Items, platform.SoftwareItem{Name: name, Version: strings.Join(words[1:], ""), Action: platform.DeleteSoftware})
		} else {
			i := platform.SoftwareItem{Name: words[0], Version: words[1], URL: repository + words[0] + "-" + words[1]}
			shows, head := i.Version, "name="+i.Name+"\n"
			for _, word := range words[2:] {
				switch key, value, _ := strings.Cut(word, "="); key {
				case "type":
					i.Type = value
				case "shows":
					shows = value
				case "name":
					head = word + "\n"
				case "url":
					i.URL = value
				case "force":
					i.Force = true
				default:
					head += word + "\n"
				}
			}
			w.files[i.URL] = imageOf(shows+"\n"+head, 5000)
			u.Items = append(u.Items, i)
		}
	}
	return u.Command()
}

func (w *world) install(items ...string) {
	w.op = w.submit(w.line(items...))
	w.image = w.files[repository+"meter-2.0"]
}

// has checks the device's c8y_SoftwareList.
func (w *world) has(want string) {
	w.t.Helper()
	var object struct {
		List []platform.InstalledSoftware `json:"c8y_SoftwareList"`
	}
	w.must(json.Unmarshal([]byte(w.fragments()), &object))
	var names []string
	for _, s := range object.List {
		names = append(names, s.Name+" "+s.Version)
	}
	if got := strings.Join(names, ", "); got != want {
		w.fatalf("the device has %q, want %q", got, want)
	}
}

// ranOnce checks that each was told to install once, and had the right image then.
func (w *world) ranOnce(items ...string) {
	w.t.Helper()
	for _, item := range items {
		name, version, _ := strings.Cut(item, " ")
		w.expect(slices.Equal(w.device.Part(name).Executed, [][32]byte{sha256.Sum256(w.files[repository+name+"-"+version])}), item+" was installed once")
	}
}

var deliveries = map[string]fota.Options{"push": {}, "pull": {Pull: byCoAP}, "push like Anjay": {Dialect: fota.Anjay}}

func TestPackageIsInstalledUpdatedAndRemoved(t *testing.T) {
	for name, o := range deliveries {
		play(t, name, withParts(o), func(w *campaignWorld) {
			w.install("agent 1.0")
			w.ends("SUCCESSFUL: Installed agent 1.0.")
			w.check(w.count("POST 9") == 1 && w.count("POST 9/1/10") == 1, "an instance is created, and activated")
			w.has("evaluation 1.0.0, agent 1.0, app 1.0.0, modem 1.0.0, boot 1.0.0")
			w.install("agent 2.0")
			w.ends("SUCCESSFUL: Installed agent 2.0.")
			w.install("agent 2.0", "-other")
			w.ends("SUCCESSFUL: The device already runs agent 2.0. The device does not have other.")
			w.install("-agent")
			w.ends("SUCCESSFUL: Removed agent.")
			w.has("evaluation 1.0.0, app 1.0.0, modem 1.0.0, boot 1.0.0")
			w.install("only", "logger 1.0", "app 1.0.0")
			w.ends("SUCCESSFUL: Installed logger 1.0. Removed evaluation. The device already runs app 1.0.0.")
			w.has("logger 1.0, app 1.0.0, modem 1.0.0, boot 1.0.0")
			w.check(w.count("POST 9") == 1 && w.job() == nil, "empty instances are used again")
		})
	}
}

func TestLinkedComponentsAreInstalledTogether(t *testing.T) {
	for name, o := range deliveries {
		play(t, name, withParts(o), func(w *campaignWorld) {
			w.install("app 2.0 needs=modem", "boot 1.0.0", "modem 3.0")
			w.ends("SUCCESSFUL: Installed app 2.0, modem 3.0. The device already runs boot 1.0.0.")
			w.ranOnce("app 2.0", "modem 3.0")
			linked := func(d *datagram) bool { return d.is("POST 33629/1/2") && string(d.Payload) == "0='</33629/0>'" }
			w.check(slices.ContainsFunc(w.sent, linked) && w.count("POST 33629/0/2") == 0, "one Execute names the other")
			w.has("app 2.0, modem 3.0, boot 1.0.0")
		})
	}
}

func TestVerdictsOfLists(t *testing.T) {
	const lacks = "The package depends on another component that is missing or incompatible"
	for _, c := range []struct {
		items   string
		o       fota.Options
		failing string
		want    string
	}{
		{items: "app 2.0 needs=modem", want: "FAILED: app 2.0: " + lacks + " (result 13). The device reports a conflict with modem."},
		{items: "app 2.0 needs=modem, boot 2.0", want: "FAILED: app 2.0: " + lacks + ". The device reports a conflict with modem."},
		{items: "app 2.0, radio 2.0 type=component", want: "FAILED: radio 2.0: The device has no component with this name. The device's components: app, modem, boot."},
		{items: "-modem", want: "FAILED: modem: This is a firmware component"},
		{items: "modem 2.0 type=package", want: "SUCCESSFUL: Installed modem 2.0."},
		{items: "agent 1.0::apt shows=1.0, -evaluation 1.0.0::apt", want: "SUCCESSFUL: Installed agent 1.0. Removed evaluation 1.0.0."},
		{items: "-evaluation, agent 1.0 url=", want: "FAILED: agent 1.0: The package has no URL."},
		{items: "modem 1.0.0 force", want: "SUCCESSFUL: Installed modem 1.0.0."},
		{items: "modem 2.0 shows=2.1", want: "FAILED: modem 2.0: After the installation, the device reports 2.1."},
		{items: "agent 2.0 shows=2.1", want: "FAILED: agent 2.0: After the installation, the device reports 2.1."},
		{items: "modem 2.0", o: fota.Options{Fault: fota.KeepsVersion}, want: "FAILED: modem 2.0: The device reports success, but still runs 1.0.0."},
		{"app 2.0, modem 2.0", fota.Options{Fault: fota.BootsOld}, "app", "FAILED: app 2.0: After the installation, the device reports 1.0.0."},
		{"app 2.0, modem 2.0", fota.Options{Fail: 8}, "app", "FAILED: app 2.0: The device reports that the installation failed (result 8)."},
		{"app 2.0, modem 2.0", fota.Options{Fault: fota.RollsBack}, "app", "FAILED: app 2.0: The device installed the component, but then rolled back to 1.0.0."},
		{"app 2.0, modem 2.0", fota.Options{Fail: 11, Times: 1}, "modem", "SUCCESSFUL: Installed app 2.0, modem 2.0."},
		{"app 2.0, modem 2.0", fota.Options{Fail: 6}, "modem", "FAILED: modem 2.0: The device does not support this type of package (result 6)."},
		{items: "agent 1.0", o: fota.Options{Fail: 5, Times: 1}, want: "SUCCESSFUL: Installed agent 1.0."},
		{items: "agent 1.0", o: fota.Options{Fault: fota.InstallsAlone}, want: "SUCCESSFUL: Installed agent 1.0."},
		{items: "agent 1.0", o: fota.Options{Fault: fota.Hangs}, want: "FAILED: agent 1.0: The device has downloaded the package, but rejected the installation: it responded with 4.05 to an Execute of /9/1/4."},
		{items: "-evaluation, agent 1.0", o: fota.Options{Fail: 8}, want: "FAILED: agent 1.0: The device reports that the installation failed (result 58). Completed before that: Removed evaluation."},
		{items: "evaluation 2.0", o: fota.Options{Fail: 2}, want: "FAILED: evaluation 2.0: The device does not have enough storage for the package (result 50). The device was told to uninstall the previous version, and may no longer run 1.0.0."},
		{"agent 1.0, modem 2.0, meter 2.0 type=firmware", fota.Options{}, "", "SUCCESSFUL: meter 2.0: Installed. The device runs 2.0. Installed agent 1.0, modem 2.0."},
		{"agent 1.0, meter 2.0 type=firmware", fota.Options{Fault: fota.RollsBack}, "", "FAILED: meter 2.0: The device installed 2.0, but then rolled back to 1.0.0."},
	} {
		o := withParts(c.o, strings.Fields(c.failing)...)
		if o.Objects = []uint16{5}; c.failing == "" {
			o.Software.Failing = nil
		}
		play(t, c.items, o, func(w *campaignWorld) {
			w.install(strings.Split(c.items, ", ")...)
			w.ends(c.want)
		})
	}
}

func TestListsSurviveLossSleepAndDeaths(t *testing.T) {
	suite.Integration(t)
	first := seedtest.Next(t)
	for n := range uint64(24) {
		o := withParts([]fota.Options{{}, {Pull: byCoAP}}[n%2])
		o.Queue = n%4 > 1
		w := newWorld(t, productOf(t, o), first+n)
		w.install("only", "meter 2.0 type=firmware", "app 2.0 needs=modem", "modem 2.0", "agent 1.0")
		for w.loss = 0.05; w.status().Ended.IsZero(); w.run(2 * time.Second) {
			for range 1 + w.random.IntN(40) {
				w.step(w.now.Add(time.Hour))
			}
			w.kill(time.Second)
		}
		w.ends("SUCCESSFUL: meter 2.0: Installed. The device runs 2.0. Installed app 2.0, modem 2.0, agent 1.0. Removed evaluation.")
		w.ranOnce("app 2.0", "modem 2.0", "agent 1.0")
		w.has("agent 1.0, app 2.0, modem 2.0, boot 1.0.0")
		w.expect(strings.Contains(w.fragments(), `"c8y_Firmware":{"name":"meter","version":"2.0"`), "the firmware is noted")
	}
}

func (w *world) untilItem(item, state string) {
	w.t.Helper()
	w.until(item+" is in "+state, func() bool { s := w.status(); return s.State == state && strings.HasPrefix(s.Text, item) })
}

func TestComponentsThatWait(t *testing.T) {
	o := withParts(fota.Options{})
	play(t, "a cancel clears them", o, func(w *campaignWorld) {
		w.install("app 2.0", "modem 2.0", "boot 2.0")
		w.untilItem("boot", "PUSH")
		w.run(300 * time.Millisecond)
		w.must(w.cancel())
		w.until("the job is over", func() bool { return w.job() == nil })
		for _, name := range o.Software.Components {
			w.check(w.device.Part(name).State == 0 && w.device.Part(name).Executed == nil, name+" is cleared")
		}
	})
	play(t, "one that is lost comes again", o, func(w *campaignWorld) {
		w.install("app 2.0", "modem 2.0")
		w.untilItem("modem", "PUSH")
		w.device.Part("app").Cancel()
		w.ends("SUCCESSFUL: Installed app 2.0, modem 2.0.")
		w.ranOnce("app 2.0", "modem 2.0")
	})
	play(t, "one of an older update is not installed along", o, func(w *campaignWorld) {
		w.install("modem 2.0 needs=boot")
		w.ends("FAILED")
		w.install("app 2.0 needs=modem")
		w.ends("FAILED: app 2.0: The installation was not started, because it would also install a package for modem, which is already on the device but is not part of this update.")
	})
	play(t, "a late cancel spares the rest", o, func(w *campaignWorld) {
		w.install("modem 2.0", "agent 1.0")
		w.untilItem("modem", "INSTALL")
		w.check(w.cancel() != nil, "it is too late")
		w.ends("FAILED: Cancelled. Completed before that: Installed modem 2.0.")
	})
	play(t, "a silent device does not succeed with half a list", withParts(fota.Options{Fault: fota.Mute, MuteFor: 30 * time.Hour}, "modem"), func(w *campaignWorld) {
		w.install("modem 2.0", "agent 1.0")
		w.ends("FAILED: The device has been silent")
		w.run(7 * time.Hour)
		w.ends("FAILED: The device came back online too late for the remaining items of the update. Completed before that: Installed modem 2.0.")
	})
}

func TestTheNameDecides(t *testing.T) {
	o := withParts(fota.Options{})
	for _, state := range []string{"PUSH", "INSTALL"} {
		play(t, "components swap in "+state, o, func(w *campaignWorld) {
			w.install("modem 2.0")
			w.untilItem("modem", state)
			w.device.SwapParts("app", "modem")
			if state == "PUSH" {
				w.device.PowerCut(w.now)
			}
			w.ends("SUCCESSFUL: Installed modem 2.0.")
			w.has("modem 2.0, app 1.0.0, boot 1.0.0")
		})
	}
	play(t, "packages swap before one makes way", o, func(w *campaignWorld) {
		w.install("agent 1.0", "logger 1.0")
		w.ends("SUCCESSFUL")
		c := w.start(campaign.Firmware)
		c.answer = refuseInstall
		c.join(w.line("agent 2.0"))
		w.run(time.Hour)
		w.device.SwapParts("agent", "logger")
		c.answer = grantAll
		c.becomes(passed)
		w.has("evaluation 1.0.0, logger 1.0, agent 2.0, app 1.0.0, modem 1.0.0, boot 1.0.0")
	})
	for removed, left := range map[string]string{"-agent": "", "-agent 2.0": "agent 1.0, ", "-agent 1.0": "agent 2.0, "} {
		play(t, "two of one name, "+removed, o, func(w *campaignWorld) {
			w.install("agent 1.0", "twin 2.0 name=agent")
			w.ends("SUCCESSFUL")
			w.install("agent 2.0")
			w.ends("SUCCESSFUL: The device already runs agent 2.0.")
			w.install(removed)
			w.ends("SUCCESSFUL: Removed")
			w.has("evaluation 1.0.0, " + left + "app 1.0.0, modem 1.0.0, boot 1.0.0")
		})
	}
	play(t, "another version takes the instance of the removed one", o, func(w *campaignWorld) {
		w.install("agent 1.0", "twin 2.0 name=agent")
		w.ends("SUCCESSFUL")
		w.install("-agent 1.0")
		w.until("it is gone", func() bool { return w.device.Part("agent").Version == "2.0" })
		w.device.SwapParts("agent", "")
		w.ends("SUCCESSFUL: Removed agent 1.0.")
		w.has("evaluation 1.0.0, agent 2.0, app 1.0.0, modem 1.0.0, boot 1.0.0")
	})
	play(t, "a package undoes the one before", o, func(w *campaignWorld) {
		w.install("agent 2.0", "logger 2.0")
		w.untilItem("logger", "PUSH")
		w.device.Part("agent").Version = "1.0"
		w.ends("FAILED: agent 2.0: The device installed the package, but no longer runs it. Completed before that: Installed logger 2.0.")
	})
	play(t, "a whole list spares a package with a component's name", o, func(w *campaignWorld) {
		w.install("modem 5 type=package", "modem 1.0.0 type=component")
		w.ends("SUCCESSFUL")
		w.install("only", "modem 1.0.0")
		w.ends("SUCCESSFUL: Removed evaluation. The device already runs modem 1.0.0.")
	})
	play(t, "an inactive package does not run", o, func(w *campaignWorld) {
		w.submit("execute /9/0/11")
		w.install("evaluation 1.0.0 url=")
		w.ends("SUCCESSFUL: evaluation 1.0.0: The package is already installed, but it is not active.")
	})
	play(t, "components are checked again after the packages", o, func(w *campaignWorld) {
		w.install("modem 2.0", "agent 1.0")
		w.untilItem("agent", "PUSH")
		w.device.Part("modem").Version = "1.0.0"
		w.ends("FAILED: modem 2.0: The device installed the component, but later reported 1.0.0. Completed before that: Installed agent 1.0.")
	})
}

func TestDevicesThatLackAnObject(t *testing.T) {
	o := device.Options{Objects: []uint16{}, Software: device.Software{Components: []string{"app"}}}
	play(t, "a component stands in for the firmware", o, func(w *campaignWorld) {
		w.update("2.0", 5000)
		w.ends("SUCCESSFUL: Installed meter 2.0.")
		w.has("app 2.0")
	})
	play(t, "neither", device.Options{}, func(w *campaignWorld) {
		c := w.start(campaign.Firmware).join(w.line("agent 1.0"))
		c.becomes("skipped begun (unfit)")
	})
}

func TestInventoryAndProfile(t *testing.T) {
	play(t, "it is read after a Register, and follows any Read", withParts(fota.Options{}), func(w *campaignWorld) {
		w.env.Config.ReadAfterRegister, w.endpoint = true, nil
		w.device.PowerCut(w.now)
		w.run(time.Minute)
		w.has("evaluation 1.0.0, app 1.0.0, modem 1.0.0, boot 1.0.0")
		w.device.Part("modem").Version = "7"
		w.submit("execute /9/0/6\nread /9/0/7\nread /33629/1/15")
		w.run(time.Minute)
		w.has("app 1.0.0, modem 7, boot 1.0.0")
	})
	play(t, "a device profile is noted after its success", withParts(fota.Options{}), func(w *campaignWorld) {
		for item, noted := range []string{"app 2.0 shows=3", "app 2.0"} {
			w.post(&endpoint.Submit{
				Text: w.line(noted), Extra: `{"profileId":"7","profileName":"Winter","c8y_DeviceProfile":{}}`,
				Reply: func(op endpoint.OperationView, _ error) { w.op = op.ID },
			})
			w.verdict()
			w.check(strings.Contains(w.fragments(), `"c8y_Profile":{"profileName":"Winter","profileId":"7","profileExecuted":true}`) == (item == 1), "only a success counts")
		}
	})
}

func TestCampaignsForComponents(t *testing.T) {
	o := withParts(fota.Options{})
	roll := func(w *campaignWorld, items ...string) *testCampaign {
		return w.start(campaign.Firmware).join(w.line(items...))
	}
	play(t, "two components go side by side, each with its watch", o, func(w *campaignWorld) {
		older := w.start(campaign.Firmware)
		modem := roll(w, "modem 2.0")
		older.join(w.line("app 2.0")).becomes(watched)
		modem.is(watched)
		w.device.Part("modem").Version = "1.0.0"
		modem.becomes(wentBack)
		older.becomes(passed)
		w.checkPermits("POST 33629/0/2")
		w.check(!w.hasAlarms(), "no device type is needed for what the server observes and reads")
	})
	play(t, "the newest for one component has the device", o, func(w *campaignWorld) {
		oldest, older := w.start(campaign.Firmware), w.start(campaign.Firmware)
		older.answer = paused
		older.join(w.line("modem 2.0", "app 2.0"))
		newest := roll(w, "modem 3.0")
		older.is("skipped (taken)")
		newest.becomes(passed)
		oldest.join(w.line("modem 1.5")).is("skipped (taken)")
	})
	play(t, "a paused one lets the others pass", o, func(w *campaignWorld) {
		modem, app := w.start(campaign.Firmware), w.start(campaign.Firmware)
		modem.answer, app.answer = paused, paused
		modem.join(w.line("modem 2.0"))
		app.join(w.line("app 2.0"))
		w.run(time.Hour)
		w.update("2.0", 5000)
		w.ends(installed)
		for _, c := range []*testCampaign{app, modem} {
			c.is("running")
			c.answer = grantAll
			w.check(c.becomes(watched) < 12*time.Minute, "it goes on when it is resumed, and the probation before it is over")
		}
		w.ranOnce("app 2.0", "modem 2.0")
	})
	play(t, "a list succeeds only with its last item", o, func(w *campaignWorld) {
		c := roll(w, "modem 2.0", "agent 1.0 shows=0.9")
		c.becomes("failed begun told (wrong-version)")
		w.check(!strings.Contains(c.story(), "succeeded"), c.story())
	})
	for _, name := range []string{"app", "modem", "agent"} {
		play(t, "the watch sees "+name+" go back", o, func(w *campaignWorld) {
			c := roll(w, "app 2.0", "modem 2.0", "agent 2.0")
			c.becomes(watched)
			w.device.Part(name).Version = "1.0.0"
			c.becomes(wentBack)
		})
	}
	play(t, "and the firmware", o, func(w *campaignWorld) {
		c := roll(w, "meter 2.0 type=firmware", "agent 2.0")
		w.image = w.files[repository+"meter-2.0"]
		c.becomes(watched)
		w.device.Firmware().Version = "1.0.0"
		w.device.PowerCut(w.now)
		c.becomes(wentBack)
	})
	play(t, "but no component that a whole list does not name", o, func(w *campaignWorld) {
		c := roll(w, "only", "meter 2.0 type=firmware", "agent 2.0")
		w.image = w.files[repository+"meter-2.0"]
		c.becomes(watched)
		w.device.Part("modem").Version = "7"
		c.becomes(passed)
	})
	play(t, "and a removed package that is back", o, func(w *campaignWorld) {
		w.install("agent 1.0")
		w.ends("SUCCESSFUL")
		c := roll(w, "-agent")
		c.becomes(watched)
		w.submit("writeb /9/1/2 " + hex.EncodeToString([]byte("version=1.0\nname=agent\n")))
		w.run(time.Minute)
		w.submit("execute /9/1/4")
		c.becomes(wentBack)
	})
	play(t, "and a package that is gone", o, func(w *campaignWorld) {
		c := roll(w, "agent 2.0")
		c.becomes(watched)
		w.submit("execute /9/1/6")
		c.becomes(wentBack)
	})
	for _, stops := range []bool{false, true} {
		play(t, "a package makes way in the window, and then gets its successor", o, func(w *campaignWorld) {
			c := w.start(campaign.Firmware)
			c.answer = refuseInstall
			c.join(w.line("evaluation 2.0", "agent 1.0"))
			w.run(time.Hour)
			w.check(w.count("POST 9/0/6") == 0, "it waits")
			c.answer = grantAll
			w.until("it makes way", func() bool { return w.count("POST 9/0/6") > 0 })
			if c.answer = paused; stops {
				c.dismiss(stopped)
			}
			w.run(time.Hour)
			w.has("evaluation 2.0, app 1.0.0, modem 1.0.0, boot 1.0.0")
			if w.checkPermits("POST 9/0/6"); stops {
				c.is("cancelled begun told (stopped)")
				return
			}
			c.answer = grantAll
			c.becomes(passed)
		})
	}
	play(t, "a removal needs a permit to install", o, func(w *campaignWorld) {
		c := w.start(campaign.Firmware)
		c.answer = refuseInstall
		c.join(w.line("-evaluation"))
		w.run(time.Hour)
		w.check(w.count("POST 9/0/6") == 0, "it waits")
		c.answer = grantAll
		c.becomes(passed)
		w.checkPermits("POST 9/0/6")
	})
}
