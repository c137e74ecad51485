package firmware

import (
	"encoding/hex"
	"fmt"
	"math"
	"time"

	"dormouse/actors/operations"
	"dormouse/codec/platform"
)

// phase is a coarse step of an update that is shown to users, such as download or install.
type phase uint8

const (
	preparePhase phase = iota
	downloadPhase
	checkPhase
	installPhase
	reportPhase
	phases
)

var phaseNames = [phases]string{"prepare", "download", "check", "install", "report"}

// Status returns the job's progress for display in the API. The second argument explains why the device is unreachable,
// and is nil if the device is reachable.
func (j *Job) Status(now time.Time, away *platform.Waiting) platform.FirmwareStatus {
	s := platform.FirmwareStatus{
		Phase: phaseNames[preparePhase], State: j.Stage.String(), Text: j.describe(now),
		Delivery: j.deliveryName(), Bytes: j.bytes, Size: j.Image.Size,
		BytesPerSecond: math.Round(j.rate.perSecond()*10) / 10,
		Attempt:        j.attempts, LastFailure: j.lastFailure.text, Result: j.kind.reported(j.result),
		VersionBefore: j.versionBefore, VersionNow: j.versionNow,
		Late: j.late(now), Cancellable: j.Cancellable(), Ended: shown(j.ended),
	}
	if !j.Ended() {
		s.Text = j.label() + s.Text
	}
	if !j.Image.IsZero() {
		s.SHA256 = hex.EncodeToString(j.Image.SHA256[:])
	}
	phases := j.began[:]
	if j.surveys() && j.Stage != Done { // the later phases belong to the previous item
		phases = phases[:downloadPhase]
		s.Delivery = ""
	}
	for p, began := range phases {
		if !began.IsZero() {
			s.Phase = phaseNames[p]
			s.Phases = append(s.Phases, platform.FirmwarePhase{Name: s.Phase, Began: shown(began)})
		}
	}
	switch {
	case j.Succeeded(): // even if the job needed no other phase
		s.Phase = phaseNames[reportPhase]
	case s.Late:
		s.Advice = "Check the device on site, or power-cycle it. The outcome of the update is determined when the device reconnects."
	case j.Stage == Failed:
		s.Advice = j.resultAdvice(j.result)
	}
	if !j.Ended() {
		why, until := j.whyWaits(now, away)
		s.Waiting = why
		s.WaitingUntil = shown(until)
		s.EstimatedEnd = shown(j.estimatedEnd(now, why != "", until))
	}
	return s
}

func shown(t time.Time) time.Time { return t.UTC().Truncate(time.Millisecond) }

func (j *Job) late(now time.Time) bool {
	return j.overdue || j.Stage == Install && now.Sub(j.began[installPhase]) >= lateAfter
}

// describe returns a sentence for users that says what the job is doing, or its outcome if it has
// ended.
func (j *Job) describe(now time.Time) string {
	switch j.Stage {
	case Planned:
		return "Not started yet."
	case Check:
		if j.checksSource() {
			return "Checking that the package file is available."
		}
		if j.surveys() {
			return "Reading what the device has installed."
		}
		return "Reading the device's version and firmware state."
	case Reset:
		if j.step == MakeWay || j.MadeWay() && j.attempts == 0 && j.versionNow != "" {
			return "Telling the device to uninstall the previous version."
		}
		return "Clearing an older package from the device."
	case Push, Pull:
		return j.describeTransfer()
	case Retry:
		return j.lastFailure.text + " The transfer will be restarted."
	case Ready:
		if j.removes() {
			return "The package is about to be removed."
		}
		return "The package has been delivered."
	case Install:
		if j.late(now) {
			return fmt.Sprintf("The device has not reconnected since the installation began at %s.", formatTime(j.began[installPhase]))
		}
		if j.removes() {
			return "Removing."
		}
		return "Installing."
	case Probation:
		return j.successText(nil)
	}
	return j.Verdict
}

