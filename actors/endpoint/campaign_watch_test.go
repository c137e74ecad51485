package endpoint

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/desired"
)

// watchedProfile is a campaign whose device has got the profile, and has shown that it lives.
func watchedProfile(t *testing.T, keep bool, query string) *profileCampaign {
	c := newProfileCampaign(t, keep)
	c.query = query
	c.register()
	c.run()
	c.wait(5 * time.Second)
	c.log = nil
	return c
}

func (c *profileCampaign) hasPassed() {
	c.t.Helper()
	if p := c.is(campaign.Succeeded, campaign.Told, "", ""); !p.Has(campaign.Passed) {
		c.t.Errorf("it has not passed after %q: %+v", c.log, p)
	}
}

func (c *profileCampaign) provesNothing() {
	c.t.Helper()
	if p := c.is(campaign.Succeeded, campaign.Told, "", ""); p.Has(campaign.Passed) || p.Has(campaign.Watched) {
		c.t.Errorf("it has passed, or is still watched, after %q: %+v", c.log, p)
	}
}

func TestEndOfTheWatchReadsTheProfile(t *testing.T) {
	const (
		first, second = "GET 1/0/2", "GET 1/0/3"
		gone          = "/1/0/2 should be 60, but the device reports no value."
		unreadable    = "/1/0/2 can no longer be read from the device."
		onlySecond    = `2.05 ct=110 payload=[{"n":"/1/0/3","v":90}]`
		junk          = "2.05 ct=110 payload=junk"
	)
	for name, want := range map[string]struct {
		period   string
		answers  map[string]string
		cause    campaign.Cause
		reason   string
		requests []string // after that of the instance
	}{
		"has it":                 {"60", nil, "", "", nil},
		"has it, one by one":     {"60", map[string]string{checkRequest: "4.13"}, "", "", []string{first, second}},
		"shows one only alone":   {"60", map[string]string{checkRequest: onlySecond}, "", "", []string{first}},
		"has lost it":            {"5", nil, campaign.NotKept, keepsFive, nil},
		"lost behind a refusal":  {"5", map[string]string{checkRequest: "5.03"}, campaign.NotKept, keepsFive, []string{first}},
		"lost behind junk":       {"5", map[string]string{checkRequest: junk}, campaign.NotKept, keepsFive, []string{first}},
		"the value is gone":      {"60", map[string]string{checkRequest: onlySecond, first: "4.04"}, campaign.NotKept, gone, []string{first}},
		"the instance is gone":   {"60", map[string]string{checkRequest: "4.04", first: "4.04"}, campaign.NotKept, gone, []string{first}},
		"refuses from now on":    {"60", map[string]string{checkRequest: "4.01", first: "4.01"}, campaign.Unverified, unreadable, []string{first, first, first}},
		"sends junk from now on": {"60", map[string]string{checkRequest: junk, first: junk}, campaign.Unverified, unreadable, []string{first, first, first}},
	} {
		t.Run(name, func(t *testing.T) {
			for _, keep := range []bool{false, true} {
				c := watchedProfile(t, keep, "")
				c.periods["2"], c.answers = want.period, want.answers
				if c.wait(2 * time.Hour); want.cause == "" {
					c.hasPassed()
				} else {
					c.is(campaign.Failed, campaign.Told, want.cause, want.reason)
				}
				if !keep {
					c.expect(desired.None, append([]string{checkRequest}, want.requests...)...)
				} else if want.cause == campaign.NotKept && !slices.Contains(c.log, "PUT 1/0/2") && c.e.at.Desired == desired.Same {
					t.Error("the kept profile neither shows nor repairs the loss")
				}
			}
		})
	}
}

