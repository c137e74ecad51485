package rollout

import (
	"strings"
	"testing"

	"dormouse/actors/campaign"
)

func TestEarlyStopIsTheDefault(t *testing.T) {
	for members, want := range map[string]bool{
		``: true, `"stop":null`: true, `"stop":{}`: true, `"stop":{"least":9,"early":true}`: true,
		`"stop":{"percent":5,"least":3}`: true, `"stop":{"least":9}`: true, `"stop":{"early":false}`: false,
	} {
		p := parsedWith(t, members)
		if p.Stop.Early != want {
			t.Errorf("%s gives %+v", members, p.Stop)
		}
	}
}

func TestChangesOfTheEarlyStop(t *testing.T) {
	for body, want := range map[string][2]bool{ // for a stored plan without and with it
		`{"note":"x"}`: {false, true}, `{"stop":null}`: {true, true}, `{"stop":{"early":true}}`: {true, true},
		`{"stop":{"percent":100}}`: {false, true}, `{"stop":{"early":null}}`: {false, false},
	} {
		for i, early := range []bool{false, true} {
			stored := parsedWith(t, "")
			stored.Stop.Early = early
			p, err := stored.Changed([]byte(body), true)
			if err != nil || p.Stop.Early != want[i] {
				t.Errorf("%s changes %+v to %+v, %v", body, stored.Stop, p.Stop, err)
			}
		}
	}
}

func TestFailingHardware(t *testing.T) {
	traits := func(list string) (all []Traits) {
		for _, device := range strings.Fields(list) {
			model, revision, _ := strings.Cut(device, "/")
			all = append(all, Traits{Hardware: model, Revision: revision})
		}
		return all
	}
	for _, c := range []struct {
		bad, succeeded string
		unsampled      int64 // further successes
		want           string
	}{
		{"C C", "A B", 0, "hw:C"},
		{"C C A", "A A B", 0, "hw:C"},
		{"C C C C", "C A A B", 0, "hw:C"},
		{"M/C M/C", "M/A N/C", 0, "hw:M hwrev:C"},
		{"M/C N/C", "M/A N/B", 0, "hwrev:C"},
		{"C", "A B", 0, ""},
		{"C C", "", 0, ""},
		{"C C", "C A B", 0, ""},
		{"C C C C", "C", 0, ""}, // nothing shows that the hardware matters
		{"A B C C", "D D", 0, ""},
		{"/ /", "A B", 0, ""},
		{"C C", "A B", 100, ""},
		{"C C C C", "C" + strings.Repeat(" A", 19), 1000, ""},
	} {
		bad, succeeded := traits(c.bad), traits(c.succeeded)
		w := WaveTally{Bad: int64(len(bad))}
		w.Of[campaign.Succeeded] = int64(len(succeeded)) + c.unsampled
		got := ""
		if s := FailingHardware(&Tally{Waves: []WaveTally{w}}, bad, succeeded); s != nil {
			got = s.Filter
		}
		if got != c.want {
			t.Errorf("%+v gives %q", c, got)
		}
	}
}

func TestEarlyStopCountsAcrossWaves(t *testing.T) {
	wave := func(bad, succeeded, planned int64) (w WaveTally) {
		w.Bad, w.Of[campaign.Failed], w.Of[campaign.Succeeded], w.Of[campaign.Planned] = bad, bad, succeeded, planned
		return w
	}
	for _, c := range []struct {
		early    bool
		last     WaveTally
		planned  int64 // in the closed wave
		pauses   bool
		pausesAt int64
	}{
		{true, wave(3, 6, 0), 18, true, 3},
		{true, wave(2, 6, 1), 18, false, 3},
		{true, wave(3, 6, 0), 0, false, 3},
		{false, wave(3, 6, 1), 18, false, 4},
	} {
		course := Course{Plan: DefaultPlan(), Tally: Tally{Waves: []WaveTally{wave(1, 2, 0), c.last, wave(0, 0, c.planned)}}}
		course.Opened, course.Plan.Stop.Early = append(course.Opened, evening, evening), c.early
		if p := course.findPause(); (p != nil) != c.pauses || course.pausesAt(c.last) != c.pausesAt {
			t.Errorf("%+v: %+v, limit %d", c, p, course.pausesAt(c.last))
		}
	}
}

func TestPausedWaveIsNotShownAsPassed(t *testing.T) {
	c := runningCourse()
	c.Plan.Stop.Early, c.Plan.Canary.Gate, c.Tally = true, Manual, tallyOf("++++ffff "+many("p", 50))
	later := evening.AddDate(0, 1, 0)
	passed := c.showWave(0, later)
	c.Pause = c.findPause()
	if paused := c.showWave(0, later); passed.State != WavePassed || paused.State != WaveOpen || paused.Waits == passed.Waits {
		t.Errorf("the wave is %+v before the pause, and %+v afterwards", passed, paused)
	}
}
