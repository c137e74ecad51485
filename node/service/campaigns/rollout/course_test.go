package rollout

import (
	"errors"
	"strings"
	"testing"
	"time"

	"dormouse/actors/campaign"
	"dormouse/node/api"
)

var evening = time.Date(2027, 3, 1, 19, 0, 0, 0, time.UTC)

// standings are the ways in which a device can stand, by a letter.
var standings = map[rune]campaign.Progress{
	'p': {},
	'z': {State: campaign.Asleep},
	'a': {State: campaign.Asleep, Flags: campaign.Absent},
	'u': {State: campaign.Running, Flags: campaign.Told | campaign.Unheard},
	's': {State: campaign.Silent, Flags: campaign.Told | campaign.Unheard, Cause: campaign.Silence},
	'w': {State: campaign.Succeeded, Flags: campaign.Told | campaign.Watched},
	'+': {State: campaign.Succeeded, Flags: campaign.Told | campaign.Passed},
	'=': {State: campaign.Succeeded, Flags: campaign.Already},
	'f': {State: campaign.Failed, Flags: campaign.Told, Cause: "result-8"},
	'e': {State: campaign.Failed, Flags: campaign.Told, Cause: "result-8"}, // and excluded
	'n': {Flags: campaign.Retrying, Cause: campaign.Network},
	'x': {State: campaign.Removed, Cause: campaign.Deleted},
	'd': {State: campaign.Removed, Flags: campaign.Told, Cause: campaign.Deleted},
}

// tallyOf has a letter of standings for each device, and a word for each wave. A capital is set aside.
func tallyOf(waves string) (t Tally) {
	for wave, letters := range strings.Split(waves, " ") {
		for i, letter := range strings.ToLower(letters) {
			t.Add(&Target{Wave: wave, Progress: standings[letter], SetAside: rune(letters[i]) != letter, Excluded: letter == 'e'}, 1)
		}
	}
	return t
}

// runningCourse has an open canary that opens wave 1 by itself, and the default rules.
func runningCourse() *Course {
	c := &Course{Plan: DefaultPlan(), State: Draft}
	c.Plan.Canary.Gate = Auto
	_ = c.Start(evening)
	c.EndSelection()
	c.Opened = []time.Time{evening}
	return c
}

func many(letter string, n int) string { return strings.Repeat(letter, n) }

