package campaigns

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
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/campaigns/rollout"
)

const (
	// maxBatch is the largest number of operations that a job creates before it checks whether it has been stopped.
	maxBatch = 1000
	// batchTime is how far ahead of schedule a job may create operations, so that several operations
	// share one commit.
	batchTime = 100 * time.Millisecond
)

// Job is the stored record of a bulk operation or a campaign. Its methods perform no I/O and do not
// read the clock.
type Job struct {
	ID        int64                  `json:"id"` // numbered from 1 within each tenant
	Created   time.Time              `json:"created"`
	Creator   string                 `json:"creator,omitempty"`
	Key       api.IdempotencyKey     `json:"key,omitzero"`
	Selection platform.BulkSelection `json:"selection"`
	// Selections has the selection of the schedule that has started the job. Selection.Filter then only shows it.
	Selections search.Selections `json:"selections,omitempty"`
	Start      time.Time         `json:"start"`
	Ramp       float64           `json:"ramp,omitempty"`
	Prototype  json.RawMessage   `json:"prototype"`
	Note       string            `json:"note,omitempty"`
	Secrets    model.Secrets     `json:"secrets,omitempty"` // the secret resources of uploaded definitions that the prototype writes
	// Sealed holds the originals of the fields that the stored record has in redacted form. It is nil in a job that the
	// Store has read, unless the originals cannot be decrypted.
	Sealed []byte `json:"sealed,omitempty"`

	Selected bool        `json:"selected,omitempty"` // the target records of all devices have been written
	Shards   []ids.Shard `json:"shards,omitempty"`   // the shards that have targets, in ascending order
	Due      time.Time   `json:"due,omitzero"`       // when the next batch is due; zero before the first batch
	Counts   Counts      `json:"counts,omitzero"`
	Stop     stopReason  `json:"stop,omitempty"`
	Stopped  bool        `json:"stopped,omitempty"` // every shard has carried out the stop
	Failure  string      `json:"failure,omitempty"`
	Deleted  bool        `json:"deleted,omitempty"` // hidden from lists

	// Run is set if a schedule has started the bulk operation; see runs.go.
	Run RunOf `json:"run,omitzero"`
	// Retired is true for a run that is too old to be kept. Its stop deletes its operations, and then the job is deleted.
	Retired bool `json:"retired,omitempty"`

	// Campaign is the state of a campaign, or nil for a plain bulk operation. For a campaign, this
	// field is authoritative and the other progress fields are derived from it; see mirrorCampaign.
	Campaign *rollout.Course `json:"campaign,omitempty"`
	// Alarmed is the time of the campaign pause for which an alarm has been raised, or zero if there is
	// no such alarm.
	Alarmed time.Time `json:"alarmed,omitzero"`
}

// stopReason identifies why a job has stopped creating operations.
type stopReason string

const (
	Cancelled       stopReason = "cancelled" // the job's PENDING operations and its firmware updates are also cancelled
	Replaced        stopReason = "replaced"
	SelectionFailed stopReason = "failed"
	Superseded      stopReason = "superseded" // like Cancelled, but by the schedule that has started the job
)

// cancels reports whether the stop also ends the operations that the job has already created.
func (r stopReason) cancels() bool { return r == Cancelled || r == Superseded }

type step int

const (
	Selecting step = iota
	Stopping
	Creating
	Watching // waiting until all operations have finished
	Finished
)

// Step returns the phase of work that the job is in, which tells its worker what to do next.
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
	case !j.Begun() && j.Stop == "": // a job without devices still waits for its start time
		return Creating
	}
	return Finished
}

// Begun reports whether the job has reached its start time and taken its first batch of operations.
func (j *Job) Begun() bool { return !j.Due.IsZero() }

// NextBatch returns the earliest time at which the job may create its next batch of operations.
func (j *Job) NextBatch() time.Time {
	if !j.Begun() {
		return j.Start
	}
	if expiry := platform.PrototypeExpiry(j.Prototype); !expiry.IsZero() && expiry.Before(j.Due) {
		return expiry
	}
	return j.Due
}

// ForgetFuture corrects the time of the next batch if the last one is dated after latest, by a clock that was ahead.
// It reports whether it has done so.
func (j *Job) ForgetFuture(now, latest time.Time) bool {
	pause := max(time.Duration(j.Ramp*float64(time.Second)), batchTime)
	if !j.Due.After(latest.Add(pause)) {
		return false
	}
	j.Due = now.Add(pause)
	return true
}

// TakeBatch returns how many operations the job may create now. It then sets j.Due, the time of the next
// batch, so that operations are on average j.Ramp seconds apart. The job does not catch up on lost time, so
// devices get no burst of operations after an outage.
func (j *Job) TakeBatch(now time.Time) int {
	if j.Step() != Creating || now.Before(j.NextBatch()) {
		return 0
	}
	ramp := time.Duration(j.Ramp * float64(time.Second))
	if ramp == 0 || j.hasExpired(now) { // expired operations fail at once, and need no ramp
		j.Due = now
		return maxBatch
	}
	n := min(max(batchTime/ramp, 1), maxBatch)
	j.Due = now.Add(n * ramp)
	return int(n)
}

