package campaign

import (
	"testing"
	"time"

	"dormouse/codec/format"
)

func TestResumeAfterARestore(t *testing.T) {
	t.Run("sentences", func(t *testing.T) { testResumeAfterARestore(t, format.Fifth) })
	t.Run("codes", func(t *testing.T) { testResumeAfterARestore(t, format.Sixth) })
}

func testResumeAfterARestore(t *testing.T, level format.Level) {
	now := time.Date(2027, 3, 1, 12, 0, 0, 0, time.UTC)
	before, after := now.Add(-time.Hour), now.Add(time.Hour)
	for name, c := range map[string]struct {
		Course
		repeatable, rejected bool
	}{
		"running":              {Course{State: Running, Started: before}, false, true},
		"safe to repeat":       {Course{State: Running, Started: before}, true, false},
		"profile":              {Course{State: Running, Started: before, Plan: Plan{Profile: &Profile{}}}, false, false},
		"firmware":             {Course{State: Running, Started: before, Plan: Plan{Firmware: &Firmware{Version: "2"}}}, false, false},
		"paused by a user":     {Course{State: Paused, Started: before, Pause: &Pause{Kind: ByPerson}}, false, true},
		"paused for a group":   {Course{State: Paused, Started: before, Pause: &Pause{Kind: ByGroup, Reason: "It is gone."}}, false, true},
		"due since the backup": {Course{State: Scheduled, Plan: Plan{Start: before}}, false, true},
		"not yet due":          {Course{State: Scheduled, Plan: Plan{Start: after}}, false, false},
	} {
		c.PauseForRestore(now, c.repeatable, level)
		if c.PauseForRestore(now, c.repeatable, level) || c.State != Paused {
			t.Errorf("%s: the campaign is %s, or a second restore has changed it", name, c.State)
		}
		if level >= format.Sixth {
			c.Pause.Reason = "Any wording."
		}
		if c.NeedsDeviceChecks() != (c.Plan.Firmware != nil) {
			t.Errorf("%s: only a firmware campaign must check its devices", name)
		}
		err := c.CheckResume()
		c.PauseForGroup(now, "A group was deleted.")
		if later := c.CheckResume(); (err != nil) != c.rejected || (later != nil) != c.rejected {
			t.Errorf("%s: resuming gives %v, and %v after a group was deleted", name, err, later)
		}
	}
	for _, state := range []State{Draft, Stopping, Ended} {
		if c := (Course{State: state}); c.PauseForRestore(now, false, level) || c.State != state {
			t.Errorf("a restore changes a campaign in the state %s", state)
		}
	}
}
