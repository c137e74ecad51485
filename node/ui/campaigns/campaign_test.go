package campaigns

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/campaign"
	"dormouse/node/api/access"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

var campaignClock = words.Clock{Now: time.Date(2027, 3, 1, 14, 0, 0, 0, time.UTC)}

// Each campaign has the heading and the buttons that suit its state. The main button has a star.
func TestCampaignHeadlineAndButtons(t *testing.T) {
	type c = rollout.Campaign
	hardwareC := rollout.CauseCount{Cause: "result-5", Count: 4, Bad: true, Shared: &rollout.Shared{Word: "hw", Value: "C", Filter: "hw:C", Count: 4, Of: 4}}
	paused := func(kind rollout.PauseKind, excluded []string, causes ...rollout.CauseCount) c {
		return c{State: rollout.Paused, Pause: &rollout.Pause{Kind: kind, By: "north/ann", Wave: 2}, Exclusions: excluded, Causes: causes}
	}
	counts := rollout.Counts{Total: 10, Succeeded: 6, Failed: 1, Cancelled: 3}
	const stop = "Stop permanently…; "
	for _, test := range []struct {
		c
		headline, buttons string
	}{
		{c{State: rollout.Draft}, "M is a draft", "Remove…; Edit; Preview and start…*"},
		{c{State: rollout.Scheduled, Plan: rollout.Plan{Start: campaignClock.Now.Add(time.Hour)}}, "M starts 1 Mar 2027, 15:00", stop + "Pause"},
		{c{State: rollout.Running, Selecting: true}, "M is looking up its devices", stop + "Pause"},
		{c{State: rollout.Running, NextWave: 1, Counts: rollout.Counts{Total: 5, Succeeded: 1, Silent: 1, Planned: 3}}, "M is running: 1 of 5 devices updated, 1 silent", stop + "Open wave 1 now…; Pause"},
		{c{State: rollout.Running, NextWave: 1, WaitsForPerson: true}, "M is waiting for you to open wave 1", stop + "Pause; Open wave 1*"},
		{paused(rollout.ByPerson, nil, hardwareC), "M was paused by ann", stop + "Resume*"},
		{paused(rollout.ByGroup, nil), "M paused automatically: one of its device groups no longer exists", stop + "Resume*"},
		{paused(rollout.ByRestore, nil), "M is paused, because a backup was restored", stop + "Resume*"},
		{paused(rollout.ByStopRule, nil, hardwareC), "M paused automatically: wave 2 is failing on hardware C", stop + "Resume with all devices; Resume without hardware C*"},
		{paused(rollout.ByStopRule, []string{"hw:C"}, hardwareC), "M paused automatically: too many devices failed in wave 2", stop + "Resume anyway"},
		{paused(rollout.ByStopRule, nil, rollout.CauseCount{Count: 40, Bad: true}, hardwareC), "M paused automatically: too many devices failed in wave 2", stop + "Resume anyway"},
		{c{State: rollout.Stopping, Outcome: rollout.Stopped, Counts: counts}, "M is stopping: 6 of 10 devices updated, 1 failed, 3 taken out", ""},
		{c{State: rollout.Ended, Outcome: rollout.Stopped, Counts: counts}, "M was stopped: 6 of 10 devices updated, 1 failed, 3 taken out", "Remove…; Try the failed ones again"},
		{c{State: rollout.Ended, Outcome: rollout.Completed}, "M is done: no devices", "Remove…"},
	} {
		test.Name, test.Kind = "M", campaign.Firmware
		var buttons []string
		for _, b := range campaignButtons(&test.c, campaignClock.Now) {
			buttons = append(buttons, b.Label+map[string]string{"main": "*"}[b.Style])
		}
		headline := campaignview.Headline(&web.Visit{Clock: campaignClock, User: &access.Principal{Tenant: "north"}}, &test.c)
		if got := strings.Join(buttons, "; "); headline != test.headline || got != test.buttons {
			t.Errorf("got  %s [%s]\nwant %s [%s]", headline, got, test.headline, test.buttons)
		}
	}
}

