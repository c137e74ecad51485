package campaignwork

import (
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/desired"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
)

// phase is the state of a Part's state machine. The numeric values are stored, so they must not change.
type phase uint8

const (
	waiting  phase = iota // the operation has not used a permit yet
	underWay              // the operation has used a permit
	retrying              // the device is waiting for its next attempt
	watching              // the operation has succeeded, and the device is being monitored
	ended
	returning // a command or profile failed or was cancelled, and the device has been silent since
	phases
)

// Part is the state of one device in one campaign. It must be modified only through its methods.
type Part struct {
	Terms    campaign.Terms
	Progress campaign.Progress
	// Subjects lists the firmware, components and packages that a Firmware campaign changes.
	Subjects Subjects
	// Command is used to create the operation for the next attempt. It is empty if no retry is
	// possible.
	Command PartCommand
	// Rollout generates the command lines of the operation. It is set only while the operation of a
	// profile campaign is open.
	Rollout *desired.Rollout
	// Why explains, in a sentence, why the campaign is holding the device back. Otherwise it is empty.
	Why string

	phase      phase
	reports    uint32 // the number of progress reports written so far
	reported   campaign.Progress
	superseded bool                // a newer campaign or update is waiting for the device
	dismissal  *campaign.Dismissal // the outcome once the device returns, if it was already told to install
	retryAt    time.Time           // time of the next attempt; during monitoring, of the next Read of the version

	toldAt    time.Time // when the device was first told to install
	toldLine  int       // the command line that counts as the installation
	unheardAt time.Time // when the device became Unheard; while a command is open, its last message
	silentAt  time.Time // when a device that is not Unheard became silent; zero if it is not silent
	back      bool      // the device has checked in since the last request of its command
	misses    int64     // such check-ins since the last response; during monitoring, consecutive Reads without a version

	permits
	watch
}

// PartCommand holds the data from which an operation is created: its command text, its extra fields and its
// creator.
type PartCommand struct{ Text, Extra, Creator string }

// watch is the state of the monitoring period that follows a successful operation, during which the
// device can still fail.
type watch struct {
	watchEnd    time.Time
	check       *desired.Check // verifies the values of a profile; nil for other kinds of campaigns
	versionPath lwm2m.Path
	newVersion  string // the installed version; "" if the version cannot reveal a rollback
	escalation  string // the reason to fail because an alarm has become major or critical, or ""
	registers   int64  // the number of Registers since the time in registered
	registered  time.Time
	usualGap    time.Duration // the usual time between check-ins before the update; 0 if unknown
	reread      bool          // the device has registered since its version was last read
	checkedIn   bool          // the device has checked in at or after watchEnd
	passAt      time.Time     // the earliest time at which the device may pass; see hasReported
}

// NewPart returns the initial state of a device that joins a campaign with the settings t. The caller must then
// call [Part.Attempt] or [Part.Dismiss].
func NewPart(t campaign.Terms) *Part { return &Part{Terms: t} }

// Attempt starts a new attempt to apply the campaign's change to the device. The caller has just created the
// operation op from the command c. The command is saved if a retry is still possible.
func (p *Part) Attempt(op ids.Operation, c PartCommand) {
	p.phase = waiting
	p.permits = permits{}
	p.Progress.Operation = op
	p.Progress.Attempt++
	p.Progress.Flags &= campaign.Begun
	p.Command = PartCommand{}
	if p.Terms.Kind == campaign.Firmware && int(p.Progress.Attempt) <= len(p.Terms.RetryAfter) {
		p.Command = c
	}
}

// endAsUpToDate ends the device's participation in the campaign successfully, because the device already has the
// desired state and needs no change.
func (p *Part) endAsUpToDate() {
	p.end(campaign.Succeeded, "", "")
	p.Progress.Flags |= campaign.Already
}

// Open reports whether the campaign's operation or firmware job on the device has no outcome yet.
func (p *Part) Open() bool { return p.phase <= underWay }

// Watching reports whether the operation has succeeded and the device is in its monitoring period.
func (p *Part) Watching() bool { return p.phase == watching }

// Ended reports whether the device's participation in the campaign is over. The Part may then be deleted once
// its progress has been reported to the campaign.
func (p *Part) Ended() bool { return p.phase == ended }

// Keeps reports whether the server should keep enforcing the campaign's profile on the device after the
// operation succeeds.
func (p *Part) Keeps() bool { return p.Terms.Keep && !p.superseded }

// RetryIsDue reports whether it is time for the endpoint to create the operation for the next attempt.
func (p *Part) RetryIsDue(now time.Time) bool { return p.phase == retrying && !now.Before(p.retryAt) }

// Restored tells a part that it was restored from a backup, which shows the given firmware version for the
// device. If the part waits for another attempt at a firmware update, that attempt may have been made after
// the backup, so it will first check for this. Restored reports whether it has changed the part.
func (p *Part) Restored(firmwareVersion string) bool {
	if p.phase != retrying || p.Subjects != nil {
		return false
	}
	p.Terms.AfterRestore = true
	p.Terms.FirmwareAtBackup = firmwareVersion
	return true
}

// PostponeRetry delays the creation of the operation for the next attempt until the given time.
func (p *Part) PostponeRetry(until time.Time) { p.retryAt = until }

// Fail ends the device's participation with the state Failed, the given cause and a human-readable
// reason.
func (p *Part) Fail(cause campaign.Cause, reason string) {
	p.conclude(campaign.Dismissal{State: campaign.Failed, Cause: cause, Reason: reason})
}

// conclude ends the device's participation in the campaign with the unsuccessful outcome d. Commands that
// were already sent may have disabled the device, so the end is postponed if the device has been silent since
// then. Until it sends a message, the device stays in the phase called returning, and counts against the
// campaign's limit on unconfirmed installations.
func (p *Part) conclude(d campaign.Dismissal) {
	unheard := p.awaitsSignOfLife()
	p.end(d.State, d.Cause, d.Reason)
	if unheard {
		p.phase = returning
		p.dismissal = &campaign.Dismissal{State: d.State, Cause: d.Cause, Reason: p.Progress.Reason}
		p.Progress.Flags |= campaign.Unheard
	}
}

func (p *Part) end(s campaign.State, cause campaign.Cause, reason string) {
	p.phase = ended
	p.permits = permits{}
	p.Command = PartCommand{}
	p.Rollout = nil
	p.check = nil
	p.Why = ""
	p.Progress.Flags &= campaign.Begun | campaign.Told
	p.Progress.Cell = ""
	p.set(s, cause, reason)
}

func (p *Part) set(s campaign.State, cause campaign.Cause, reason string) {
	p.Progress.State = s
	p.Progress.Cause = cause
	p.Progress.Reason = campaign.ClipReason(reason)
}

func (p *Part) setFlag(f campaign.Flags, on bool) {
	p.Progress.Flags &^= f
	if on {
		p.Progress.Flags |= f
	}
}

// Report returns the sequence number for the device's next progress report to its campaign, and marks the
// current progress as reported. It returns 0 if the progress has not changed since the last report.
func (p *Part) Report(now time.Time) (number uint32) {
	if p.Progress == p.reported {
		return 0
	}
	if p.Progress.State != p.reported.State || p.Progress.Since.IsZero() {
		p.Progress.Since = time.UnixMilli(now.UnixMilli())
	}
	p.reported = p.Progress
	p.reports++
	return p.reports
}

// RepeatReport makes the next call of Report return a new number even if the progress has not changed.
func (p *Part) RepeatReport() { p.reported.Attempt = ^p.Progress.Attempt }
