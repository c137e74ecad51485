package firmwarework

import (
	"fmt"
	"strings"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/firmware"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
)

var errTooLate = fmt.Errorf("%w: It is too late to cancel, "+
	"because the device has already been told to install the package. The request will not be repeated", agenda.ErrStatus)

var errUninstalled = fmt.Errorf("%w: It is too late to cancel, "+
	"because the device has already been told to uninstall the previous version of a package. "+
	"The server will install the new version, and skip any further items of the update. "+
	"If the device does not return, cancel again when it is unavailable, or delete the operation", agenda.ErrStatus)

// cancelJob cancels the job of an operation, if it has one. If it is too late for that, the job continues and is
// returned.
func (w Work) cancelJob(now time.Time, op *operations.Operation, fx *agenda.Effects) (continues *firmware.Job) {
	j := w.runningJob()
	if j == nil || j.Operation != op.ID {
		return nil
	}
	w.Tell(now, firmware.Cancel{}, fx)
	if j.Ended() {
		return nil
	}
	return j
}

// CancelOperation cancels the job of an operation that a user wants to end as FAILED. It returns an error if the
// operation must continue, and otherwise a remark to append to the operation's failure reason.
//
// A job that has uninstalled a package has no time limit while its device is silent. Its operation may therefore end
// once the device is unavailable. The job stays, and installs the package if the device returns.
func (w Work) CancelOperation(now time.Time, op *operations.Operation, isUnavailable bool, fx *agenda.Effects,
) (remark string, err error) {
	j := w.cancelJob(now, op, fx)
	switch {
	case j == nil:
		return "", nil
	case !j.MadeWay():
		return "", errTooLate
	case !isUnavailable:
		return "", errUninstalled
	}
	aftermath := strings.TrimSuffix(". "+j.Aftermath(), " ")
	return aftermath + " The server will install the new version if the device returns.", nil
}

// OperationDeleted cancels the job of an operation that a user deletes. If it is too late, the job continues without its
// operation.
func (w Work) OperationDeleted(now time.Time, op *operations.Operation, fx *agenda.Effects) {
	j := w.cancelJob(now, op, fx)
	if j != nil && j.MadeWay() {
		text := fmt.Sprintf("Operation %s was deleted after the device had been told to uninstall the package %s. "+
			"The server still installs the new version.", op.ID, j.UninstalledPackage())
		w.recordEvent(now, text, fx)
	}
}

// DropJob deletes the job, if there is one, whatever its stage.
func (w Work) DropJob(fx *agenda.Effects) {
	if j := w.Job(); j != nil {
		w.releaseImage(j, fx)
		w.deleteJob(fx)
	}
}

// LeaveTenant drops the job of a device that moves to another tenant, and stops the job's request. In the job's place it
// leaves what the next tenant needs: a note of a push that broke off, or a Read of the packages. It returns the job's
// operation and its Job.Aftermath.
func (w Work) LeaveTenant(now time.Time, fx *agenda.Effects) (op ids.Operation, aftermath string) {
	w.host.StopRequest(now)
	j := w.Job()
	if j == nil {
		return 0, ""
	}
	w.DropJob(fx)
	if next := j.NewFollowUp(now); next != nil {
		w.setJob(next)
	} else if j.HasLeftover() {
		w.noteBrokenPush(now, fx)
	}
	return j.Operation, j.Aftermath()
}
