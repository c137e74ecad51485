package rollout

import (
	"strings"
	"time"

	"dormouse/internal/util/msgcode"
	"dormouse/node/api"
)

// This file keeps a campaign from repeating a side effect after a restore from a backup. The old cluster kept
// running after the backup and may have opened any wave, so every device that the backup shows as unchanged
// may already have run the campaign's operation.

// pauseCode returns the code of a pause, which may be nil. A pause that a release before 0.5.0 stored
// has only a reason.
func pauseCode(p *Pause) msgcode.Code {
	if p == nil {
		return ""
	}
	return msgcode.OfCampaignPause(msgcode.Code(p.Code), p.Reason)
}

func needsRerun(p *Pause) bool { return pauseCode(p) == msgcode.MayRepeat }

// MayRepeat reports whether continuing the campaign could run its operation a second time on some devices,
// because a backup was restored. Such a campaign continues only through [Service.Rerun].
func (c *Campaign) MayRepeat() bool { return c.State == Paused && needsRerun(c.Pause) }

// PauseForRestore pauses a scheduled or running campaign that was restored from a backup, and reports whether
// it has changed the campaign. The argument repeatable says whether the campaign's operation is safe to run
// twice. If it is not, [Course.NeedsDeviceChecks] is true from now on for a firmware campaign, and
// [Course.CheckResume] fails for any other. That also applies to a campaign that was already paused, because an
// operator may have resumed it after the backup.
func (c *Course) PauseForRestore(now time.Time, repeatable bool) (changed bool) {
	const reason = "The server was restored from a backup, so devices may have progressed further than the counts show."
	changed = c.State == Scheduled || c.State == Running
	if changed {
		c.State = Paused
		c.Pause = &Pause{Kind: ByRestore, Time: now, Wave: max(len(c.Opened)-1, 0), Reason: reason}
	}
	code := msgcode.MayRepeat
	if c.Plan.Firmware != nil {
		code = msgcode.ChecksDevices
	}
	isNotDue := c.Started.IsZero() && c.Plan.Start.After(now)
	// A campaign for a profile reads what the device has, and changes only what differs.
	if c.State != Paused || repeatable || c.Plan.Profile != nil || isNotDue {
		return changed
	}
	if pauseCode(c.Pause) == code { // an earlier restore has paused it, perhaps without storing the code
		changed = c.Pause.Code != string(code)
		c.Pause.Code = string(code)
		return changed
	}
	if c.Pause.Kind != ByRestore {
		if c.Pause.Reason != "" {
			c.Pause.Reason = strings.TrimSuffix(c.Pause.Reason, ".") + ". "
		}
		c.Pause.Reason += reason
	}
	c.Pause.Reason += " " + code.Text()
	c.Pause.Code = string(code)
	return true
}

// NeedsDeviceChecks reports whether the campaign is a firmware campaign that is paused after a restore. Before
// it resumes, [Course.ChecksDevices] should be set.
func (c *Course) NeedsDeviceChecks() bool {
	return pauseCode(c.Pause) == msgcode.ChecksDevices
}

// CheckResume returns a conflict error if resuming the campaign could repeat a side effect, because a backup
// was restored.
func (c *Course) CheckResume() error {
	if !needsRerun(c.Pause) {
		return nil
	}
	return api.Refuse(api.ErrConflict, "The campaign was not resumed, because the server was restored from a backup. %s "+
		`Exclude such devices, and then resume with the flag --rerun-operations, or with "rerunOperations": true in the request. `+
		"Alternatively, stop the campaign.", msgcode.MayRepeat.Text())
}
