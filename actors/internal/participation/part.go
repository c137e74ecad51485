package participation

import (
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/internal/desired"
	"dormouse/internal/participant"
)

// phase is the state of the machine. The numbers are stored.
type phase uint8

const (
	waiting  phase = iota // its operation has used no permit
	underWay              // its operation has used one
	retrying              // it waits for its next attempt
	watching              // it has succeeded
	ended
	returning // its command or profile has failed or was cancelled, and it was not heard since
	phases
)

// Part is where a device stands in a campaign. Only its methods change it.
type Part struct {
	Terms    participant.Terms
	Progress participant.Progress
	// Subjects are what a campaign of the kind Firmware changes.
	Subjects Subjects
	// Command makes the operation of the next attempt. It is empty if there can be none.
	Command Command
	// Rollout decides on the lines of the operation. Only an open part of a profile has one.
	Rollout *desired.Rollout
	// Why is the sentence of the campaign while that holds the device, else "".
	Why string

	phase      phase
	reports    uint32 // written so far
	reported   participant.Progress
	superseded bool                   // something newer waits behind it
	dismissal  *participant.Dismissal // how it ends when it is back, if it was told to install
	retryAt    time.Time              // of the next attempt; in the watch, of the next Read of the version

	toldAt    time.Time // for the first time
	toldLine  int       // the line of a command that counts as the installation
	unheardAt time.Time // since when it is Unheard; while a command is open, its last message
	silentAt  time.Time // since when it is silent while it is not Unheard; zero: it is not
	back      bool      // it has checked in since the last request of its command
	misses    int64     // such check-ins since a line was answered; in the watch of a version, Reads in a row that brought none

	permits
	watch
}

// Command is what an operation is made of.
type Command struct{ Text, Extra, Creator string }

// watch is what decides whether a success stays one.
type watch struct {
	watchEnd    time.Time
	check       *desired.Check // of the values of a profile; nil for other kinds
	versionPath lwm2m.Path
	newVersion  string // "": the version shows no rollback
	escalation  string // the reason to fail for an alarm that has become grave, "" for none
	registers   int64  // since registered
	registered  time.Time
	usualGap    time.Duration // between check-ins before the update; 0: not known
	reread      bool          // the device has registered since its version was read
	checkedIn   bool          // at watchEnd or later
	passAt      time.Time     // see hasReported
}

// New makes the part of a device that joins. The caller goes on with Attempt or Dismiss.
func New(t participant.Terms) *Part { return &Part{Terms: t} }

// Attempt says that an operation was made.
func (p *Part) Attempt(op ids.Operation, c Command) {
	p.phase, p.permits = waiting, permits{}
	p.Progress.Operation = op
	p.Progress.Attempt++
	p.Progress.Flags &= participant.Begun
	p.Command = Command{}
	if p.Terms.Kind == participant.Firmware && int(p.Progress.Attempt) <= len(p.Terms.RetryAfter) {
		p.Command = c
	}
}

// already ends a part whose device needs no change.
func (p *Part) already() {
	p.end(participant.Succeeded, "", "")
	p.Progress.Flags |= participant.Already
}

// Open reports that the operation or its firmware job has no verdict yet.
func (p *Part) Open() bool { return p.phase <= underWay }

// Watching reports that the device has succeeded and is watched.
func (p *Part) Watching() bool { return p.phase == watching }

// Ended reports that the part may be deleted once it is reported.
func (p *Part) Ended() bool { return p.phase == ended }

// Keeps reports that the device is to keep the profile after its success.
func (p *Part) Keeps() bool { return p.Terms.Keep && !p.superseded }

// RetryIsDue reports that the endpoint is to make the operation of the next attempt.
func (p *Part) RetryIsDue(now time.Time) bool { return p.phase == retrying && !now.Before(p.retryAt) }

// PostponeRetry tries later to make that operation.
func (p *Part) PostponeRetry(until time.Time) { p.retryAt = until }

// Fail gives the verdict Failed.
func (p *Part) Fail(cause participant.Cause, reason string) {
	p.conclude(participant.Dismissal{State: participant.Failed, Cause: cause, Reason: reason})
}

// conclude gives a verdict that is no success. The lines so far may have killed the device, so one
// that is unheard after a command or a profile keeps its place until it is back.
func (p *Part) conclude(d participant.Dismissal) {
	unheard := p.awaitsSignOfLife()
	if p.end(d.State, d.Cause, d.Reason); unheard {
		p.phase, p.dismissal = returning, &participant.Dismissal{State: d.State, Cause: d.Cause, Reason: p.Progress.Reason}
		p.Progress.Flags |= participant.Unheard
	}
}

func (p *Part) end(s participant.State, cause participant.Cause, reason string) {
	p.phase, p.permits, p.Command, p.Rollout, p.check, p.Why = ended, permits{}, Command{}, nil, nil, ""
	p.Progress.Flags &= participant.Begun | participant.Told
	p.Progress.Cell = ""
	p.set(s, cause, reason)
}

func (p *Part) set(s participant.State, cause participant.Cause, reason string) {
	p.Progress.State, p.Progress.Cause, p.Progress.Reason = s, cause, participant.ClipReason(reason)
}

func (p *Part) setFlag(f participant.Flags, on bool) {
	if p.Progress.Flags &^= f; on {
		p.Progress.Flags |= f
	}
}

// Report returns the number of the report to write, or 0 if the progress is that of the last one.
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

// RepeatReport has Report return a number even if nothing has changed.
func (p *Part) RepeatReport() { p.reported.Attempt = ^p.Progress.Attempt }
