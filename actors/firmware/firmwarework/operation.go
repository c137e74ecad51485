package firmwarework

import (
	"errors"
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/command"
	"dormouse/actors/firmware"
	"dormouse/actors/operations"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
)

// A job carries out a line `fwupdate` or `swupdate` of an operation. The operation is EXECUTING from the device's first
// response until the job has its outcome, even while the device sleeps. Newer operations proceed whenever the job waits,
// except during a push or a restart.

// CheckLines rejects a command with an update if the node cannot run updates.
func (w Work) CheckLines(lines []command.Line) error {
	if w.host.Images() == nil && slices.ContainsFunc(lines, func(l command.Line) bool { return l.Firmware != nil }) {
		return errors.New("firmware updates are not available on this node")
	}
	return nil
}

// PlanJob creates the job of a new operation at once, unless another update is ahead of it. The job then keeps the
// package as it is now, however long the device sleeps.
func (w Work) PlanJob(now time.Time, op *operations.Operation, fx *agenda.Effects) {
	isUpdate := func(o *operations.Operation) bool { return command.UpdatesFirmware(o.Text) }
	if !isUpdate(op) {
		return
	}
	queue := w.host.Operations().Unfinished()
	if queue[slices.IndexFunc(queue, isUpdate)] != op || w.runningJob() != nil {
		return
	}
	if u := w.host.Operations().Lines(op)[0].Firmware; u != nil {
		w.createJob(now, op, u, fx)
	}
}

// StartJob takes one step for an update whose turn has come: it creates the job, or else starts it.
func (w Work) StartJob(now time.Time, op *operations.Operation, u *platform.FirmwareUpdate, fx *agenda.Effects) {
	j := w.runningJob()
	if j == nil || j.Operation != op.ID { // see Campaigns.JobYieldsTo
		w.createJob(now, op, u, fx)
		return
	}
	w.host.Campaigns().JobStarts(now, j) // without a permit, the operation would not have got its turn
	w.Tell(now, firmware.Start{}, fx)
}

func (w Work) createJob(now time.Time, op *operations.Operation, u *platform.FirmwareUpdate, fx *agenda.Effects) {
	j := &firmware.Job{
		Holder:  firmware.Holder{Tenant: w.host.Facts().Tenant, Endpoint: w.host.ID(), Operation: op.ID},
		Package: firmware.Package{Name: u.Name, Version: u.Version, URL: u.URL},
		Force:   u.Force, Token: w.newDownloadToken(),
	}
	if list := w.host.Operations().Lines(op)[op.Line].Software; list != nil {
		j.SetList(list)
	} else if named := platform.VersionResourceOf(fragmentsOf(op)); named != "" {
		j.VersionResource, _ = lwm2m.ParsePath(named) // it was checked when the operation was created
	}
	if old := w.Job(); old != nil {
		j.Replace(old)
	}
	w.setJob(j)
	w.Tell(now, firmware.Created{}, fx)
	if terms := w.host.Campaigns().Terms(op.ID); terms != nil && terms.AfterRestore && !j.Ended() {
		w.Tell(now, firmware.MayHaveRun{Version: terms.FirmwareAtBackup}, fx)
	}
}

// fragmentsOf returns the fragments that an operation has besides its command.
func fragmentsOf(op *operations.Operation) platform.Fragments {
	f, _ := platform.ParseFragments([]byte(op.Extra)) // they were checked before they were stored
	return f
}

// IsRunning reports whether the job is carrying out the current line of an operation.
func (w Work) IsRunning(op *operations.Operation) bool {
	j := w.runningJob()
	return j != nil && j.Operation == op.ID && j.Stage != firmware.Planned
}

// HoldsOperation reports whether an operation must wait for the job to end. That applies to the job's own operation, to
// another update, and to any command that could put another package on the device. Such a command also waits while a
// cancelled job clears its package. All operations wait while the device restarts.
func (w Work) HoldsOperation(now time.Time, op *operations.Operation) bool {
	if w.AwaitsRestart(now) {
		return true
	}
	j := w.Job()
	isClearing := j != nil && j.Stage == firmware.Cancelled && !j.Dormant()
	if !isClearing && (j == nil || j.Ended() || j.Operation == op.ID) {
		return w.IsRunning(op)
	}
	lines := w.host.Operations().Lines(op)
	if op.Line >= len(lines) {
		return false
	}
	line := &lines[op.Line]
	if line.Firmware != nil && !isClearing && !w.host.Campaigns().JobYieldsTo(op) {
		return true
	}
	return j.Stage != firmware.Planned && interferes(line, j, w.host.Facts().Objects.Root)
}

// AwaitsRestart reports whether the job has told the device to install or to reboot, and the device is not back yet.
func (w Work) AwaitsRestart(now time.Time) bool {
	return w.host.HasJob() && now.Before(w.Job().RestartsUntil())
}

// interferes reports whether a line changes an object that the job uses. root is the device's root path.
func interferes(line *command.Line, j *firmware.Job, root string) bool {
	d := &command.Device{Root: root}
	changes := func(object uint16) bool { return j.Uses(object) && line.ChangesObject(d, object) }
	return changes(firmware.FirmwareObject) || changes(firmware.ComponentObject) || changes(firmware.PackageObject)
}
