package backup

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/connector"
	"dormouse/actors/endpoint"
	"dormouse/actors/firmware"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/wire"
	"dormouse/internal/util/msgcode"
	"dormouse/node/service/campaigns"
)

// The adjustments in this file end queued work that is not safe to repeat after a restore. The rules
// are in repeat.go.

// adjustOperation marks a restored, queued device operation as failed, because it may already have run since the
// backup. The operation stays queued if it may run twice, or if the option RerunOperations is set.
func (r *restore) adjustOperation(shard ids.Shard, key, _ []byte) error {
	op, err := r.readOperation(shard, key[len(key)/2:]) // the operation's key follows the endpoint ID
	if op == nil {
		return err
	}
	stays := r.RerunOperations || op.Retry
	if !stays {
		if stays, err = r.mayContinue(shard, op); err != nil {
			return err
		}
	}
	if stays {
		if !op.ExpiresAt().IsZero() {
			op.MarkRestored()
			operations.Save(r.batch(shard), op)
		}
		r.counts.Operations++
		return nil
	}
	j, err := firmware.Load(r.store, r.store.Shards(), op.Endpoint)
	if err != nil {
		return err
	}
	op.Status = operations.Failed
	op.Updated = r.Now
	op.SetFailure(r.mayHaveRunReason())
	op.FailureCode = msgcode.AnswerUnknown
	if j != nil && j.Operation == op.ID && j.Aftermath() != "" {
		op.Failure += ". " + j.Aftermath()
	}
	operations.Save(r.batch(shard), op)
	if command.UpdatesFirmware(op.Text) {
		r.endedUpdates[op.Endpoint] = append(r.endedUpdates[op.Endpoint], op.Text)
	}
	r.counts.OperationsFailed++
	return nil
}

// readOperation reads an operation from the restored store. It returns nil if the operation does not
// exist.
func (r *restore) readOperation(shard ids.Shard, key []byte) (*operations.Operation, error) {
	raw, found, err := r.store.Get(shard, wire.ClassOperation, key, nil)
	if err != nil || !found {
		return nil, err
	}
	return operations.Parse(raw)
}

// mayContinue reports whether a restored operation can safely be resumed, which means that finishing it
// cannot repeat a side effect on the device.
func (r *restore) mayContinue(shard ids.Shard, op *operations.Operation) (bool, error) {
	// A device without a contact record is managed by an agent, and only the agent knows what the
	// operation does.
	if _, isLwM2M, err := r.store.Get(shard, wire.ClassContact, wire.EndpointKey(op.Endpoint), nil); !isLwM2M {
		return false, err
	}
	j, err := firmware.Load(r.store, r.store.Shards(), op.Endpoint)
	if err != nil || j == nil || j.Operation != op.ID || j.Ended() {
		return mayRepeatCommand(op.Text, op.Line), err
	}
	// A user may have cancelled the update since the backup. Only a campaign waits for a user before it continues.
	isCampaigns, err := endpoint.IsCampaignOperation(r.store, shard, op.Endpoint, op.ID)
	if err != nil || j.Cancellable() && !isCampaigns {
		return false, err
	}
	version, err := r.firmwareVersion(shard, j) // the firmware job is executing the current line
	return j.CanDetectRepeat(version) && mayRepeatCommand(op.Text, op.Line+1), err
}

// firmwareVersion returns the last known version of the firmware that the update j replaces. It returns "" if the
// version is unknown or the device has no LwM2M Firmware Update object.
func (r *restore) firmwareVersion(shard ids.Shard, j *firmware.Job) (string, error) {
	raw, found, err := r.store.Get(shard, wire.ClassRegistration, wire.EndpointKey(j.Endpoint), nil)
	if err != nil || !found {
		return "", err
	}
	registration, err := endpoint.ParseRegistration(raw)
	if err != nil {
		return "", err
	}
	// Without that object, the package would be installed as a separate firmware component.
	if !slices.ContainsFunc(registration.Objects.Objects, func(o link.Object) bool { return o.Path.Object() == firmware.FirmwareObject }) {
		return "", nil
	}
	raw, found, err = r.store.Get(shard, wire.ClassValue, wire.ValueKey(j.Endpoint, j.VersionPath()), nil)
	if err != nil || !found {
		return "", err
	}
	last, err := endpoint.ParseLastValue(raw)
	return firmware.VersionText(last.Value), err
}