func TestJudge(t *testing.T) {
	noCanary := func(p *Plan) { p.Canary = Canary{Devices: new(0), Gate: Manual} }
	for _, c := range []struct {
		name, waves string
		after       time.Duration
		change      func(*Plan)
		byHand      int // the wave that a person opens
		state       State
		opened      int
		text        string
	}{
		{name: "three failures", waves: "fffzzz p", state: Running, opened: 1, text: "3 more devices"},
		{name: "the fourth verdict", waves: "ffsfzz p", state: Paused, opened: 1, text: "In the canary, 4 of the 4 devices with a result so far failed or went silent."},
		{name: "8 of 108", waves: many("w", 100) + many("f", 8) + " p", state: Running, opened: 1},
		{name: "9 of 109", waves: many("w", 100) + many("f", 9) + " p", state: Paused, opened: 1},
		{name: "already dilutes nothing", waves: many("=", 100) + "ffffz p", state: Paused, opened: 1},
		{name: "a small wave that is wholly bad", waves: "ffa p", state: Paused, opened: 1, text: "no device succeeded"},
		{name: "set aside", waves: "FFFFSSzz p", state: Running, opened: 1},
		{name: "some network faults", waves: many("w", 10) + many("n", 8) + " p", state: Running, opened: 1},
		{name: "many network faults", waves: many("w", 10) + many("n", 9) + " p", state: Paused, opened: 1, text: "lost the connection"},
		{name: "bad devices hold all places", waves: "sfzzz p", change: func(p *Plan) { p.Limits.Unheard = 2 }, state: Paused, opened: 1, text: "limit of unconfirmed installations"},
		{name: "watches will free a place", waves: "ss" + many("w", 30) + " p", change: func(p *Plan) { p.Limits.Unheard = 2 }, state: Running, opened: 1, text: "2 devices with an unconfirmed installation"},

		{name: "soaking", waves: "+++ p p p", after: 23 * time.Hour, state: Running, opened: 1, text: "soak time lasts until 2027-03-02 19:00 UTC"},
		{name: "passed", waves: "+++ p p p", after: 24 * time.Hour, state: Running, opened: 2},
		{name: "empty waves open at once", waves: "+++ x  p", after: 24 * time.Hour, state: Running, opened: 4},
		{name: "a manual gate", waves: "+++ p", after: 24 * time.Hour, change: func(p *Plan) { p.Canary.Gate = Manual }, state: Running, opened: 1, text: "must be opened manually"},
		{name: "watched", waves: "++w p", after: 24 * time.Hour, state: Running, opened: 1},
		{name: "95 percent", waves: many("+", 19) + "z p", after: 24 * time.Hour, state: Running, opened: 2},
		{name: "94 percent", waves: many("+", 18) + "z p", after: 24 * time.Hour, state: Running, opened: 1},
		{name: "absent and removed hold up nothing", waves: "+++aaxS p", after: 24 * time.Hour, state: Running, opened: 2},
		{name: "all of fewer than three", waves: "++ p", after: 24 * time.Hour, state: Running, opened: 2},
		{name: "two of three", waves: "++f p", after: 24 * time.Hour, state: Running, opened: 1, text: "not enough to continue automatically"},
		{name: "one of three, after a resume", waves: "+FS p", after: 24 * time.Hour, state: Running, opened: 1, text: "not enough to continue automatically"},
		{name: "one of three, and two dead ones deleted", waves: "+DD p", after: 24 * time.Hour, state: Running, opened: 1, text: "not enough to continue automatically"},
		{name: "one of three, and two excluded", waves: "+ee p", after: 24 * time.Hour, state: Running, opened: 2},
		{name: "already proves nothing", waves: "=== p", after: 24 * time.Hour, state: Running, opened: 1, text: "not enough to continue automatically"},
		{name: "no canary", waves: " p", change: noCanary, state: Running, opened: 2},
		{name: "no canary, and empty shares", waves: " = x p", change: noCanary, state: Running, opened: 4},
		{name: "a first share that failed, after a resume", waves: " FF p p", after: 24 * time.Hour, change: noCanary, state: Running, opened: 2, text: "not enough to continue automatically"},
		{name: "a later share that failed, after a resume", waves: "+++ FS p p", after: 24 * time.Hour, state: Running, opened: 2, text: "not enough to continue automatically"},
		{name: "a share whose dead devices were deleted", waves: "+++ dd p p", after: 24 * time.Hour, state: Running, opened: 2, text: "not enough to continue automatically"},
		{name: "dynamic targets without a device", waves: " ", change: func(p *Plan) { noCanary(p); p.Targets.Dynamic = true }, byHand: 1, state: Running, opened: 2, text: "waiting for new devices"},
		{name: "an empty share behind a failed canary", waves: "FF  p p", byHand: 1, state: Running, opened: 2, text: "not enough to continue automatically"},
		{name: "an empty share behind a watched canary", waves: "ww  p p", byHand: 1, state: Running, opened: 2, text: "at least one device to pass"},
		{name: "shares that had the change already", waves: "=== = = p", byHand: 1, state: Running, opened: 4},
		{name: "dynamic targets are looked up before an empty wave passes", waves: "+++   p", after: 24 * time.Hour, change: func(p *Plan) { p.Targets.Dynamic = true }, state: Running, opened: 2},

		{name: "all have a verdict", waves: "+++ +f=x", state: Ended, opened: 1, text: "Done. 5 of 7 devices succeeded, and 1 failed."},
		{name: "one is watched", waves: "++w", state: Running, opened: 1},
		{name: "dynamic targets wait for more", waves: "+++", change: func(p *Plan) { p.Targets.Dynamic = true }, state: Running, opened: 1},
		{name: "out of time", waves: "++z", after: DefaultLifetime, state: Stopping, opened: 1},
	} {
		course := runningCourse()
		if c.change != nil {
			c.change(&course.Plan)
		}
		if c.byHand > 0 {
			_ = course.Next(evening, c.byHand) // opened shows a refusal
			course.EndSweep(Sweep{Kind: SweepLookUp})
		}
		course.Judge(evening.Add(c.after), course.Revision, tallyOf(c.waves))
		if v := course.Show(evening.Add(c.after)); v.State != c.state || len(course.Opened) != c.opened || !strings.Contains(v.Text, c.text) {
			t.Errorf("%s: %s with %d open waves: %s", c.name, v.State, len(course.Opened), v.Text)
		}
	}
}

