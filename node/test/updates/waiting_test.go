package updates

import (
	"testing"
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/operations"
	"dormouse/bench/device"
	"dormouse/bench/device/fota"
	"dormouse/codec/coap"
)

func TestOperationWaitsForTheRestartThatInstalls(t *testing.T) {
	w := with(t, fota.Options{InstallTime: 20 * time.Second})
	w.update("2.0", 20_000)
	w.untilPercent(30)
	read := w.submit("read /3/0/0")
	w.until("the operation goes out", func() bool { return w.count("GET 3/0/0") > 0 })
	w.expect(w.status().State == "PROBATION", "the device is back")
	w.run(time.Second)
	w.expect(w.operation(read).Status == operations.Successful, "it answers")
}

func TestOperationWaitsFiveMinutesForARestart(t *testing.T) {
	w := with(t, fota.Options{})
	w.meddle = func(d *datagram) { // it accepts Execute, and does nothing
		if d.lost = d.is(execute); d.lost {
			w.fromDevice([][]byte{w.encode(&coap.Message{Type: coap.Acknowledgement, Code: coap.Changed, MessageID: d.MessageID, Token: d.Token})})
		}
	}
	w.update("2.0", 2000)
	w.untilState("INSTALL")
	read := w.submit("read /3/0/0")
	w.run(299 * time.Second)
	w.expect(w.operation(read).Status == operations.Pending, "it waits")
	w.run(3 * time.Second)
	w.expect(w.operation(read).Status == operations.Successful, "it waits no longer")
}

func TestShortHoldLetsNothingIntoAPush(t *testing.T) {
	w := newCampaignWorld(t, device.Options{}, 1)
	w.env.Config.RequestTimeout = 10 * time.Second
	c := w.rollOut(grantAll)
	w.untilPercent(30)
	w.submit("read /3/0/0")
	w.darkUntil = w.now.Add(10 * time.Second)
	c.answer = func(campaign.PermitRequest) *campaign.Permit {
		c.answer = grantAll
		return &campaign.Permit{Wait: time.Second, Why: "No slot is free."}
	}
	w.untilPercent(90)
	w.check(len(c.asked) == 3 && w.count("GET 3/0/0") == 0, "the operation has waited while the push was held")
	c.becomes(passed)
}

func TestOperationWaitsForTheRebootThatClears(t *testing.T) {
	w := with(t, fota.Options{Fault: fota.IgnoresReset})
	w.device.Firmware().WritePackage(w.now, []byte("older"))
	w.update("2.0", 2048)
	w.until("the reboot", func() bool { return w.count("POST 3/0/4") > 0 })
	w.submit("read /3/0/0")
	w.until("it registers", func() bool { return w.sent[len(w.sent)-1].Path() == "rd" })
	w.expect(w.count("GET 3/0/0") == 0, "the operation has waited")
	w.run(time.Minute)
	w.expect(w.count("GET 3/0/0") == 1, "it goes out afterwards")
}
