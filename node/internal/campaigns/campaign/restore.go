package campaign

import (
	"context"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/node/backend"
)

// This file keeps a campaign from repeating a side effect after a restore from a backup. The old cluster kept
// running after the backup and may have opened any wave, so every device that the backup shows as unchanged
// may already have run the campaign's operation.

// repeatWarning ends the reason of a pause that only an explicit rerun may end. The warning is the stored
// mark of such a pause, because a backup is restored at its own format level, and every level can store a
// reason.
const repeatWarning = "Devices may have run the operation after the backup. If the campaign continues, a command runs on them a second time, " +
	"and a device that has got a newer version since is downgraded."

// checkNotice ends the reason of a restored firmware campaign's pause. Like repeatWarning, it is also the
// stored mark of such a pause.
const checkNotice = "When you resume, a device that shows signs of an update since the backup does not get the update again. " +
	"Below format level 5, only a device that has the campaign's version is left alone, so first exclude the others that were updated."

func (p *Pause) needsRerun() bool { return p != nil && strings.HasSuffix(p.Reason, repeatWarning) }

// MayRepeat reports whether continuing the campaign could run its operation a second time on some devices,
// because a backup was restored. Such a campaign continues only through [Rerunner.Rerun].
func (c *Campaign) MayRepeat() bool { return c.State == Paused && c.Pause.needsRerun() }

// Rerunner is implemented by a [Service] that can continue a campaign after a restore from a backup.
type Rerunner interface {
	// Rerun resumes a campaign like Service.Resume, even if devices may run its operation a second time.
	Rerun(ctx context.Context, by *access.Principal, id int64) (Campaign, error)
}

// PauseForRestore pauses a scheduled or running campaign that was restored from a backup, and reports whether
// it has changed the campaign. The argument repeatable says whether the campaign's operation is safe to run
// twice. If it is not, [Course.NeedsDeviceChecks] is true from now on for a firmware campaign, and
// [Course.CheckResume] fails for any other. That also applies to a campaign that was already paused, because an
// operator may have resumed it after the backup.
func (c *Course) PauseForRestore(now time.Time, repeatable bool) (changed bool) {
	const reason = "The server was restored from a backup, so devices may have progressed further than the counts show."
	changed = c.State == Scheduled || c.State == Running
	if changed {
		c.State, c.Pause = Paused, &Pause{Kind: ByRestore, Time: now, Wave: max(len(c.Opened)-1, 0), Reason: reason}
	}
	mark := repeatWarning
	if c.Plan.Firmware != nil {
		mark = checkNotice
	}
	isNotDue := c.Started.IsZero() && c.Plan.Start.After(now)
	// A campaign for a profile reads what the device has, and changes only what differs.
	if c.State != Paused || repeatable || c.Plan.Profile != nil || isNotDue || strings.HasSuffix(c.Pause.Reason, mark) {
		return changed
	}
	if c.Pause.Kind != ByRestore {
		if c.Pause.Reason != "" {
			c.Pause.Reason = strings.TrimSuffix(c.Pause.Reason, ".") + ". "
		}
		c.Pause.Reason += reason
	}
	c.Pause.Reason += " " + mark
	return true
}

// NeedsDeviceChecks reports whether the campaign is a firmware campaign that is paused after a restore. Before
// it resumes, [Course.ChecksDevices] should be set.
func (c *Course) NeedsDeviceChecks() bool {
	return c.Pause != nil && strings.HasSuffix(c.Pause.Reason, checkNotice)
}

// CheckResume returns a conflict error if resuming the campaign could repeat a side effect, because a backup
// was restored.
func (c *Course) CheckResume() error {
	if !c.Pause.needsRerun() {
		return nil
	}
	return backend.Refuse(backend.ErrConflict, "The campaign was not resumed, because the server was restored from a backup. %s "+
		`Exclude such devices, and then resume with the flag --rerun-operations, or with "rerunOperations": true in the request. `+
		"Alternatively, stop the campaign.", repeatWarning)
}
