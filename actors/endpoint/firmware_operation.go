package endpoint

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/firmware"
	"dormouse/actors/internal/participation"
	"dormouse/actors/operations"
	"dormouse/codec/format"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
)

// A line `fwupdate` or `swupdate` of an operation is carried out by a job. The operation is EXECUTING
// from the device's first answer to the verdict, also while the device sleeps. Younger
// operations go on whenever the job waits, except during a push or a restart.

var errTooLate = fmt.Errorf("%w: It is too late to cancel, because the device has already been told to install the package. "+
	"The request will not be repeated", ErrStatus)

var errUninstalled = fmt.Errorf("%w: It is too late to cancel, because the device has already been told to uninstall the previous version of a package. "+
	"The server will install the new version, and skip any further items of the update. "+
	"If the device does not return, cancel again when it is unavailable, or delete the operation", ErrStatus)

// admitLines refuses an update where no job could be stored.
func (e firmwareWork) admitLines(lines []command.Line) error {
	able := e.shard.Env.Firmware != nil && e.shard.Env.level() >= format.Second
	if !able && slices.ContainsFunc(lines, func(l command.Line) bool { return l.Firmware != nil }) {
		return errors.New("firmware updates are not available until the cluster upgrade is finalized (format level 2)")
	}
	if slices.ContainsFunc(lines, func(l command.Line) bool { return l.Software != nil }) {
		return format.Require(e.shard.Env.level(), format.Fourth, "update components and software")
	}
	return nil
}

// planJob makes the job of a new operation at once, if no other update is before it.
// So it keeps the package as it is now, however long the device sleeps.
func (e firmwareWork) planJob(now time.Time, op *operations.Operation, fx *Effects) {
	updates := func(o *operations.Operation) bool { return command.UpdatesFirmware(o.Text) }
	if !updates(op) || e.queue[slices.IndexFunc(e.queue, updates)] != op || e.runningJob() != nil {
		return
	}
	if u := e.lines(op)[0].Firmware; u != nil {
		e.newJob(now, op, u, fx)
	}
}

// runningJob is the job unless it has ended.
func (e firmwareWork) runningJob() *firmware.Job {
	if j := e.job(); j != nil && !j.Ended() {
		return j
	}
	return nil
}

func (e firmwareWork) newJob(now time.Time, op *operations.Operation, u *platform.FirmwareUpdate, fx *Effects) {
	j := &firmware.Job{
		Holder:  firmware.Holder{Tenant: e.reg().Tenant, Endpoint: e.id, Operation: op.ID},
		Package: firmware.Package{Name: u.Name, Version: u.Version, URL: u.URL},
		Force:   u.Force, Token: e.newDownloadToken(),
	}
	if list := e.lines(op)[op.Line].Software; list != nil {
		j.SetList(list)
	} else if named := platform.VersionResourceOf(storedFragments(op.Extra)); named != "" && e.shard.Env.level() >= format.Third {
		j.VersionResource, _ = lwm2m.ParsePath(named) // it was checked when the operation was made
	}
	if old := e.job(); old != nil {
		j.Replace(old)
	}
	e.setJob(j)
	e.tellJob(now, firmware.Created{}, fx)
	if p := e.campaigns().partOf(op.ID); p != nil && p.Terms.AfterRestore && !j.Ended() {
		e.tellJob(now, firmware.MayHaveRun{Version: p.Terms.FirmwareAtBackup}, fx)
	}
}

// startJob takes one step for a line whose turn has come: it makes the job, or starts it.
func (e firmwareWork) startJob(now time.Time, op *operations.Operation, u *platform.FirmwareUpdate, fx *Effects) {
	if j := e.runningJob(); j == nil || j.Operation != op.ID { // see givesWayTo
		e.newJob(now, op, u, fx)
		return
	}
	e.campaigns().permitsJob(now, participation.Begin) // untried has checked that it does
	e.tellJob(now, firmware.Start{}, fx)
}

// runByJob reports that the job carries out the operation's present line.
func (e firmwareWork) runByJob(op *operations.Operation) bool {
	j := e.runningJob()
	return j != nil && j.Operation == op.ID && j.Stage != firmware.Planned
}

// waitsForJob reports an operation that cannot go on before the job has ended: its own,
// another update, and whatever could put another package on the device. The last also waits
// while a package is cleared. All wait while the device restarts.
func (e firmwareWork) waitsForJob(op *operations.Operation) bool {
	if e.awaitsRestart() {
		return true
	}
	j := e.job()
	clears := j != nil && j.Stage == firmware.Cancelled && !j.Dormant()
	if !clears && (j == nil || j.Ended() || j.Operation == op.ID) {
		return e.runByJob(op)
	}
	lines := e.lines(op)
	if op.Line >= len(lines) {
		return false
	}
	line := &lines[op.Line]
	return line.Firmware != nil && !clears && !e.campaigns().givesWayTo(op) || j.Stage != firmware.Planned && e.changesFirmware(line)
}

