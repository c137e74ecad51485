package campaignwork

import (
	"fmt"
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/firmware"
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
)

// Registered tells a campaign's monitoring that the device has sent a Register, which may indicate a reboot.
// The firmware version is read again to detect a rollback, and frequent Registers fail the device as a boot
// loop.
//
// In command and profile campaigns, a Register after sleep does not count toward a boot loop, because the
// change may deliberately make a queue-mode device wake more often.
func (p *Part) Registered(now time.Time, ev firmware.Registered) {
	if p.check != nil {
		p.failProfile(p.check.Registered())
	}
	p.reread = p.Watching() && p.newVersion != ""
	if !p.Watching() || ev.IsCheckIn(p.usualGap) || ev.Slept > 0 && p.Terms.Kind != campaign.Firmware {
		p.registered = time.Time{}
		p.registers = 0
		return
	}
	if now.Sub(p.registered) > bootLoopTime {
		p.registered = now
		p.registers = 0
	}
	p.registers++
	if p.registers >= bootLoopRegisters {
		p.Fail(campaign.BootLoop, fmt.Sprintf("The device keeps restarting: it registered %d times within %.0f min.", p.registers, bootLoopTime.Minutes()))
	}
}

// A device fails its monitoring period if it sends bootLoopRegisters Registers within bootLoopTime,
// without a regular check-in between them.
const (
	bootLoopRegisters = 4
	bootLoopTime      = 10 * time.Minute
)

// WatchIsOver reports whether the campaign's monitoring period after a successful change has elapsed. The
// device then only has to contact the server once more to pass.
func (p *Part) WatchIsOver(now time.Time) bool { return p.Watching() && !now.Before(p.watchEnd) }

// reportsWithin is the time that a queue-mode device is given after its check-in to send its buffered
// data.
const reportsWithin = 10 * time.Second

// hasReported reports whether a device that is about to pass the campaign's monitoring has had time to send
// its buffered data, which might still raise an alarm and fail it. For a queue-mode device, the first call
// starts the wait. The wait lasts for reportsWithin, or for the monitoring period (Terms.Watch) if that is
// shorter.
func (p *Part) hasReported(now time.Time, d *PartDevice) bool {
	if p.passAt.IsZero() && !d.SleepsAt.IsZero() {
		p.passAt = now.Add(min(reportsWithin, p.Terms.Watch))
	}
	return !now.Before(p.passAt)
}

// WantsRead reports whether the campaign needs a Read from the device, which is currently listening, and
// returns the path to read. The Read verifies the firmware version or the profile's values, or confirms that
// the device is alive. The path is zero if any response is sufficient.
func (p *Part) WantsRead(now time.Time) (path lwm2m.Path, wanted bool) {
	if p.ChecksProfile(now) {
		return p.check.NextRead()
	}
	probes := p.awaitsProbe() && !now.Before(p.probeAt())
	reads := p.Watching() && p.reread || p.WatchIsOver(now) && !p.checkedIn
	return p.versionPath, probes || reads && !now.Before(p.retryAt)
}

// versionPauses lists the delays between consecutive Reads that fail to return the firmware version.
var versionPauses = [...]time.Duration{5 * time.Second, time.Minute, 5 * time.Minute}

// ReadAnswered processes the end of the Read that WantsRead asked for, whether the device responded to
// it, acknowledged it, reset it or ignored it. version is empty if the device returned no version.
func (p *Part) ReadAnswered(now time.Time, version string) {
	switch {
	case !p.WatchesVersion(p.versionPath):
		p.checkedIn = p.checkedIn || p.WatchIsOver(now)
	case version != "":
		p.SawVersion(now, version)
	case uint64(p.misses) < uint64(len(versionPauses)):
		p.reread = true
		p.retryAt = now.Add(versionPauses[p.misses])
		p.misses++
	case p.WatchIsOver(now):
		p.Fail(campaign.Unverified, fmt.Sprintf("The device installed %s, but its version (%s) can no longer be read.", p.newVersion, p.versionPath))
	default: // try again at the end of the monitoring period
		p.reread = false
		p.misses = 0
	}
}

// WatchesVersion reports whether path is the version resource that is being monitored to detect a
// rollback.
func (p *Part) WatchesVersion(path lwm2m.Path) bool {
	return p.Watching() && p.newVersion != "" && path == p.versionPath
}

// SawVersion processes the latest value of the monitored version resource. The device fails with the
// cause Rollback if the value is not empty and differs from the installed version.
func (p *Part) SawVersion(now time.Time, version string) {
	if version == p.newVersion {
		p.reread, p.misses, p.retryAt, p.checkedIn = false, 0, time.Time{}, p.checkedIn || p.WatchIsOver(now)
	} else if version != "" {
		p.Fail(campaign.Rollback, fmt.Sprintf("The device installed %s, but then rolled back to %s.", p.newVersion, version))
	}
}

// SawAlarm processes an alarm of the device that has not been cleared. During the monitoring period, a
// major or critical alarm of a monitored type fails the device if it was created after the installation
// started.
func (p *Part) SawAlarm(a *series.Alarm) {
	if p.Watching() && p.countsAlarm(a) && a.Created.UnixMilli() >= p.toldAt.UnixMilli() {
		p.Fail(campaign.Alarm, fmt.Sprintf("The %s alarm %s was raised after the change.", a.Severity, a.Type))
	}
}

// SawEscalation processes an open alarm whose severity has just increased. If the alarm has become
// major or critical after the device was told to install, the device fails its monitoring period, even
// if that period has not begun yet.
func (p *Part) SawEscalation(a *series.Alarm) {
	if p.countsAlarm(a) && p.escalation == "" && (p.Watching() || p.Progress.Has(campaign.Told)) {
		p.escalation = campaign.ClipReason(fmt.Sprintf("The severity of the alarm %s rose to %s after the change.", a.Type, a.Severity))
	}
}

// countsAlarm reports whether the alarm is major or critical and has a type that the campaign monitors.
func (p *Part) countsAlarm(a *series.Alarm) bool {
	return (a.Severity == series.Critical || a.Severity == series.Major) && p.Terms.WatchAlarms.Counts(a.Type)
}

// EndWatch ends the campaign's monitoring of the device, for example when further monitoring could reveal
// nothing more. The device keeps the state Succeeded.
func (p *Part) EndWatch() {
	if p.Watching() {
		p.end(campaign.Succeeded, "", "")
	}
}
