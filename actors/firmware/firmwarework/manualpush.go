package firmwarework

import (
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/command"
	"dormouse/actors/firmware"
	"dormouse/actors/operations"
	"dormouse/codec/lwm2m"
)

// A user can push a package without a job, with a command that writes to /5/0/0. Some clients append such a package to
// the bytes of a push that broke off. The write therefore counts as broken off from its first block until it succeeds,
// and the device is reset before the next push, even if that is a repetition of the same write.

var packagePath = lwm2m.NewPath(firmware.FirmwareObject, 0, 0)

const uncleanText = "The device may still hold a partly transferred firmware package. " +
	"The server cannot clear that package, because another update is waiting."

// isManualPush reports whether a line writes a package. A write of a single byte is a reset, and not a package.
func (w Work) isManualPush(line *command.Line) bool {
	if line.Verb != command.Write && line.Verb != command.WriteBinary || w.host.Images() == nil {
		return false
	}
	isPackage := func(v command.Value) bool { return v.Path == packagePath && len(v.Text) > 4 }
	return line.Paths[0] == packagePath && (line.File != "" || len(line.Payload) > 1) ||
		slices.ContainsFunc(line.Values, isPackage)
}

// ClearBeforePush is called when it is the turn of a line. If the line is a manual push and the device may still hold
// bytes of an earlier push, it starts a job that resets the device. It reports whether the line must wait or has failed.
// If that job gives up, the line is sent anyway, because such a device does not hide any bytes.
func (w Work) ClearBeforePush(now time.Time, op *operations.Operation, line *command.Line, fx *agenda.Effects) bool {
	j := w.Job()
	if j == nil || !j.HasLeftover() || j.OnlyClears() || !w.isManualPush(line) {
		return false
	}
	if !j.Dormant() {
		w.host.Operations().AnswerLine(now, op, *line, line.Failed(uncleanText), fx)
		return true
	}
	w.setJob(firmware.NewClearing(firmware.Holder{Endpoint: w.host.ID()}, now))
	op.Attempt.Token = "" // the device must not mistake the first block for a duplicate
	operations.Save(&fx.Batch, op)
	return true
}

// LineSent is called before the request of a line is sent. A manual push counts as broken off from then on.
func (w Work) LineSent(now time.Time, line *command.Line, fx *agenda.Effects) {
	if w.isManualPush(line) {
		w.noteBrokenPush(now, fx)
	}
}

// LineSucceeded is called when the device has accepted the request of a line.
func (w Work) LineSucceeded(now time.Time, line *command.Line, fx *agenda.Effects) {
	if w.isManualPush(line) {
		w.Tell(now, firmware.PushCompleted{}, fx)
	}
}

// noteBrokenPush makes the next push reset the device first, whatever update state the device shows.
func (w Work) noteBrokenPush(now time.Time, fx *agenda.Effects) {
	if j := w.Job(); j != nil && !j.Dormant() {
		w.Tell(now, firmware.PushBrokeOff{}, fx)
		return
	}
	w.setJob(firmware.NewLeftover(firmware.Holder{Endpoint: w.host.ID()}))
}
