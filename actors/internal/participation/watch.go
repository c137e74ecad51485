package participation

import (
	"fmt"
	"time"

	"dormouse/actors/firmware"
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/internal/participant"
)

// Registered says that the device sent a full Register. It may have started its old firmware.
// A command or a profile may be meant to wake a sleeper more often, so only firmware is blamed for that.
func (p *Part) Registered(now time.Time, ev firmware.Registered) {
	if p.check != nil {
		p.failProfile(p.check.Registered())
	}
	p.reread = p.Watching() && p.newVersion != ""
	if !p.Watching() || ev.IsCheckIn(p.usualGap) || ev.Slept > 0 && p.Terms.Kind != participant.Firmware {
		p.registered, p.registers = time.Time{}, 0
		return
	}
	if now.Sub(p.registered) > bootLoopTime {
		p.registered, p.registers = now, 0
	}
	if p.registers++; p.registers >= bootLoopRegisters {
		p.Fail(participant.BootLoop, fmt.Sprintf("The device restarts again and again: %d registrations within %.0f min.", p.registers, bootLoopTime.Minutes()))
	}
}

// So many Registers within that time fail the watch, unless a check-in lies between them.
const (
	bootLoopRegisters = 4
	bootLoopTime      = 10 * time.Minute
)

// WatchIsOver reports that a check-in is all that the watch still needs.
func (p *Part) WatchIsOver(now time.Time) bool { return p.Watching() && !now.Before(p.watchEnd) }

// reportsWithin is how long a sleeper may take after its check-in to send what it has kept.
const reportsWithin = 10 * time.Second

// hasReported is asked of a device that would pass. A sleeper's last wake-up may still bring an alarm, so
// the first call sets a time to wait for. A shorter watch shortens that.
func (p *Part) hasReported(now time.Time, d *Device) bool {
	if p.passAt.IsZero() && !d.SleepsAt.IsZero() {
		p.passAt = now.Add(min(reportsWithin, p.Terms.Watch))
	}
	return !now.Before(p.passAt)
}

// WantsRead reports that the watch wants the version or the profile of a device that listens. path is zero
// where any answer will do.
func (p *Part) WantsRead(now time.Time) (path lwm2m.Path, wanted bool) {
	if p.ChecksProfile(now) {
		return p.check.NextRead()
	}
	probes := p.awaitsProbe() && !now.Before(p.probeAt())
	reads := p.Watching() && p.reread || p.WatchIsOver(now) && !p.checkedIn
	return p.versionPath, probes || reads && !now.Before(p.retryAt)
}

// versionPauses lie between the Reads that bring no version.
var versionPauses = [...]time.Duration{5 * time.Second, time.Minute, 5 * time.Minute}

// ReadAnswered says that the device has answered, acknowledged, reset or ignored that Read. version is "" if it has shown none.
func (p *Part) ReadAnswered(now time.Time, version string) {
	switch {
	case !p.WatchesVersion(p.versionPath):
		p.checkedIn = p.checkedIn || p.WatchIsOver(now)
	case version != "":
		p.SawVersion(now, version)
	case uint64(p.misses) < uint64(len(versionPauses)):
		p.reread, p.retryAt = true, now.Add(versionPauses[p.misses])
		p.misses++
	case p.WatchIsOver(now):
		p.Fail(participant.Unverified, fmt.Sprintf("The device installed %s, and does not let %s be read any more.", p.newVersion, p.versionPath))
	default: // the end of the watch tries anew
		p.reread, p.misses = false, 0
	}
}

// WatchesVersion reports that a value of this resource can show a rollback.
func (p *Part) WatchesVersion(path lwm2m.Path) bool {
	return p.Watching() && p.newVersion != "" && path == p.versionPath
}

// SawVersion takes the newest value of that resource.
func (p *Part) SawVersion(now time.Time, version string) {
	if version == p.newVersion {
		p.reread, p.misses, p.retryAt, p.checkedIn = false, 0, time.Time{}, p.checkedIn || p.WatchIsOver(now)
	} else if version != "" {
		p.Fail(participant.Rollback, fmt.Sprintf("The device installed %s, and went back to %s.", p.newVersion, version))
	}
}

// SawAlarm takes an alarm of the device that is not cleared. A grave one fails the watch if it is
// newer than the installation.
func (p *Part) SawAlarm(a *series.Alarm) {
	if p.Watching() && p.countsAlarm(a) && a.Created.UnixMilli() >= p.toldAt.UnixMilli() {
		p.Fail(participant.Alarm, fmt.Sprintf("The %s alarm %s came after the change.", a.Severity, a.Type))
	}
}

// SawEscalation takes an open alarm whose severity has just risen. If it is grave now, and the device
// was told to install, that fails the watch, also one that has yet to begin.
func (p *Part) SawEscalation(a *series.Alarm) {
	if p.countsAlarm(a) && p.escalation == "" && (p.Watching() || p.Progress.Has(participant.Told)) {
		p.escalation = participant.ClipReason(fmt.Sprintf("The alarm %s rose to %s after the change.", a.Type, a.Severity))
	}
}

// countsAlarm reports a grave alarm of a type that the campaign watches.
func (p *Part) countsAlarm(a *series.Alarm) bool {
	return (a.Severity == series.Critical || a.Severity == series.Major) && p.Terms.WatchAlarms.Counts(a.Type)
}

// EndWatch ends a watch that can prove nothing any more. The success stays.
func (p *Part) EndWatch() {
	if p.Watching() {
		p.end(participant.Succeeded, "", "")
	}
}
