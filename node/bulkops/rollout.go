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
		if line.Firmware != nil {
			list = append(list, *line.Firmware)
		}
	}
	return list
}

func (j *job) updates() []platform.FirmwareUpdate {
	n, _ := platform.ParsePrototype(j.Prototype) // it was checked at the creation
	n, _ = n.ForLwM2M()                          // one for agents has no command
	return updatesIn(n.Text)
}

// awaitsCorrection reports a rollout or a campaign with devices that may return and correct their verdict.
func (j *job) awaitsCorrection() bool {
	if j.Campaign != nil {
		return j.Campaign.Tally.MayChange()
	}
	return j.Counts.hasOverdue() && len(j.updates()) > 0
}

// needsImages reports that the job, or a retry of it, may still ask for its packages.
func (j *job) needsImages(now time.Time) bool {
	retriable := j.Counts.Of[failed] > 0 || j.Stop == selectionFailed
	last := j.nextBatch()
	return j.step() != finished || retriable && now.Sub(last) < keepForRetry
}

// Rollout is a package that a bulk operation needs.
type Rollout struct {
	Tenant  string
	Package platform.FirmwareUpdate
	Planned int64 // devices that are still to get their operation; at least 1 while they are looked up
}

// EachRollout visits the packages that the bulk operations of a shard need. It needs format level 2.
func EachRollout(from endpoint.State, shard ids.Shard, now time.Time, visit func(Rollout)) error {
	return eachJob(from, shard, mentionsUpdate, func(tenant string, j *job) {
		if !j.needsImages(now) {
			return
		}
		r := Rollout{Tenant: tenant}
		switch j.step() {
		case selecting:
			r.Planned = 1
		case creating:
			r.Planned = max(j.Counts.Of[planned], 1)
		}
		for _, r.Package = range j.updates() {
			visit(r)
		}
	})
}

func mentionsUpdate(record []byte) bool {
	return bytes.Contains(record, []byte(platform.FirmwareFragment)) || bytes.Contains(record, []byte(command.FirmwareUpdate.String()))
}

// eachJob visits the jobs of a shard whose records are wanted.
func eachJob(from endpoint.State, shard ids.Shard, wanted func(record []byte) bool, visit func(tenant string, j *job)) (err error) {
	prefix := []byte{byte(wire.BulkJob)}
	scanned := from.Scan(shard, wire.ClassBulk, prefix, wire.PrefixEnd(prefix), false, func(key, record []byte) bool {
		name, ok := parseJobKey(key)
		if !ok || !wanted(record) {
			return true
		}
		var j *job
		if j, err = parseJob(record); err == nil {
			visit(name.tenant, j)
		}
		return err == nil
	})
	return errors.Join(scanned, err)
}

// recountOverdue counts the finished rollouts of a shard whose verdicts may have been corrected.
// It leaves old ones to Get.
func (s *Service) recountOverdue(ctx context.Context, at owner.Here) (next time.Time, err error) {
	overdue := map[*job]string{}
	err = eachJob(s.env.State, at.Shard(), func(record []byte) bool { return IsCampaign(record) || mentionsUpdate(record) }, func(tenant string, j *job) {
		if j.step() == finished && j.awaitsCorrection() && time.Since(j.nextBatch()) < keepForRetry {
			overdue[j] = tenant
		}
	})
	for j, tenant := range overdue {
		_, failure := s.In(tenant).recount(ctx, at, j)
		err = errors.Join(err, failure)
	}
	return time.Now().Add(recountOverdueEvery), err
}