func (j *Job) describeTransfer() string {
	doing := "The device is downloading"
	switch {
	case j.delivery == byForeignURL:
		return "The device is downloading from another host, so the progress is not known." + j.uriRemark()
	case j.delivered():
		return "The device is verifying the package."
	case j.Stage == Push:
		doing = "Sending"
	}
	switch left, known := j.timeLeft(); {
	case !known:
		return fmt.Sprintf("%s: %d %%.", doing, j.percent())
	case left < time.Minute:
		return fmt.Sprintf("%s: %d %%, less than a minute left.", doing, j.percent())
	default:
		return fmt.Sprintf("%s: %d %%, about %s left.", doing, j.percent(), formatRoughDuration(left))
	}
}

func (j *Job) percent() int64 { return 100 * j.bytes / max(j.Image.Size, 1) }

// timeLeft estimates the remaining duration of the transfer at its current rate. known is false if no
// transfer is running or the rate is too low for an estimate.
func (j *Job) timeLeft() (left time.Duration, known bool) {
	perSecond := j.rate.perSecond()
	if j.Stage != Push && j.Stage != Pull || perSecond < 0.1 {
		return 0, false
	}
	return time.Duration(float64(j.Image.Size-j.bytes) / perSecond * float64(time.Second)), true
}

// estimatedEnd returns when the transfer, or the verification period after the installation, is expected to end. It
// returns the zero time if that is unknown. The last two arguments say whether the job is paused and when the pause
// ends.
func (j *Job) estimatedEnd(now time.Time, waits bool, until time.Time) time.Time {
	switch left, known := j.timeLeft(); {
	case j.Stage == Probation:
		return until
	case !known:
		return time.Time{}
	case waits && until.After(now):
		return until.Add(left)
	default:
		return now.Add(left)
	}
}

// quietAfter is how long a transfer may make no progress before the job's status reports it as waiting.
const quietAfter = 20 * time.Second

// whyWaits returns a sentence that explains what the job is waiting for, and the expected end of the wait if
// it is known. The sentence is "" if the job is not waiting.
func (j *Job) whyWaits(now time.Time, away *platform.Waiting) (why string, until time.Time) {
	paused := j.due.After(now)
	quiet := now.Sub(j.rate.at) >= quietAfter
	switch {
	case j.waiting != "" && (paused || away == nil):
		return j.waiting, j.due
	case !j.resolved && j.fetch:
		return "The server is fetching the package from its URL.", until
	case j.Stage == Install:
		return "Waiting for the device to reconnect and report the result.", until
	case j.Stage == Probation && paused:
		return fmt.Sprintf("Watching for a rollback until the device's next registration Update, or until %s.", formatTime(j.due)), j.due
	case j.Stage == Pull && j.bytes > 0 && !j.delivered() && !quiet:
		return "", until // the device is downloading, even if it is not reachable
	case away != nil:
		return away.Text, away.Until
	case !j.resolved:
		return "The server is preparing the package.", until
	case j.Stage != Push && j.Stage != Pull, j.delivery == byForeignURL, j.delivered(), !quiet:
		return "", until
	case j.Stage == Push:
		return fmt.Sprintf("The device has not accepted a block since %s.", formatTime(j.rate.at)), until
	}
	return fmt.Sprintf("The device has not requested any data since %s.", formatTime(j.rate.at)), until
}

// formatTime formats a time in UTC, to the minute, for use in a message.
func formatTime(t time.Time) string { return operations.FormatTime(t) }

// formatRoughDuration formats a duration for use in a message, rounded to minutes or, from two hours on, to hours.
func formatRoughDuration(d time.Duration) string {
	if d < 2*time.Hour {
		return fmt.Sprintf("%.0f min", max(d.Minutes(), 1))
	}
	return fmt.Sprintf("%.0f h", d.Hours())
}
