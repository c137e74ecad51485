package endpoint

import (
	"testing"
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/desired"
	"dormouse/actors/operations"
	"dormouse/codec/wire"
)

// profileCampaign gives meterProfile to a keeper.
type profileCampaign struct {
	*keeper
	terms campaign.Terms
	asks  []PermitAsk
}

func newProfileCampaign(t *testing.T, keep bool) *profileCampaign {
	c := &profileCampaign{keeper: newKeeper(t, "")}
	c.env.Revision = func(string, int64) (desired.Revision, bool, error) { return meterProfile, true, nil }
	c.env.AskPermit = func(ask PermitAsk) { c.asks = append(c.asks, ask) }
	c.terms = campaign.Terms{
		Campaign: 1, Kind: campaign.Profile, Started: c.now, Revision: 1, Keep: keep,
		Watch: time.Hour, SilentAfter: time.Hour, FailAfter: 24 * time.Hour,
	}
	c.advance(time.Second)
	return c
}

func (c *profileCampaign) join() {
	c.handle(&JoinCampaign{Terms: c.terms, Operation: new(Submit), Reply: func(_ bool, err error) { c.reply(err) }})
}

// grant answers the last question, if there is one. The endpoint is loaded anew for it.
func (c *profileCampaign) grant() {
	if n := len(c.asks); n > 0 {
		ask := c.asks[n-1]
		c.asks, c.e = nil, nil
		c.handle(&PermitAnswered{PermitAsk: ask, Permit: campaign.Permit{Granted: true}})
		c.serve()
	}
}

func (c *profileCampaign) run() {
	c.join()
	c.grant()
	c.grant()
}

// is compares the last report. Of the flags it looks at Told and Already.
func (c *profileCampaign) is(state campaign.State, flags campaign.Flags, cause campaign.Cause, reason string) (p campaign.Progress) {
	c.t.Helper()
	prefix := wire.BulkKey(wire.BulkReport, "", c.terms.Campaign)
	c.reply(c.env.State.Scan(c.shard.ID, wire.ClassBulk, prefix, wire.PrefixEnd(prefix), false, func(_, value []byte) bool {
		p, _, _ = campaign.ParseProgress(value)
		return true
	}))
	if p.State != state || p.Flags&(campaign.Told|campaign.Already) != flags || p.Cause != cause || p.Reason != reason {
		c.t.Fatalf("the device is %+v after %q", p, c.log)
	}
	return p
}

const keepsFive = "/1/0/2 should be 60, but the device reports 5."

func TestVerdictOfAProfile(t *testing.T) {
	const written = checkRequest + ", " + writeRequests
	for name, want := range map[string]struct {
		period   string
		answers  map[string]string
		state    campaign.State
		flags    campaign.Flags
		cause    campaign.Cause
		reason   string
		requests string
	}{
		"has it":  {"60", nil, campaign.Succeeded, campaign.Already, "", "", checkRequest},
		"takes":   {"5", nil, campaign.Succeeded, campaign.Told, "", "", written + ", " + checkRequest},
		"ignores": {"5", map[string]string{"PUT 1/0/2": "2.04"}, campaign.Failed, campaign.Told, campaign.NotKept, keepsFive, written},
		"lacks":   {"5", map[string]string{checkRequest: "4.04"}, campaign.Skipped, 0, campaign.Unfit, "The device has no instance /1/0.", checkRequest},
		"has it, one by one": {
			"60", map[string]string{checkRequest: "5.00"}, campaign.Succeeded, campaign.Already, "", "", checkRequest + ", GET 1/0/2, GET 1/0/3",
		},
		"has it, and too much": {
			"60", map[string]string{checkRequest: "4.13"}, campaign.Succeeded, campaign.Already, "", "", checkRequest + ", GET 1/0/2, GET 1/0/3",
		},
		"has it, and shows one only alone": {
			"60", map[string]string{checkRequest: `2.05 ct=110 payload=[{"n":"/1/0/3","v":90}]`}, campaign.Succeeded, campaign.Already, "", "", checkRequest + ", GET 1/0/2",
		},
		"refuses": {
			"5", map[string]string{checkRequest: "5.00", "PUT 1/0/2": "4.05"}, campaign.Failed, campaign.Told, "4.05", "4.05 Method Not Allowed",
			checkRequest + ", GET 1/0/2, GET 1/0/3, " + writeRequests,
		},
	} {
		t.Run(name, func(t *testing.T) {
			for _, keep := range []bool{false, true} {
				c := newProfileCampaign(t, keep)
				c.send("/1/0/2=60 /1/0/3=1") // both are stale
				c.periods["2"], c.answers = want.period, want.answers
				c.run()
				op, err := c.e.stored(c.is(want.state, want.flags, want.cause, want.reason).Operation)
				c.reply(err)
				succeeded, state := want.state == campaign.Succeeded, desired.None
				if (op.Status == operations.Successful) != succeeded || op.Failure != want.reason {
					t.Errorf("the operation is %s: %s", op.Status, op.Failure)
				}
				if keep && succeeded {
					state = desired.Same
				} else if keep && want.state == campaign.Failed {
					state = desired.Drifted
				}
				c.expect(state, want.requests)
			}
		})
	}
}

