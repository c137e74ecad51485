package campaigns

import (
	"bytes"
	"context"
	"errors"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
	"dormouse/node/service/campaigns/rollout"
)

// This file handles rollouts, which are jobs whose operation updates firmware.

const (
	// keepForRetry is how long the firmware images of a bulk update are kept if some devices failed, so that
	// those devices can be retried. The period starts when the last operation was created.
	keepForRetry = 30 * 24 * time.Hour
	// recountOverdueEvery is how often the results of a finished bulk firmware update are recounted. They can
	// still change, because a device that was counted as failed for staying silent may come back.
	recountOverdueEvery = 10 * time.Minute
)

// updatesIn returns the firmware and software packages that a command text updates.
func updatesIn(text string) (list []platform.FirmwareUpdate) {
	lines, _ := command.ParseBlanked(text) // a malformed command updates nothing
	for _, line := range lines {
		if all := line.Packages(); len(all) > 0 {
			list = append(list, all...)
		} else if line.Firmware != nil { // a software list that only removes packages
			list = append(list, *line.Firmware)
		}
	}
	return list
}

func updatesOf(j *Job) []platform.FirmwareUpdate {
	n, _ := platform.ParsePrototype(j.Prototype) // the prototype was validated when the job was created
	n, _ = n.ForLwM2M()                          // an operation for non-LwM2M agents has no command
	return updatesIn(n.Text)
}

// awaitsCorrection reports whether the results of a bulk firmware update or campaign may still change. For
// example, a device that was counted as failed for staying silent may come back.
func awaitsCorrection(j *Job) bool {
	if j.Campaign != nil {
		return j.Campaign.Tally.MayChange()
	}
	return j.Counts.HasOverdue() && len(updatesOf(j)) > 0
}

// needsImages reports whether the firmware and software packages that a bulk operation installs must be kept,
// because the job has not finished or may still be retried.
func needsImages(j *Job, now time.Time) bool {
	retriable := j.Counts.Of[Failed] > 0 || j.Stop == SelectionFailed
	last := j.NextBatch()
	return j.Step() != Finished || retriable && now.Sub(last) < keepForRetry
}

// Rollout describes a firmware or software package that one of a tenant's bulk operations still needs.
type Rollout struct {
	Tenant   string
	Job      int64
	IsActive bool // the job is no draft, has not finished, and is not being stopped
	Package  platform.FirmwareUpdate
	Planned  int64 // the devices that have no operation yet; at least 1 while devices are being selected
}

var allTenants = []byte{byte(wire.BulkJob)}

// EachRollout calls visit for each firmware or software package that is still needed by a bulk operation
// stored in the shard.
func EachRollout(env *nodeenv.Base, from wire.Reader, shard ids.Shard, now time.Time, visit func(Rollout)) error {
	return EachJob(from, shard, allTenants, mentionsUpdate, func(tenant string, j *Job) {
		if !needsImages(j, now) {
			return
		}
		unsealJob(env, tenant, j)
		r := Rollout{Tenant: tenant, Job: j.ID, IsActive: j.Step() != Finished && j.Stop != Cancelled}
		if c := j.Campaign; c != nil {
			r.IsActive = c.State != rollout.Draft && !c.IsOver()
		}
		switch j.Step() {
		case Selecting:
			r.Planned = 1
		case Creating:
			r.Planned = max(j.Counts.Of[Planned], 1)
		}
		for _, r.Package = range updatesOf(j) {
			visit(r)
		}
	})
}

func mentionsUpdate(record []byte) bool {
	return bytes.Contains(record, []byte(platform.FirmwareFragment)) || bytes.Contains(record, []byte(command.FirmwareUpdate.String())) ||
		bytes.Contains(record, []byte(command.SoftwareUpdate.String())) || bytes.Contains(record, []byte("_Software")) ||
		bytes.Contains(record, []byte(platform.DeviceProfileFragment))
}

// recountOverdue recounts the results of the shard's finished bulk firmware updates and campaigns, because
// devices that were counted as failed for staying silent may have come back. It returns the time at which it
// should run next. It skips jobs older than keepForRetry, which are recounted only when a client reads them
// with [Service.Get].
func (s *Service) recountOverdue(ctx context.Context, at owner.Here) (next time.Time, err error) {
	overdue := map[*Job]string{}
	err = EachJob(s.store.Env.State, at.Shard(), allTenants, func(record []byte) bool { return IsCampaign(record) || mentionsUpdate(record) }, func(tenant string, j *Job) {
		if j.Step() == Finished && awaitsCorrection(j) && time.Since(j.NextBatch()) < keepForRetry {
			overdue[j] = tenant
		}
	})
	for j, tenant := range overdue {
		_, failure := s.In(tenant).recount(ctx, at, j)
		err = errors.Join(err, failure)
	}
	return time.Now().Add(recountOverdueEvery), err
}