func TestBusyDeviceIsReadAgainAfterAPause(t *testing.T) {
	c := watchedProfile(t, false, "")
	c.answers = map[string]string{checkRequest: "5.03", "GET 1/0/2": "5.03"}
	c.wait(time.Hour + 30*time.Second)
	c.expect(desired.None, checkRequest, "GET 1/0/2")
	if p := c.is(campaign.Succeeded, campaign.Told, "", ""); !p.Has(campaign.Watched) {
		t.Errorf("it is not watched: %+v", p)
	}
	c.answers = nil
	c.wait(time.Minute)
	c.hasPassed()
}

func TestValueThatAnotherOperationWritesIsNotWatched(t *testing.T) {
	for _, keep := range []bool{false, true} {
		for period, cause := range map[string]campaign.Cause{"90": "", "1": campaign.NotKept} {
			c := watchedProfile(t, keep, "")
			c.do("write /1/0/2 7")
			c.periods["3"] = period
			if c.wait(2 * time.Hour); cause == "" {
				c.provesNothing() // the campaign has written only the other value
			} else {
				c.is(campaign.Failed, campaign.Told, cause, "/1/0/3 should be 90, but the device reports 1.")
			}
		}
	}
}

func TestWriteThatChangesNothingExemptsNothing(t *testing.T) {
	for line, answer := range map[string]string{"write /1/0/2 7": "4.05", "write /1/0/2 60": "2.04"} {
		for _, keep := range []bool{false, true} {
			c := watchedProfile(t, keep, "")
			c.answers["PUT 1/0/2"] = answer
			c.do(line)
			c.periods["2"] = "5"
			c.wait(2 * time.Hour)
			c.is(campaign.Failed, campaign.Told, campaign.NotKept, keepsFive)
		}
	}
}

// cutOffAfterTheFirstValue ends the watch of a sleeper that is read value by value, and answers only for the first.
func cutOffAfterTheFirstValue(t *testing.T) *profileCampaign {
	c := watchedProfile(t, false, "&Q")
	c.answers = map[string]string{checkRequest: "4.13", "GET 1/0/3": ""}
	c.wait(2 * time.Hour)
	c.update()
	c.expect(desired.None, checkRequest, "GET 1/0/2", "GET 1/0/3")
	return c
}

func TestRestartBetweenTheLastReadsBeginsThemAnew(t *testing.T) {
	c := cutOffAfterTheFirstValue(t)
	delete(c.answers, "GET 1/0/3")
	c.periods["2"] = "5"
	c.register()
	c.is(campaign.Failed, campaign.Told, campaign.NotKept, keepsFive)
}

func TestLastReadsThatThreeRestartsCutOff(t *testing.T) {
	c := cutOffAfterTheFirstValue(t)
	for range 2 {
		c.wait(4 * time.Minute)
		c.log = nil
		c.register()
		c.expect(desired.None, checkRequest, "GET 1/0/2", "GET 1/0/3")
	}
	c.register()
	c.is(campaign.Failed, campaign.Told, campaign.Unverified, "The device checks in or restarts, but does not respond to the Read of /1/0/3.")
}

func TestWriteThatWaitsBehindTheCampaignIsExempt(t *testing.T) {
	c := newProfileCampaign(t, true)
	c.answers["PUT 1/0/2"] = ""
	c.run()
	c.do("write /1/0/3 7")
	c.periods["2"] = "60"
	c.register()
	c.grant()
	c.wait(48 * time.Hour)
	if c.hasPassed(); c.periods["3"] != "7" {
		t.Errorf("the write is undone: %q", c.log)
	}
}

func TestWriteWithoutAnAnswerIsNoFaultOfTheDevice(t *testing.T) {
	for _, line := range []string{"write /1/0/2 7", `coap {"method":"put","uri":"/1/0/2","contentFormat":0,"payloadHex":"37"}`} { // only the first goes out again
		for _, keep := range []bool{false, true} {
			c := watchedProfile(t, keep, "")
			c.wait(time.Hour - 10*time.Second)
			c.answers["PUT 1/0/2"], c.periods["2"] = "", "7"
			c.do(line)
			c.receive(c.peer, fmt.Sprint("ACK 0.00 mid=", c.asked[len(c.asked)-1].mid))
			c.send("/1/0/2=7")
			delete(c.answers, "PUT 1/0/2")
			c.wait(10 * time.Minute)
			c.update()
			c.wait(48 * time.Hour)
			if c.provesNothing(); c.periods["2"] != "7" {
				t.Errorf("%q is undone: %q", line, c.log)
			}
		}
	}
}

