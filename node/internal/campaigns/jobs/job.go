package jobs

import (
	"bytes"
	"cmp"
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

// Job is the record of a bulk operation. Its methods are pure.
type Job struct {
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
	Counts   Counts      `json:"counts,omitzero"`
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
	Cancelled       stopReason = "cancelled" // its PENDING operations and its firmware updates are cancelled, too
	Replaced        stopReason = "replaced"
	SelectionFailed stopReason = "failed"
)

type step int

const (
	Selecting step = iota
	Stopping
	Creating
	Watching // until all operations have ended
	Finished
)

// Step is what the job needs next.
func (j *Job) Step() step {
	switch {
	case j.Campaign != nil:
		return j.campaignStep()
	case j.Stop != "" && !j.Stopped:
		return Stopping
	case !j.Selected:
		return Selecting
	case j.Counts.Of[Planned] > 0 && j.Stop == "":
		return Creating
	case j.Counts.Of[Pending]+j.Counts.Of[Executing] > 0:
		return Watching
	case !j.Begun() && j.Stop == "": // without devices, it still waits for its start
		return Creating
	}
	return Finished
}

// Begun reports that the first batch was due.
func (j *Job) Begun() bool { return !j.Due.IsZero() }

// NextBatch is when operations may be created.
func (j *Job) NextBatch() time.Time {
	if j.Begun() {
		return j.Due
	}
	return j.Start
}

// TakeBatch returns how many operations may be created now, and moves Due behind them. Time
// that was lost is not made up for: devices get no burst after an outage.
func (j *Job) TakeBatch(now time.Time) int {
	if j.Step() != Creating || now.Before(j.NextBatch()) {
		return 0
	}
	ramp := max(time.Duration(j.Ramp*float64(time.Second)), minRamp)
	n := max(batchTime/ramp, 1)
	j.Due = now.Add(n * ramp)
	return int(n)
}

// Apply takes over what a request names, but for the devices.
func (j *Job) Apply(r *platform.BulkRequest) {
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

func (j *Job) status() string {
	switch {
	case j.Deleted:
		return platform.BulkDeleted
	case j.Step() >= Watching:
		return platform.BulkCompleted
	case j.Begun():
		return platform.BulkInProgress
	}
	return platform.BulkActive
}

// GeneralStatus is that of the API.
func (j *Job) GeneralStatus() string {
	over, failures := j.Step() == Finished, j.Counts.Of[Failed] > 0
	switch {
	case j.Stop == Cancelled, j.Stop == Replaced:
		return platform.BulkCanceled
	case j.Stop == SelectionFailed, over && failures:
		return platform.BulkFailed
	case over:
		return platform.BulkSuccessful
	case !j.Begun():
		return platform.BulkScheduled
	case failures:
		return platform.BulkExecutingWithError
	}
	return platform.BulkExecuting
}

// Show is the job in the shape of the API.
func (j *Job) Show() platform.BulkOperation {
	n := &j.Counts.Of
	p := platform.BulkProgress{Pending: n[Planned] + n[Pending], Executing: n[Executing], Successful: n[Successful], Failed: n[Failed]}
	p.All = p.Pending + p.Executing + p.Successful + p.Failed
	b := platform.BulkOperation{
		ID: j.ID, FailedParent: j.Selection.FailedParent, Replaces: j.Selection.Replaces, Filter: j.Selection.Filter,
		Start: platform.Timestamp{Time: j.Start}, Ramp: j.Ramp, Prototype: j.Prototype, Note: j.Note,
		Status: j.status(), GeneralStatus: j.GeneralStatus(), Progress: p,
		Created: platform.Timestamp{Time: j.Created}, Creator: j.Creator,
		Details: platform.BulkDetails{
			Selecting: !j.Selected, Finished: j.Step() == Finished, Reasons: j.Counts.Reasons, Failure: j.Failure,
			Planned: n[Planned], Skipped: n[Skipped], Removed: n[Removed],
		},
	}
	b.Details.Campaign = j.Campaign != nil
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

func (j *Job) version() byte {
	if j.Campaign != nil {
		return campaignVersion
	}
	return recordVersion
}

// Record is version(1) finished(1) JSON. The second byte spares Run the JSON.
func (j *Job) Record() ([]byte, error) {
	head := []byte{j.version(), 0}
	if j.Campaign != nil {
		j.mirrorCampaign()
	}
	if j.Step() == Finished {
		head[1] = 1
	}
	return owner.Encode(head, j)
}

// IsFinished reports whether a stored job needs no worker.
func IsFinished(record []byte) bool { return len(record) > 1 && record[1] == 1 }

// IsCampaign reports whether a stored job is a campaign.
func IsCampaign(record []byte) bool { return len(record) > 0 && record[0] == campaignVersion }

// Parse reads a Record.
func Parse(record []byte) (*Job, error) {
	j := new(Job)
	if len(record) < 2 || json.Unmarshal(record[2:], j) != nil || record[0] != j.version() {
		return nil, fmt.Errorf("bulkops: the record of a job: %w", wire.ErrFields)
	}
	return j, nil
}

// IsDeleted reports whether a stored job is one that its tenant has deleted.
func IsDeleted(record []byte) bool {
	j, err := Parse(record)
	return err == nil && j.Deleted
}

// ParseKey returns the tenant and the ID from the key of a job or of a tally.
func ParseKey(key []byte) (tenant string, id int64, ok bool) {
	end := len(key) - 8
	if end < 2 {
		return "", 0, false
	}
	return string(key[1 : end-1]), int64(binary.BigEndian.Uint64(key[end:])), true
}

func (j *Job) campaignStep() step {
	switch c := j.Campaign; {
	case c.State == campaign.Ended && len(c.Sweeps) == 0 && j.Alarmed.IsZero():
		return Finished
	case c.IsOver():
		return Watching
	case !c.Selected:
		return Selecting
	case c.Tally.All().Unjoined > 0, c.Plan.Targets.Dynamic:
		return Creating
	}
	return Watching
}

// mirrorCampaign sets the fields of a plain job from the course, before each write.
func (j *Job) mirrorCampaign() {
	c := j.Campaign
	j.Selection, j.Note = c.Plan.Selection(), c.Plan.Name
	j.Selection.Devices = nil
	j.Start, j.Due = cmp.Or(c.Started, c.Plan.Start, j.Created), cmp.Or(c.Ended, c.Started)
	j.Ramp = 60 / float64(c.Plan.Limits.StartsPerMinute)
	j.Selected, j.Deleted, j.Failure = c.Selected, c.Removed, c.Failure
	j.Stop = map[campaign.Outcome]stopReason{campaign.Stopped: Cancelled, campaign.OutOfTime: Cancelled, campaign.Broken: SelectionFailed}[c.Outcome]
	j.Counts = Counts{}
	for s, n := range c.Tally.All().Of {
		j.Counts.Of[PlainStates[s]] += n
	}
	for cause, n := range c.Tally.Bad {
		text, _ := cause.Text()
		j.Counts.addReason(text, n)
	}
}

// isRemovedCampaign parses only the records that may be one.
func isRemovedCampaign(record []byte) bool {
	return IsCampaign(record) && bytes.Contains(record, []byte(`"removed":true`)) && IsDeleted(record)
}