func TestValueThatChangesBeforeThePermitIsWritten(t *testing.T) {
	c := newProfileCampaign(t, true)
	c.join()
	c.expect(desired.None)
	c.grant()
	c.expect(desired.None, checkRequest)
	c.is(campaign.Running, 0, "", "")
	c.periods["3"] = "1"
	c.grant()
	c.is(campaign.Succeeded, campaign.Told, "", "")
	c.expect(desired.Same, writeRequests, checkRequest, "PUT 1/0/3, GET 1/0/3", checkRequest)
}

func TestDismissedDeviceGetsNoFurtherRoundOfWrites(t *testing.T) {
	c := newProfileCampaign(t, true)
	c.answers["GET 1/0/2"] = ""
	c.run()
	stop := campaign.Dismissal{State: campaign.Cancelled, Cause: campaign.Stopped}
	c.handle(&DismissFromCampaign{Campaign: 1, Dismissal: stop, Reply: func(_ bool, err error) { c.reply(err) }})
	c.periods["3"], c.answers = "1", nil
	c.register()
	c.is(campaign.Failed, campaign.Told, campaign.NotKept, "The device does not have all values of the profile, and the campaign did not write the values again.")
	c.expect(desired.None, checkRequest, writeRequests, "GET 1/0/2", checkRequest)
}

func TestWriteOfACampaignIsTheFirst(t *testing.T) {
	c := newProfileCampaign(t, true)
	c.run()
	c.expect(desired.Same, checkRequest, writeRequests, checkRequest)
	for range 5 {
		c.undo()
		c.is(campaign.Failed, campaign.Told, campaign.NotKept, keepsFive)
		c.wait(25 * time.Hour)
	}
	c.expect(desired.GivenUp, repairRequests, repairRequests)
}

func TestCampaignThatOnlyReports(t *testing.T) {
	for period, want := range map[string]struct {
		flags campaign.Flags
		state desired.State
	}{"60": {campaign.Already, desired.Same}, "5": {0, desired.Drifted}} {
		c := newProfileCampaign(t, true)
		c.terms.ReportOnly, c.periods["2"] = true, period
		c.run()
		c.wait(900 * time.Hour)
		c.is(campaign.Succeeded, want.flags, "", "")
		c.expect(want.state, checkRequest)
	}
}

func TestKeepProfileTakesTheDevice(t *testing.T) {
	const reason = "After the campaign started, a user assigned a profile to the device as its desired state."
	for permits := range 2 {
		c := newProfileCampaign(t, true)
		c.join()
		for range permits {
			c.grant()
		}
		c.log = nil
		c.keep(true)
		c.grant()
		c.is(campaign.Skipped, 0, campaign.Taken, reason)
		c.expect(desired.Drifted, checkRequest)
	}
	c := newProfileCampaign(t, true)
	c.keep(true)
	c.e = nil
	c.run() // its wave opens later
	c.is(campaign.Skipped, 0, campaign.Taken, "A newer campaign or update has taken over the device.")
	c.terms.Campaign, c.terms.Started = 2, c.now
	c.run()
	c.is(campaign.Succeeded, campaign.Told, "", "")
}

func TestNewerProfileTakesADeviceThatWasOnlyRead(t *testing.T) {
	c := newProfileCampaign(t, true)
	c.join()
	c.grant()
	c.terms.Campaign = 2
	c.run()
	c.is(campaign.Succeeded, campaign.Told, "", "")
	c.terms.Campaign = 1
	c.is(campaign.Skipped, 0, campaign.Taken, "A newer campaign or update has taken over the device.")
}