func TestWatchFollowsARenumberedServerInstance(t *testing.T) {
	for _, keep := range []bool{false, true} {
		c := watchedProfile(t, keep, "")
		c.instance = 1
		c.register()
		c.wait(2 * time.Hour)
		if c.hasPassed(); slices.Contains(c.log, checkRequest) {
			t.Errorf("the old instance is read: %q", c.log)
		}
	}
}

func TestLossAtTheRegisterThatEndsTheWatchFailsIt(t *testing.T) {
	for _, keep := range []bool{false, true} {
		c := watchedProfile(t, keep, "")
		c.periods["2"], c.now = "5", c.now.Add(2*time.Hour)
		c.register()
		c.is(campaign.Failed, campaign.Told, campaign.NotKept, keepsFive)
	}
}

func TestRegisterWithoutAKeptInstanceFailsTheWatchAtOnce(t *testing.T) {
	c := watchedProfile(t, true, "")
	c.message(`CON POST mid=# token=a1 path=rd query=ep=urn:dev:1&lt=60000000&lwm2m=1.1 payload=</>;ct=110,</9/0>`)
	c.is(campaign.Failed, campaign.Told, campaign.NotKept, "The device has no instance /1/0.")
}

// restartsAtEachRead registers, and again after each Read. It returns how many Reads came.
func (k *keeper) restartsAtEachRead() (reads int) {
	k.answers[checkRequest] = ""
	for {
		k.log, k.now = nil, k.now.Add(2*time.Minute)
		if k.register(); !slices.Contains(k.log, checkRequest) || reads > 20 {
			return reads
		}
		reads++
	}
}

func TestSleeperThatRestartsAtEachReadFailsTheWatch(t *testing.T) {
	for keep, most := range map[bool]int{false: 3, true: 6} {
		c := watchedProfile(t, keep, "&Q")
		c.wait(2 * time.Hour)
		if reads := c.restartsAtEachRead(); reads != most {
			t.Errorf("keep %t: %d Reads, want %d", keep, reads, most)
		}
		c.is(campaign.Failed, campaign.Told, campaign.Unverified, "The device checks in or restarts, but does not respond to the Read of /1/0.")
	}
}

func TestReadOfAKeptProfileThatRestartsTheDevice(t *testing.T) {
	k := keptKeeper(t, "")
	for _, want := range []int{3, 1, 1} { // each time it begins with a Register of its own
		if reads := k.restartsAtEachRead(); reads != want {
			t.Fatalf("%d Reads, want %d", reads, want)
		}
		k.wait(48 * time.Hour)
		k.expect(desired.Unknown)
	}
	k.answers = map[string]string{}
	k.register()
	k.expect(desired.Same, checkRequest)
	if reads := k.restartsAtEachRead(); reads != 3 {
		t.Errorf("%d Reads after an answer: %s", reads, strings.Join(k.log, ", "))
	}
}

func TestKeptProfileOfADeviceThatRestartsAfterEachAnswer(t *testing.T) {
	k := keptKeeper(t, "")
	registerAfter := func(pause time.Duration, state desired.State, requests ...string) {
		t.Helper()
		k.wait(pause)
		k.register()
		k.expect(state, requests...)
	}
	for range 2 { // an answer that no restart follows forgives all
		registerAfter(time.Hour, desired.Same, checkRequest)
		for range 9 {
			registerAfter(time.Minute, desired.Same, checkRequest)
		}
	}
	for range 2 {
		registerAfter(time.Minute, desired.Unknown)
		registerAfter(time.Hour, desired.Same, checkRequest)
	}
}
