package endpoint

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
)

var threeNotifications = strings.Repeat("wait 1s; notify 40000/0/1; ", 3) + "observes"

func TestListeningDeviceNeedNotSpeakFirst(t *testing.T) {
	const renewed = "40000/0/1 end"
	for _, c := range []struct{ transport, parameters, state, want string }{
		{"DTLS", "", "QUIET", renewed}, {"TCP", "", "QUIET", renewed}, {"UDP", "", "QUIET", "end"},
		{"DTLS", "&Q", "OBSERVED", "end"}, {"TCP", "&Q", "OBSERVED", "end"},
	} {
		client := newClientOver(t, c.transport, observedFirst, "lwm2m=1.1"+c.parameters)
		client.play(threeNotifications + "; restart; wait 20s; state → " + c.state + "; wait 15s; observes → " + c.want)
	}
}

func TestListeningDeviceOfAnOlderReleaseGetsItsTimer(t *testing.T) {
	c := newDTLSClient(t, observedFirst, "lwm2m=1.1")
	c.play(threeNotifications)
	lacksTimer := func() bool { return c.e.at.LacksSilenceTimer(c.now, c.e.shard.Env.Settings()) }
	if lacksTimer() {
		t.Fatal("the timer of this release is not recognized")
	}
	c.e.at.Timer = c.now.Add(time.Hour).UnixMilli()
	if !lacksTimer() {
		t.Fatal("the late timer is not noticed")
	}
	c.handle(Replan{})
	c.play("wait 35s; observes → 40000/0/1 end")
}

func TestRenewalsBackOffBehindANAT(t *testing.T) {
	c := newDTLSClient(t, observedFirst, "lwm2m=1.1")
	c.play(threeNotifications)
	c.advance(55 * time.Minute)
	if requests := len(c.asked) - c.served; requests < 3 || requests > 6 {
		t.Errorf("the server has made %d attempts", requests)
	}
}

const valueAlone = `"1":{"measurement":{"type":"heat","series":"heat.T","unitFromDevice":true},"autoObserve":true,"observeAlone":true}`

func TestValueIsObservedAloneUnlessMoreIsNeeded(t *testing.T) {
	newDTLSClient(t, `{`+valueAlone+`,"2":{"event":{"type":"e","text":"E"}}}`, "lwm2m=1.1").play("observes → 40000/0 end")

	c := newDTLSClient(t, `{`+valueAlone+`}`, "lwm2m=1.1")
	c.play("observes → 40000/0/5701 40000/0/1 end")
	c.handle(&SetFragments{Fragments: platform.Fragments{{Name: deviceTimeSetting, Raw: []byte("true")}}, Reply: func(error) {}})
	c.play("wait 1s; observes → 40000/0 40000/0 end") // it is made again after the cancellations of its resources
}

func TestPeriodicUnitIsSilenced(t *testing.T) {
	c := newDTLSClient(t, `{`+valueAlone+`}`, "lwm2m=1.1")
	for _, step := range []struct {
		steps  string
		writes int
	}{
		{"wait 10s; notify 40000/0/5701", 0},
		{"wait 10s; notify 40000/0/5701; observes; wait 50m; update; wait 1m; observes → end; quiet → [false false]", 1},
		{"register", 2},
	} {
		c.play(step.steps)
		if writes := strings.Count(fmt.Sprint(c.asked), "pmax=1814400"); writes != step.writes {
			t.Fatalf("after %q, the period was written %d times:\n%s", step.steps, writes, c.out.String())
		}
	}
}

func TestUnitThatMayHaveComeTooLateIsReported(t *testing.T) {
	notifyUnit := func(c *dtlsClient) {
		c.say(`CON 2.05 mid=# token=%s observe=900 ct=110 payload=[{"n":"/40000/0/5701","vs":"K"}]`, c.observers["40000/0/5701"])
	}
	isReported := func(c *dtlsClient) bool {
		alarms := openAlarms(c.e, &Effects{})
		return len(alarms) == 1 && alarms[0].Type == unitChangeMissed
	}
	c := newDTLSClient(t, `{`+valueAlone+`}`, "lwm2m=1.1")
	c.play("wait 1s; register; wait 2m")
	notifyUnit(c)
	if isReported(c) {
		t.Fatal("an unchanged unit, or one that was notified in time, is reported")
	}
	c.play("wait 1s; register") // the response has the unit Cel again
	if !isReported(c) {
		t.Fatalf("a change without a notification is not reported:\n%s", c.out.String())
	}

	c = newDTLSClient(t, `{`+valueAlone+`}`, "lwm2m=1.1")
	c.play("wait 2m; notify 40000/0/1; wait 1s")
	notifyUnit(c)
	if !isReported(c) {
		t.Fatalf("a unit that follows its value is not reported:\n%s", c.out.String())
	}
}