// mayHaveRunReason returns the failure reason that a restore gives to operations and jobs that the old cluster may
// have carried out after the backup was taken.
func (r *restore) mayHaveRunReason() string {
	if r.isSalvage {
		return "outcome unknown: the server's data was salvaged after damage, and the command may already have run"
	}
	return fmt.Sprintf("outcome unknown: the server was restored from its backup of %s, and the command may have run since",
		r.backup.Time.Format(time.RFC3339))
}

// adjustFirmwareJob resumes or abandons a firmware update that was in progress when the backup was taken. It must run
// after [restore.adjustOperation], which decides whether the update is safe to continue.
func (r *restore) adjustFirmwareJob(shard ids.Shard, key, value []byte) error {
	j, err := firmware.Parse(value)
	if err != nil {
		return err
	}
	op, err := r.readOperation(shard, wire.OperationKey(j.Operation))
	version, unread := r.firmwareVersion(shard, j)
	if err = cmp.Or(err, unread); err != nil {
		return err
	}
	followUp := j.NewFollowUp(r.Now)
	j.Handle(r.Now, nil, firmware.Restored{})
	switch {
	case j.Ended(), r.RerunOperations, op != nil && op.Retry:
	case op != nil && !op.Status.Ended():
		j.Handle(r.Now, nil, firmware.MayHaveRun{Version: version})
	case op == nil && j.CanDetectRepeat(version): // a user deleted the operation during the installation
	case followUp != nil: // it reads the packages, so that the software list shows the outcome
		j = followUp
	case j.HasLeftover():
		j = firmware.NewLeftover(firmware.Holder{Endpoint: j.Endpoint})
	default:
		r.batch(shard).Delete(wire.ClassFirmware, key)
		return nil
	}
	r.batch(shard).Put(wire.ClassFirmware, key, j.Append(nil))
	return nil
}

// adjustConnectorJob marks a restored, unfinished device import or maintenance job as failed, because it may have run
// since the backup. The job stays queued if it may run twice, or if the option RerunOperations is set.
func (r *restore) adjustConnectorJob(shard ids.Shard, key, value []byte) error {
	j, err := connector.ParseJob(value)
	if err != nil || j.State != connector.Waiting {
		return err
	}
	op, err := r.readOperation(shard, key)
	if op == nil {
		return err
	}
	if r.RerunOperations || op.Retry || mayRepeatConnectorJob(j, op.Text) {
		r.counts.Operations++
		return nil
	}
	j.End(op, r.mayHaveRunReason())
	op.Updated = r.Now
	op.FailureCode = msgcode.AnswerUnknown
	b := r.batch(shard)
	b.Put(wire.ClassJob, key, j.Append(nil))
	operations.Save(b, op)
	b.DeleteRange(wire.ClassPiece, connector.FileKey(op.ID, 0), connector.ResultKey(op.ID, 0)) // the file may contain keys
	r.counts.OperationsFailed++
	return nil
}

// adjustBulkOperation stops a restored bulk operation, or pauses a restored campaign, if it could send a
// command with a side effect to devices a second time.
func (r *restore) adjustBulkOperation(shard ids.Shard, key, value []byte) error {
	stopped, err := campaigns.StopRestored(key, value, r.Now, r.mayHaveRunReason(), func(prototype json.RawMessage) bool {
		return r.RerunOperations || mayRepeatPrototype(prototype)
	})
	if stopped != nil {
		r.batch(shard).Put(wire.ClassBulk, key, stopped)
		if campaigns.IsCampaign(stopped) {
			r.counts.CampaignsPaused++
		} else {
			r.counts.BulkStopped++
		}
	}
	return err
}
