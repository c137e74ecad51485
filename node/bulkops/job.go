package bulkops

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/backend"
	"dormouse/node/internal/campaigns/campaign"
	"dormouse/node/owner"
)

const (
	// minRamp is the least time between two operations of a job, on average.
	minRamp = time.Millisecond
	// batchTime is how far ahead of the ramp operations are created, to share a commit.
	batchTime = 100 * time.Millisecond
)

// job is the record of a bulk operation. Its methods are pure.
type job struct {
	ID        int64                  `json:"id"` // counts from 1 in each tenant
	Created   time.Time              `json:"created"`
	Creator   string                 `json:"creator,omitempty"`
	Key       backend.IdempotencyKey `json:"key,omitzero"`
	Selection platform.BulkSelection `json:"selection"`
	Start     time.Time              `json:"start"`
	Ramp      float64                `json:"ramp,omitempty"`
	Prototype json.RawMessage        `json:"prototype"`
	Note      string                 `json:"note,omitempty"`
	Secrets   model.Secrets          `json:"secrets,omitempty"` // of uploaded definitions, which the prototype writes

	Selected bool        `json:"selected,omitempty"` // all targets are written
	Shards   []ids.Shard `json:"shards,omitempty"`   // that have targets, ascending
	Due      time.Time   `json:"due,omitzero"`       // of the next batch; zero before the first
	Counts   counts      `json:"counts,omitzero"`
	Stop     stopReason  `json:"stop,omitempty"`
	Stopped  bool        `json:"stopped,omitempty"` // every shard has carried Stop out
	Failure  string      `json:"failure,omitempty"`
	Deleted  bool        `json:"deleted,omitempty"` // hidden from lists

	// Campaign is nil for a plain bulk operation. A campaign follows it alone; see mirrorCampaign.
	Campaign *campaign.Course `json:"campaign,omitempty"`
	// Alarmed is the time of the campaign's pause for which an alarm is open.
	Alarmed time.Time `json:"alarmed,omitzero"`
}

// stopReason says why a job creates no more operations.
type stopReason string

const (
	cancelled       stopReason = "cancelled" // its PENDING operations and its firmware updates are cancelled, too
	replaced        stopReason = "replaced"
	selectionFailed stopReason = "failed"
)

// step is what a job needs next.
type step int

const (
	selecting step = iota
	stopping
	creating
	watching // until all operations have ended
	finished
)

func (j *job) step() step {
	switch {
	case j.Campaign != nil:
		return j.campaignStep()
	case j.Stop != "" && !j.Stopped:
		return stopping
	case !j.Selected:
		return selecting
	case j.Counts.Of[planned] > 0 && j.Stop == "":
		return creating
	case j.Counts.Of[pending]+j.Counts.Of[executing] > 0:
		return watching
	case !j.begun() && j.Stop == "": // without devices, it still waits for its start
		return creating
	}
	return finished
}

func (j *job) begun() bool { return !j.Due.IsZero() }

// nextBatch is when operations may be created.
func (j *job) nextBatch() time.Time {
	if j.begun() {
		return j.Due
	}
	return j.Start
}

// takeBatch returns how many operations may be created now, and moves Due behind them. Time
// that was lost is not made up for: devices get no burst after an outage.
func (j *job) takeBatch(now time.Time) int {
	if j.step() != creating || now.Before(j.nextBatch()) {
		return 0
	}
	ramp := max(time.Duration(j.Ramp*float64(time.Second)), minRamp)
	n := max(batchTime/ramp, 1)
	j.Due = now.Add(n * ramp)
	return int(n)
}

// apply takes over what a request names, but for the devices.
func (j *job) apply(r *platform.BulkRequest) {
	if !r.Start.IsZero() {
		j.Start = r.Start.UTC().Truncate(time.Millisecond)
	}
	if r.Ramp != nil {
		j.Ramp = *r.Ramp
	}
	if r.Prototype != nil {
		j.Prototype = r.Prototype
	}
	if r.Note != nil {
		j.Note = *r.Note
	}
}