// missesFirstWrite is a campaign whose device has not answered its first write.
func missesFirstWrite(t *testing.T, keep bool) *profileCampaign {
	c := newProfileCampaign(t, keep)
	c.terms.SilentAfter, c.answers["PUT 1/0/2"] = time.Second, ""
	c.run()
	return c
}

func (c *profileCampaign) restart() {
	c.advance(time.Second)
	c.register()
	c.grant()
}

func TestWriteOfACampaignThatRestartsTheDevice(t *testing.T) {
	for keep, state := range map[bool]desired.State{false: desired.None, true: desired.Same} {
		c := missesFirstWrite(t, keep)
		c.periods["2"] = "60"
		c.restart()
		c.is(campaign.Succeeded, campaign.Told, "", "")
		c.expect(state, checkRequest, writeRequests, checkRequest)
	}
}

func TestWriteThatRestartsTheDeviceInVainGoesOutThreeTimes(t *testing.T) {
	for keep, state := range map[bool]desired.State{false: desired.None, true: desired.GivenUp} {
		c := missesFirstWrite(t, keep)
		for range 6 {
			c.restart()
		}
		c.is(campaign.Failed, campaign.Told, campaign.NotKept, keepsFive)
		c.expect(state, checkRequest, writeRequests, writeRequests, writeRequests)
	}
}

func TestReadBackWithoutAnAnswerProvesNoLoss(t *testing.T) {
	c := newProfileCampaign(t, false)
	c.answers["GET 1/0/2"] = ""
	c.run()
	for range 3 {
		c.restart()
	}
	c.is(campaign.Failed, campaign.Told, campaign.Unverified, "/1/0/2 was written, but the device does not respond to a Read of it.")
}

func TestLostWriteGoesOutAgainAndIsOneOfThree(t *testing.T) {
	c := missesFirstWrite(t, true)
	delete(c.answers, "PUT 1/0/2")
	c.restart()
	c.is(campaign.Succeeded, campaign.Told, "", "")
	c.expect(desired.Same, checkRequest, writeRequests, writeRequests, checkRequest)
	if strikes := c.e.profile().kept().Strikes(c.now, desired.DefaultPace); strikes != 1 {
		t.Errorf("%d strikes", strikes)
	}
}

func TestWriteWhoseAnswerIsLostIsReadBackFirst(t *testing.T) {
	c := missesFirstWrite(t, true)
	c.log, c.periods["2"] = nil, "60"
	c.now, c.e = c.now.Add(5*time.Minute), nil // it has slept, and has forgotten its message IDs
	c.update()
	c.grant()
	c.is(campaign.Succeeded, campaign.Told, "", "")
	c.expect(desired.Same, "GET 1/0/2", checkRequest)
}

func TestLostWriteNeedsAPermitToGoOutAgain(t *testing.T) {
	c := missesFirstWrite(t, false)
	c.answers = map[string]string{"GET 1/0/2": ""}
	c.restart()
	c.answers, c.now = nil, c.now.Add(campaign.PermitLifetime)
	c.register()
	c.expect(desired.None, checkRequest, writeRequests, "GET 1/0/2")
	c.grant()
	c.expect(desired.None, writeRequests, checkRequest)
}

func TestDeviceThatRefusesAWriteKeepsItsPlaceUntilItAnswersAgain(t *testing.T) {
	c := newProfileCampaign(t, false)
	c.answers["PUT 1/0/2"] = "4.05"
	c.run()
	for _, unheard := range []bool{true, false} {
		if p := c.is(campaign.Failed, campaign.Told, "4.05", "4.05 Method Not Allowed"); p.Has(campaign.Unheard) != unheard {
			t.Errorf("want unheard %t: %+v", unheard, p)
		}
		c.advance(3 * time.Second)
		c.serve()
	}
	if c.e.at.Campaigns {
		t.Error("its part stays")
	}
}

func TestDeviceThatDiesOfAWriteKeepsItsPlaceAndFallsSilent(t *testing.T) {
	c := newProfileCampaign(t, false)
	c.answers["GET 1/0/2"] = "" // the read-back
	c.run()
	for range 8 {
		c.advance(10 * time.Minute)
	}
	p := c.is(campaign.Silent, campaign.Told, campaign.Silence, "The device has not reconnected since it was told to install.")
	if !p.Has(campaign.Unheard) {
		t.Errorf("it holds no place: %+v", p)
	}
}