// Each state is in one figure, whose link names it. So the figures add up.
func TestCountGroupsHoldEachStateOnce(t *testing.T) {
	n := rollout.Counts{Planned: 1, Asleep: 2, Running: 4, Silent: 8, Succeeded: 16, Failed: 32, Skipped: 64, Cancelled: 128, Removed: 256, Total: 511}
	var sum int64
	for _, g := range campaignview.CountGroups {
		var linked int64
		for _, name := range g.States {
			linked += 1 << slices.Index(campaign.StateNames[:], name)
			if participantStates[name].Icon == "" {
				t.Errorf("%s has no look", name)
			}
		}
		if sum += g.Count(&n); linked != g.Count(&n) {
			t.Errorf("%s counts %b, and links to %b", g.Word, g.Count(&n), linked)
		}
	}
	if sum != n.Total {
		t.Errorf("the figures add up to %d of %d", sum, n.Total)
	}
}

func TestForecastChart(t *testing.T) {
	at := func(hours int, devices int64) rollout.ForecastPoint {
		return rollout.ForecastPoint{Time: campaignClock.Now.Add(time.Duration(hours) * time.Hour), Devices: devices}
	}
	ch := newForecastChart(&rollout.Forecast{Points: []rollout.ForecastPoint{at(0, 0), at(1, 50), at(2, 50), at(4, 200)}}, 200, campaignClock)
	if want := "M0 100.0H0V100.0H227V75.0H455V75.0H909V0.0H1000"; ch.Line != want {
		t.Errorf("line %s, want %s", ch.Line, want)
	}
	if got, want := fmt.Sprint(ch.Rows), "[{1 Mar 2027, 14:00 0} {1 Mar 2027, 15:00 50} {1 Mar 2027, 18:00 200}]"; got != want {
		t.Errorf("rows %s, want %s", got, want)
	}
	for _, points := range [][]rollout.ForecastPoint{nil, {at(0, 1)}, {at(0, 1), at(0, 2)}} {
		if ch := newForecastChart(&rollout.Forecast{Points: points}, 2, campaignClock); ch.Line != "" {
			t.Errorf("%v gives the line %s", points, ch.Line)
		}
	}
}

// The sentences of the API have their times in UTC.
func TestCampaignTimesAreInTheUsersZone(t *testing.T) {
	clock := words.Clock{Now: campaignClock.Now, Zone: berlin}
	c := &rollout.Campaign{
		State: rollout.Running, Plan: rollout.DefaultPlan(), BlockingInstalls: 50, Held: "The disk is full.",
		Progress: []rollout.WaveProgress{{SoakUntil: clock.Now.Add(24 * time.Hour)}},
	}
	const soaking = "The canary is open. The wave's soak time lasts until 2 Mar 2027, 15:00, so the next wave " +
		"cannot open earlier. No more devices will install until one of the 50 devices with an unconfirmed " +
		"installation reports back. Some devices cannot start yet and remain in the state planned. The disk is full."
	if got, want := campaignview.Detail(c, clock), soaking; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	f := &rollout.Forecast{Text: "95 % by 1 March 23:30 UTC, limited by the window.", LimitedBy: "the window", Most: clock.Now.Add(570 * time.Minute)}
	if got, want := describeForecast(f, clock), "95 % of the devices should be done by about 2 Mar 2027, 00:30. The speed is limited by the window."; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestDeviceOfCampaignSaysWhyItWaits(t *testing.T) {
	c := &rollout.Campaign{Progress: []rollout.WaveProgress{{State: rollout.WaveOpen}, {State: rollout.WaveClosed}}}
	var got []string
	for _, row := range campaignDeviceRows(c, []rollout.Device{{State: "planned"}, {State: "planned", Wave: 1}, {State: "running", Waiting: "The cell is full."}}, campaignClock) {
		got = append(got, row.State.Word+": "+row.Says)
	}
	if want := []string{"Not started: The device is waiting for its turn or for a retry.", "Not started: The device's wave is not open.", "Waiting: The cell is full."}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