// A count that began before the bad devices were set aside must not pause the campaign again.
func TestResumeWaitsForItsSweep(t *testing.T) {
	c := runningCourse()
	c.Judge(evening, c.Revision, tallyOf("ffffz p"))
	first := c.Pause
	if err := c.SetPaused(Pause{Kind: ByPerson}); err != nil || c.Pause != first {
		t.Fatalf("a second pause replaces the first: %+v, %v", c.Pause, err)
	}
	if err := c.Resume(evening); err != nil {
		t.Fatal(err)
	}
	during := c.Revision
	c.Judge(evening, during, tallyOf("ffffz p"))
	c.EndSweep(Sweep{Kind: SweepSetAside})
	c.Judge(evening, during, tallyOf("ffffz p"))
	if c.Judge(evening, c.Revision, tallyOf("FFFFz p")); c.State != Running {
		t.Fatalf("it is %s", c.State)
	}
	if c.Judge(evening, c.Revision, tallyOf("FFFFf p")); c.State != Paused {
		t.Errorf("after a new failure it is %s", c.State)
	}
}

func TestActionsByState(t *testing.T) {
	actions := []struct {
		do   func(*Course) error
		want string // the state afterwards, for DRAFT SCHEDULED RUNNING PAUSED STOPPING ENDED; - for a conflict
	}{
		{func(c *Course) error { return c.Start(evening) }, "RUNNING SCHEDULED RUNNING - - -"},
		{func(c *Course) error { return c.SetPaused(Pause{}) }, "- PAUSED PAUSED PAUSED - -"},
		{func(c *Course) error { return c.Resume(evening) }, "- SCHEDULED RUNNING RUNNING - -"},
		{func(c *Course) error { return c.Stop(Stopped) }, "- STOPPING STOPPING STOPPING STOPPING ENDED"},
		{func(c *Course) error { return c.Next(evening, 1) }, "- - RUNNING - - -"},
		{func(c *Course) error { return c.Next(evening, 2) }, "- - - - - -"},
		{func(c *Course) error { return c.Exclude("hw:C") }, "DRAFT SCHEDULED RUNNING PAUSED - -"},
		{(*Course).Remove, "ENDED - - - - ENDED"},
	}
	for i, a := range actions {
		var got []string
		for _, state := range []State{Draft, Scheduled, Running, Paused, Stopping, Ended} {
			c := runningCourse()
			c.State = state
			if err := a.do(c); errors.Is(err, api.ErrConflict) && c.State == state {
				c.State = "-"
			}
			got = append(got, string(c.State))
		}
		if strings.Join(got, " ") != a.want {
			t.Errorf("action %d gives %v, want %s", i, got, a.want)
		}
	}
}

func TestTargetRecord(t *testing.T) {
	want := Target{
		Device: 5, Wave: 2, SetAside: true, Traits: Traits{Hardware: "C", Revision: "r", Firmware: "1", Type: "t", Cell: "c"},
		Progress: campaign.Progress{State: campaign.Failed, Flags: campaign.Told, Attempt: 1, Operation: 9, Permit: 7, Cause: "4.05", Reason: "no"},
	}
	const record = "\x01\x02\x01\x01C\x01r\x011\x01t\x01c" + "\x01\x05\x01\x02\x09\x07\x00\x00\x044.05\x02no"
	if got, err := ParseTarget(5, []byte(record)); err != nil || got != want || string(want.Record()) != record {
		t.Errorf("%+v, %v, %q", got, err, want.Record())
	}
	for cut := range len(record) {
		if _, err := ParseTarget(5, []byte(record[:cut])); err == nil {
			t.Errorf("%d bytes are read as a record", cut)
		}
	}
}

func FuzzParseTarget(f *testing.F) {
	f.Add((&Target{Wave: 1, Traits: Traits{Hardware: "A"}, Progress: standings['s']}).Record())
	f.Fuzz(func(t *testing.T, record []byte) {
		first, err := ParseTarget(1, record)
		if err != nil {
			return
		}
		if again, err := ParseTarget(1, first.Record()); err != nil || again != first {
			t.Errorf("%+v became %+v, %v", first, again, err)
		}
	})
}

func TestSmallWavePausesWhenAllAreBad(t *testing.T) {
	for wave, want := range map[string]int64{"zzz": 3, "fzz": 3, "fff": 3, "fwz": 3, "zza": 2, "Fz=": 1, "+zz": 0, "+++": 0, "===": 0, "+zzzz": 4, many("z", 50): 4} {
		c := runningCourse()
		c.Tally = tallyOf(wave)
		if got := c.Show(evening).Progress[0].PausesAt; got != want {
			t.Errorf("%s pauses at %d, want %d", wave, got, want)
		}
	}
}
