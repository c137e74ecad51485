package rollout

import (
	"testing"
	"time"
)

func TestResumeAfterARestore(t *testing.T) {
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
		c.PauseForRestore(now, c.repeatable)
		if c.PauseForRestore(now, c.repeatable) || c.State != Paused {
			t.Errorf("%s: the campaign is %s, or a second restore has changed it", name, c.State)
		}
		c.Pause.Reason = "Any wording."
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
		if c := (Course{State: state}); c.PauseForRestore(now, false) || c.State != state {
			t.Errorf("a restore changes a campaign in the state %s", state)
		}
	}
}

// Releases before 0.5.0 stored these sentences in place of a code.
func TestPauseOfARestoreWithoutACode(t *testing.T) {
	const (
		restored  = "The server was restored from a backup, so devices may have progressed further than the counts show. "
		mayRepeat = restored + "Devices may have run the operation after the backup. If the campaign continues, a command runs on them a second time, " +
			"and a device that has got a newer version since is downgraded."
		checksDevices = restored + "When you resume, a device that shows signs of an update since the backup does not get the update again. " +
			"Below format level 5, only a device that has the campaign's version is left alone, so first exclude the others that were updated."
	)
	for reason, firmware := range map[string]*Firmware{mayRepeat: nil, checksDevices: {Version: "2"}} {
		c := Course{State: Paused, Started: evening, Plan: Plan{Firmware: firmware}, Pause: &Pause{Kind: ByRestore, Reason: reason}}
		isFirmware := firmware != nil
		if c.NeedsDeviceChecks() != isFirmware || (c.CheckResume() == nil) != isFirmware {
			t.Errorf("%q: checks devices: %t; resuming gives %v", reason, c.NeedsDeviceChecks(), c.CheckResume())
		}
		changed := c.PauseForRestore(evening, false)
		if !changed || c.Pause.Code == "" || c.Pause.Reason != reason {
			t.Errorf("another restore must add only the code, but gives %+v", c.Pause)
		}
	}
}
