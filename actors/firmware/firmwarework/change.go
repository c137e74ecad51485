package firmwarework

import (
	"fmt"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/firmware"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/devicetype"
)

// Tell passes an event to the job, if there is one.
func (w Work) Tell(now time.Time, ev firmware.Event, fx *agenda.Effects) {
	if w.host.HasJob() {
		w.change(now, fx, func(j *firmware.Job, d *firmware.Device) { j.Handle(now, d, ev) })
	}
}

// CorrectClock passes the times of the device's job to a function that corrects them.
func (w Work) CorrectClock(now time.Time, correct func(...*time.Time), fx *agenda.Effects) {
	if w.host.HasJob() {
		w.change(now, fx, func(j *firmware.Job, _ *firmware.Device) { j.CorrectClock(correct) })
	}
}

// change applies a change to the job, and then updates everything that depends on the job: the campaigns, the
// observations, the image, the request in progress, the managed object and the operation.
func (w Work) change(now time.Time, fx *agenda.Effects, apply func(*firmware.Job, *firmware.Device)) {
	j := w.Job()
	before := *j
	apply(j, w.device())
	w.host.Campaigns().JobChanged(now, j, before.Stage)
	if j.Stage != before.Stage || j.Verdict != before.Verdict {
		w.logStage(now, j, fx)
	}
	if j.Observes() != before.Observes() {
		w.host.ReplanObservations(now, fx)
	}
	if before.NeedsImage() && !j.NeedsImage() {
		w.releaseImage(j, fx)
	} else if before.NeedsImage() && j.Image != before.Image && !before.Image.IsZero() { // the next item of a list
		w.releaseImage(&before, fx)
	}
	startsNextItem := before.Stage == firmware.Probation && j.Stage == firmware.Check
	if j.Verdict != before.Verdict || startsNextItem {
		w.host.StopRequest(now)
	}
	if done := j.InstalledFirmware(); done != nil && (done != j || j.Verdict != before.Verdict) {
		w.noteNewFirmware(now, done, fx)
	}
	if j.Verdict != before.Verdict {
		w.reportOutcome(now, j, fx)
	} else if j.Begun() && !before.Begun() {
		w.reportStart(now, j, fx)
	}
	if j.Ended() && (j.Verdict != before.Verdict || j.Dormant() && !before.Dormant()) {
		w.host.Installed().RaiseMissingPackage(now, j.UninstalledPackage(), fx)
	}
	if j.Over() {
		w.deleteJob(fx)
	}
}

// noteNewFirmware is called when j has installed its package. The package does not become the device's c8y_Firmware if
// /3/0/3 shows the version of another package.
func (w Work) noteNewFirmware(now time.Time, j *firmware.Job, fx *agenda.Effects) {
	version, isFirmware := j.RunningVersion(w.device())
	if isFirmware {
		w.host.Installed().NoteFirmwareUpdate(now, j, version)
	}
	w.host.ForgetRejectedObservations(now, fx)
}

// logStage records an event about the job's new stage, if the device's log level asks for that.
func (w Work) logStage(now time.Time, j *firmware.Job, fx *agenda.Effects) {
	if !w.host.Facts().LogsStages {
		return
	}
	text := j.Status(now, nil).Text
	if !j.Uses(firmware.PackageObject) { // the status of a list already names the item
		text = fmt.Sprintf("%s %s: %s", j.Package.Name, j.Package.Version, text)
	}
	w.recordEvent(now, text, fx)
}

// eventType is the type of the events about a job in the device's history.
const eventType = "dormouse_FirmwareUpdate"

func (w Work) recordEvent(now time.Time, text string, fx *agenda.Effects) {
	path := lwm2m.NewPath(firmware.FirmwareObject, 0)
	w.host.RecordEvent(now, devicetype.MappedEvent{Time: devicetype.Time{At: now}, Path: path, Type: eventType, Text: text}, fx)
}
