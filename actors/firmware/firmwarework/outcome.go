package firmwarework

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/command"
	"dormouse/actors/firmware"
	"dormouse/actors/operations"
	"dormouse/internal/util/timing"
)

// reportStart sets the operation of a job that has just begun to EXECUTING.
func (w Work) reportStart(now time.Time, j *firmware.Job, fx *agenda.Effects) {
	queue := w.host.Operations()
	op := queue.Find(j.Operation)
	if op == nil {
		return
	}
	queue.SetStatus(now, op, operations.Executing, fx)
	operations.Save(&fx.Batch, op)
	w.host.Installed().NoteDeviceProfile(now, fragmentsOf(op), false)
}

// reportOutcome gives the job's line its result, and stores the job's last status with the operation.
func (w Work) reportOutcome(now time.Time, j *firmware.Job, fx *agenda.Effects) {
	queue := w.host.Operations()
	op := queue.Find(j.Operation)
	if op == nil {
		w.correctOutcome(now, j, fx)
		return
	}
	w.attachStatus(now, op, j)
	if j.Stage != firmware.Cancelled { // whoever has cancelled the job ends the whole operation
		queue.AnswerLine(now, op, command.Line{}, w.resultOf(queue.Lines(op)[op.Line].Text, j), fx)
	}
}

// correctOutcome changes an operation that failed or was cancelled because its device was silent, now that the device is
// back. An operation with several lines keeps its results, and only gets the new status fragment.
func (w Work) correctOutcome(now time.Time, j *firmware.Job, fx *agenda.Effects) {
	queue := w.host.Operations()
	op, err := queue.Stored(j.Operation)
	if err != nil || op.Status != operations.Failed {
		return // the operation was deleted
	}
	ended := op.Updated
	w.attachStatus(now, op, j)
	if lines := queue.Lines(op); len(lines) == 1 {
		result := w.resultOf(lines[0].Text, j)
		op.Line = 0
		op.Results = ""
		op.Output = ""
		op.Faults = false
		op.SetFailure("")
		op.AddResult(&result)
		if result.OK {
			queue.SetStatus(now, op, operations.Successful, fx)
		}
	}
	op.Updated = timing.Max(ended, now) // a slow clock must not shorten the retention period
	operations.Save(&fx.Batch, op)
}

// attachStatus adds the job's status to the fragments of its operation, and updates the device's c8y_Profile.
func (w Work) attachStatus(now time.Time, op *operations.Operation, j *firmware.Job) {
	if j.Succeeded() || j.Begun() {
		w.host.Installed().NoteDeviceProfile(now, fragmentsOf(op), j.Succeeded())
	}
	op.Extra = string(fragmentsOf(op).WithFirmwareStatus(j.Status(now, nil)).Append(nil))
}

func (w Work) resultOf(line string, j *firmware.Job) command.Result {
	r := command.Result{Line: line, Text: j.Verdict, OK: j.Succeeded()}
	if !r.OK {
		r.Error, r.ErrorCode = j.Verdict, j.FailureCode()
	}
	return r
}