func (j *job) status() string {
	switch {
	case j.Deleted:
		return platform.BulkDeleted
	case j.step() >= watching:
		return platform.BulkCompleted
	case j.begun():
		return platform.BulkInProgress
	}
	return platform.BulkActive
}

func (j *job) generalStatus() string {
	over, failures := j.step() == finished, j.Counts.Of[failed] > 0
	switch {
	case j.Stop == cancelled, j.Stop == replaced:
		return platform.BulkCanceled
	case j.Stop == selectionFailed, over && failures:
		return platform.BulkFailed
	case over:
		return platform.BulkSuccessful
	case !j.begun():
		return platform.BulkScheduled
	case failures:
		return platform.BulkExecutingWithError
	}
	return platform.BulkExecuting
}

// show is the job in the shape of the API.
func (j *job) show() platform.BulkOperation {
	n := &j.Counts.Of
	p := platform.BulkProgress{Pending: n[planned] + n[pending], Executing: n[executing], Successful: n[successful], Failed: n[failed]}
	p.All = p.Pending + p.Executing + p.Successful + p.Failed
	b := platform.BulkOperation{
		ID: j.ID, FailedParent: j.Selection.FailedParent, Replaces: j.Selection.Replaces, Filter: j.Selection.Filter,
		Start: platform.Timestamp{Time: j.Start}, Ramp: j.Ramp, Prototype: j.Prototype, Note: j.Note,
		Status: j.status(), GeneralStatus: j.generalStatus(), Progress: p,
		Created: platform.Timestamp{Time: j.Created}, Creator: j.Creator,
		Details: platform.BulkDetails{
			Selecting: !j.Selected, Finished: j.step() == finished, Reasons: j.Counts.Reasons, Failure: j.Failure,
			Planned: n[planned], Skipped: n[skipped], Removed: n[removed],
		},
	}
	if j.Campaign != nil {
		b.Details.Campaign = true
	}
	if j.Selection.Group != 0 {
		b.Group = j.Selection.Group.String()
	}
	return b
}

// The first byte of jobs and targets. That of a campaign differs, so that an older node cannot
// take it for a plain job and send it to all devices.
const (
	recordVersion   = 1
	campaignVersion = 2
)

func (j *job) version() byte {
	if j.Campaign != nil {
		return campaignVersion
	}
	return recordVersion
}

// record is version(1) finished(1) JSON. The second byte spares Run the JSON.
func (j *job) record() ([]byte, error) {
	head := []byte{j.version(), 0}
	if j.Campaign != nil {
		j.mirrorCampaign()
	}
	if j.step() == finished {
		head[1] = 1
	}
	return owner.Encode(head, j)
}

func isFinished(record []byte) bool { return len(record) > 1 && record[1] == 1 }

// IsCampaign reports whether a stored job is a campaign.
func IsCampaign(record []byte) bool { return len(record) > 0 && record[0] == campaignVersion }

func parseJob(record []byte) (*job, error) {
	j := new(job)
	if len(record) < 2 || json.Unmarshal(record[2:], j) != nil || record[0] != j.version() {
		return nil, fmt.Errorf("bulkops: the record of a job: %w", wire.ErrFields)
	}
	return j, nil
}

// IsDeleted reports whether a stored job is one that its tenant has deleted.
func IsDeleted(record []byte) bool {
	j, err := parseJob(record)
	return err == nil && j.Deleted
}

// jobName tells a job from those of all tenants.
type jobName struct {
	tenant string
	id     int64
}

func parseJobKey(key []byte) (name jobName, ok bool) {
	end := len(key) - 8
	if end < 2 {
		return name, false
	}
	return jobName{string(key[1 : end-1]), int64(binary.BigEndian.Uint64(key[end:]))}, true
}