// awaitsRestart reports a device that the job has told to install or reboot, and that is not back yet.
func (e firmwareWork) awaitsRestart() bool {
	return e.at.Updating && e.shard.handling.now.Before(e.job().RestartsUntil())
}

func (e firmwareWork) changesFirmware(line *command.Line) bool {
	d := &command.Device{Root: e.reg().Objects.Root}
	changes := func(object uint16) bool { return e.job().Uses(object) && line.ChangesObject(d, object) }
	return changes(firmwareObject) || changes(firmware.ComponentObject) || changes(firmware.PackageObject)
}

// reportVerdict answers the job's line, and keeps the last status with the operation.
func (e firmwareWork) reportVerdict(now time.Time, j *firmware.Job, fx *Effects) {
	op := e.active(j.Operation)
	if op == nil {
		e.correctVerdict(now, j, fx)
		return
	}
	e.keepStatus(now, op, j)
	if j.Stage != firmware.Cancelled { // who cancels ends the whole operation
		e.answerLine(now, &lineTask{op: op}, verdictResult(e.lines(op)[op.Line].Text, j), fx)
	}
}

// correctVerdict changes an operation that failed, or was cancelled, for the silence of a device that is back.
// One of several lines keeps its results, and only gets the new status fragment.
func (e firmwareWork) correctVerdict(now time.Time, j *firmware.Job, fx *Effects) {
	op, err := e.stored(j.Operation)
	if err != nil || op.Status != operations.Failed {
		return // it was deleted
	}
	e.keepStatus(now, op, j)
	if lines := e.lines(op); len(lines) == 1 {
		result := verdictResult(lines[0].Text, j)
		op.Line, op.Results, op.Output, op.Failure, op.Faults = 0, "", "", "", false
		if op.Add(result.AppendJSON(nil), result.Text, result.Error, result.OK); result.OK {
			e.setStatus(now, op, operations.Successful, fx)
		}
	}
	op.Updated = now
	e.putOperation(op, fx)
}

func (e firmwareWork) keepStatus(now time.Time, op *operations.Operation, j *firmware.Job) {
	if j.Succeeded() || j.Begun() {
		e.noteDeviceProfile(now, storedFragments(op.Extra), j.Succeeded())
	}
	op.Extra = string(storedFragments(op.Extra).WithFirmwareStatus(j.Status(now, nil)).Append(nil))
}

func verdictResult(line string, j *firmware.Job) command.Result {
	r := command.Result{Line: line, Text: j.Verdict, OK: j.Succeeded()}
	if !r.OK {
		r.Error = j.Verdict
	}
	return r
}

// cancelJob cancels the job of an operation, if it has one. It returns the job if it is too late, so that
// the job continues.
func (e firmwareWork) cancelJob(now time.Time, op *operations.Operation, fx *Effects) (continues *firmware.Job) {
	j := e.runningJob()
	if j == nil || j.Operation != op.ID {
		return nil
	}
	if e.tellJob(now, firmware.Cancel{}, fx); j.Ended() {
		return nil
	}
	return j
}

// cancelOperationsJob cancels the job of an operation that a user wants to end as FAILED. It returns an
// error if the operation must continue, and otherwise a remark to append to the operation's failure reason.
//
// A job that has uninstalled a package has no time limit while its device is silent. Its operation may
// therefore end once the device is unavailable. The job stays, and installs the package if the device returns.
func (e firmwareWork) cancelOperationsJob(now time.Time, op *operations.Operation, fx *Effects) (remark string, err error) {
	switch j := e.cancelJob(now, op, fx); {
	case j == nil:
		return "", nil
	case !j.MadeWay():
		return "", errTooLate
	case !isAway(e.Endpoint, now):
		return "", errUninstalled
	default:
		return strings.TrimSuffix(". "+j.Aftermath(), " ") + " The server will install the new version if the device returns.", nil
	}
}

// dropOperationsJob cancels the job of an operation that a user deletes. If it is too late, the job
// continues without its operation.
func (e firmwareWork) dropOperationsJob(now time.Time, op *operations.Operation, fx *Effects) {
	if j := e.cancelJob(now, op, fx); j != nil && j.MadeWay() {
		e.recordJobEvent(now, fmt.Sprintf("Operation %s was deleted after the device had been told to uninstall the package %s. "+
			"The server still installs the new version.", op.ID, j.UninstalledPackage()), fx)
	}
}

// dropJob deletes the firmware job, if there is one, whatever its stage.
func (e firmwareWork) dropJob(fx *Effects) {
	if j := e.job(); j != nil {
		e.releaseImage(j, fx)
		e.own.firmware, e.at.Updating, e.saveContact = nil, false, true
		fx.Batch.Delete(wire.ClassFirmware, wire.EndpointKey(e.id))
	}
}
