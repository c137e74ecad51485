package updates

import (
	"time"

	"dormouse/actors/command"
	"dormouse/actors/firmware"
	"dormouse/actors/operations"
	"dormouse/codec/platform"
	"dormouse/node/core/present"
	"dormouse/node/service/inventory"
)

// AddStatus adds the progress of an unfinished firmware update op to p, the operation's API representation. It does
// nothing for other operations. If the device is still installing an older update, it gives that as the reason why p
// is waiting. The function explain says why the device does not get its next request at the moment.
func AddStatus(r inventory.Reader, p *platform.Operation, op *operations.Operation, d *present.Device, now time.Time,
	explain func() (*platform.Waiting, error)) error {
	if !d.Contact.Updating || op.Status.Ended() || !command.UpdatesFirmware(op.Text) {
		return nil
	}
	job, err := firmware.Load(r.State, r.Env.Shards, d.ID)
	if err != nil || job == nil {
		return err
	}
	if job.Operation != op.ID {
		if w := p.Waiting; w != nil && w.Reason == platform.WaitsForStart && !job.Ended() { // the running job's operation was deleted
			w.Reason = platform.WaitsForTurn
			w.Text = "The device is still installing an earlier firmware update."
		}
		return nil
	}
	waiting := p.Waiting
	if waiting == nil || job.Stage != firmware.Planned {
		waiting, err = explain()
		if err != nil {
			return err
		}
	}
	if waiting.Reason == platform.WaitsForStart {
		waiting = nil
	}
	p.Fragments = p.Fragments.WithFirmwareStatus(job.Status(now, waiting))
	return nil
}
