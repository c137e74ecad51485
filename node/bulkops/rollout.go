package bulkops

import (
	"bytes"
	"context"
	"errors"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/internal/campaigns/jobs"
	"dormouse/node/owner"
)

// A rollout is a job whose operation updates firmware.

const (
	// keepForRetry is how long the bytes of a rollout with failures are kept after its last
	// operation was created.
	keepForRetry = 30 * 24 * time.Hour
	// recountOverdueEvery is how often a finished rollout is counted while silent devices may return.
	recountOverdueEvery = 10 * time.Minute
)

// updatesIn are the firmware updates of a command.
func updatesIn(text string) (list []platform.FirmwareUpdate) {
	lines, _ := command.Parse(text) // a malformed one updates nothing
	for _, line := range lines {
		if all := line.Packages(); len(all) > 0 {
			list = append(list, all...)
		} else if line.Firmware != nil { // a list that only removes
			list = append(list, *line.Firmware)
		}
	}
	return list
}

func updatesOf(j *jobs.Job) []platform.FirmwareUpdate {
	n, _ := platform.ParsePrototype(j.Prototype) // it was checked at the creation
	n, _ = n.ForLwM2M()                          // one for agents has no command
	return updatesIn(n.Text)
}

// awaitsCorrection reports a rollout or a campaign with devices that may return and correct their verdict.
func awaitsCorrection(j *jobs.Job) bool {
	if j.Campaign != nil {
		return j.Campaign.Tally.MayChange()
	}
	return j.Counts.HasOverdue() && len(updatesOf(j)) > 0
}

// needsImages reports that the job, or a retry of it, may still ask for its packages.
func needsImages(j *jobs.Job, now time.Time) bool {
	retriable := j.Counts.Of[jobs.Failed] > 0 || j.Stop == jobs.SelectionFailed
	last := j.NextBatch()
	return j.Step() != jobs.Finished || retriable && now.Sub(last) < keepForRetry
}

// Rollout is a package that a bulk operation needs.
type Rollout struct {
	Tenant  string
	Package platform.FirmwareUpdate
	Planned int64 // devices that are still to get their operation; at least 1 while they are looked up
}

var allTenants = []byte{byte(wire.BulkJob)}

// EachRollout visits the packages that the bulk operations of a shard need. It needs format level 2.
func EachRollout(from endpoint.State, shard ids.Shard, now time.Time, visit func(Rollout)) error {
	return jobs.Each(from, shard, allTenants, mentionsUpdate, func(tenant string, j *jobs.Job) {
		if !needsImages(j, now) {
			return
		}
		r := Rollout{Tenant: tenant}
		switch j.Step() {
		case jobs.Selecting:
			r.Planned = 1
		case jobs.Creating:
			r.Planned = max(j.Counts.Of[jobs.Planned], 1)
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

// recountOverdue counts the finished rollouts of a shard whose verdicts may have been corrected.
// It leaves old ones to Get.
func (s *Service) recountOverdue(ctx context.Context, at owner.Here) (next time.Time, err error) {
	overdue := map[*jobs.Job]string{}
	err = jobs.Each(s.store.Env.State, at.Shard(), allTenants, func(record []byte) bool { return IsCampaign(record) || mentionsUpdate(record) }, func(tenant string, j *jobs.Job) {
		if j.Step() == jobs.Finished && awaitsCorrection(j) && time.Since(j.NextBatch()) < keepForRetry {
			overdue[j] = tenant
		}
	})
	for j, tenant := range overdue {
		_, failure := s.In(tenant).recount(ctx, at, j)
		err = errors.Join(err, failure)
	}
	return time.Now().Add(recountOverdueEvery), err
}