func (j *Job) hasExpired(now time.Time) bool {
	expiry := platform.PrototypeExpiry(j.Prototype)
	return !expiry.IsZero() && !now.Before(expiry)
}

// Apply updates a bulk operation from an API request. It copies those of the following fields that the
// request sets: the start time, the interval between operations (ramp), the operation template and the note.
// It does not change the selection of devices.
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

// GeneralStatus returns the job's generalStatus for the API, which summarizes its progress and whether
// any operation has failed.
func (j *Job) GeneralStatus() string {
	over := j.Step() == Finished
	failures := j.Counts.Of[Failed] > 0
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

// Show returns the API representation of the job as a bulk operation. Secrets are not redacted.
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
			LinesSucceeded: j.Counts.Flags&LinesSucceeded != 0,
			Planned:        n[Planned], Skipped: n[Skipped], Removed: n[Removed],
		},
	}
	b.IncludeUnknown = j.Selection.IncludeUnknown
	b.Details.Campaign = j.Campaign != nil
	if j.Selection.Group != 0 {
		b.Group = j.Selection.Group.String()
	}
	return b
}

// These format versions are the first byte of a stored job and of a job's per-device records. Campaigns have
// a separate version, so that a campaign is never mistaken for a plain bulk operation, whose operation goes to
// all devices at once. The version of a schedule's runs tells them from other bulk operations without parsing.
const (
	recordVersion   = 1
	campaignVersion = 2
	runVersion      = 3
)

func (j *Job) version() byte {
	switch {
	case j.Campaign != nil:
		return campaignVersion
	case j.Run.Schedule != 0:
		return runVersion
	}
	return recordVersion
}

// Record encodes the job for storage as a version byte, a "finished" byte and JSON. The second byte
// lets Store.Run skip finished jobs without parsing their JSON. For a campaign, Record first updates
// the job's derived fields.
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

// IsFinished reports whether the stored job record is marked as finished, so that the job needs no
// worker.
func IsFinished(record []byte) bool { return len(record) > 1 && record[1] == 1 }

// IsCampaign reports whether the stored job record belongs to a campaign rather than a plain bulk
// operation.
func IsCampaign(record []byte) bool { return len(record) > 0 && record[0] == campaignVersion }

// ParseJob decodes a record that Job.Record encoded. It returns an error that wraps wire.ErrFields if the
// record is malformed.
func ParseJob(record []byte) (*Job, error) {
	j := new(Job)
	if len(record) < 2 || json.Unmarshal(record[2:], j) != nil || record[0] != j.version() {
		return nil, fmt.Errorf("cannot decode the stored record of a bulk operation or campaign: %w", wire.ErrFields)
	}
	return j, nil
}

// IsDeleted reports whether the stored job record belongs to a job that its tenant has deleted.
func IsDeleted(record []byte) bool {
	j, err := ParseJob(record)
	return err == nil && j.Deleted
}

// ParseKey extracts the tenant and the job ID from the storage key of a job or of a campaign's tally.
// ok is false if the key is too short.
func ParseKey(key []byte) (tenant string, id int64, ok bool) {
	end := len(key) - 8
	if end < 2 {
		return "", 0, false
	}
	return string(key[1 : end-1]), int64(binary.BigEndian.Uint64(key[end:])), true
}

func (j *Job) campaignStep() step {
	switch c := j.Campaign; {
	case c.State == rollout.Ended && len(c.Sweeps) == 0 && j.Alarmed.IsZero():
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

// mirrorCampaign derives the job's bulk operation fields from its campaign, so that the campaign can
// also be shown as a bulk operation. It is called before each write.
func (j *Job) mirrorCampaign() {
	c := j.Campaign
	j.Selection = c.Plan.Selection()
	j.Note = c.Plan.Name
	j.Selection.Devices = nil
	j.Start, j.Due = cmp.Or(c.Started, c.Plan.Start, j.Created), cmp.Or(c.Ended, c.Started)
	j.Ramp = 60 / float64(c.Plan.Limits.StartsPerMinute)
	j.Selected = c.Selected
	j.Deleted = c.Removed
	j.Failure = c.Failure
	j.Stop = map[rollout.Outcome]stopReason{rollout.Stopped: Cancelled, rollout.OutOfTime: Cancelled, rollout.Broken: SelectionFailed}[c.Outcome]
	j.Counts = Counts{}
	for s, n := range c.Tally.All().Of {
		j.Counts.Of[PlainStates[s]] += n
	}
	for cause, n := range c.Tally.Bad {
		text, _ := cause.Text()
		j.Counts.addReason(text, n)
	}
}

// isRemovedCampaign reports whether the stored job record belongs to a removed campaign. It searches
// the bytes first, to avoid parsing most records.
func isRemovedCampaign(record []byte) bool {
	return IsCampaign(record) && bytes.Contains(record, []byte(`"removed":true`)) && IsDeleted(record)
}
