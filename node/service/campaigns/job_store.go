package campaigns

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/campaigns/rollout"
)

func (s *Store) key(id int64) []byte { return wire.BulkKey(wire.BulkJob, s.Tenant, id) }

// ReadJob returns the tenant's job with the given ID. It returns api.ErrNotFound if the job does
// not exist, or if it is a removed campaign whose cleanup has finished.
func (s *Store) ReadJob(from wire.Reader, id int64) (*Job, error) {
	record, found, err := from.Get(s.Home(), wire.ClassBulk, s.key(id), nil)
	if err != nil {
		return nil, err
	}
	if found {
		j, err := ParseJob(record)
		if err != nil {
			return nil, err
		}
		if j.Campaign == nil || !j.Campaign.Removed || j.Step() != Finished {
			s.unseal(j)
			return j, nil
		}
	}
	return nil, api.Refuse(api.ErrNotFound, "Bulk operation %d does not exist.", id)
}

// ReadJobs returns all of the tenant's jobs, oldest first.
func (s *Store) ReadJobs(from wire.Reader) ([]*Job, error) {
	return s.ReadJobsWhere(from, func([]byte) bool { return true })
}

// ReadJobsWhere returns the tenant's jobs whose raw records satisfy wanted, oldest first. The other
// records are not parsed.
func (s *Store) ReadJobsWhere(from wire.Reader, wanted func(record []byte) bool) (list []*Job, err error) {
	err = EachJob(from, s.Home(), wire.BulkPrefix(wire.BulkJob, s.Tenant), wanted, func(_ string, j *Job) {
		s.unseal(j)
		list = append(list, j)
	})
	return list, err
}

// EachJob calls visit for every job in the shard whose key starts with prefix and whose raw record
// satisfies wanted. It stops at the first record that cannot be parsed.
func EachJob(from wire.Reader, shard ids.Shard, prefix []byte, wanted func(record []byte) bool, visit func(tenant string, j *Job)) (err error) {
	return wire.EachRecord(from, shard, wire.ClassBulk, prefix, func(key, record []byte) error {
		tenant, _, ok := ParseKey(key)
		if !ok || !wanted(record) {
			return nil
		}
		j, err := ParseJob(record)
		if err == nil {
			visit(tenant, j)
		}
		return err
	})
}

// WriteJobs calls the callback decide, and atomically commits the jobs that it returns. The callback runs on
// the event loop of the shard that stores the tenant's jobs, while that shard's job lock is held.
func (s *Store) WriteJobs(ctx context.Context, at owner.Here, decide func(now time.Time) ([]*Job, error)) error {
	return s.writeJobsWith(ctx, at, func(now time.Time, _ *wire.Batch) ([]*Job, error) { return decide(now) })
}

// writeJobsWith is like WriteJobs, but decide may add further records to the commit.
func (s *Store) writeJobsWith(ctx context.Context, at owner.Here, decide func(now time.Time, b *wire.Batch) ([]*Job, error)) error {
	return s.jobLocks[at.Shard()].hold(ctx, func(ctx context.Context) error {
		return at.Write(ctx, func(now time.Time, _ *endpoint.Shard, fx *endpoint.Effects) error {
			jobs, err := decide(s.Env.ScheduleTime(now).UTC().Truncate(time.Millisecond), &fx.Batch)
			if err != nil {
				return err
			}
			for _, j := range jobs {
				record, err := s.recordOf(j)
				if err != nil {
					return err
				}
				fx.Batch.Put(wire.ClassBulk, s.key(j.ID), record)
			}
			return nil
		})
	})
}

// ChangeJob atomically reads a job, applies change to it and commits the result. It returns the changed
// job.
func (s *Store) ChangeJob(ctx context.Context, at owner.Here, id int64, change func(now time.Time, j *Job)) (j *Job, err error) {
	err = s.WriteJobs(ctx, at, func(now time.Time) (_ []*Job, err error) {
		j, err = s.ReadJob(s.Env.State, id)
		if err == nil {
			change(now, j)
		}
		return []*Job{j}, err
	})
	return j, err
}

// Await polls a job for up to 3 seconds while busy returns true, to give the job's worker time to act
// on a change. It returns the latest version of the job that it could read. Await reports no errors,
// because the change has already been committed.
func (s *Store) Await(ctx context.Context, j *Job, busy func(*Job) bool) *Job {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	for busy(j) && timing.Sleep(ctx, 20*time.Millisecond) {
		if now, err := s.ReadJob(s.State, j.ID); err == nil {
			j = now
		} else if errors.Is(err, api.ErrNotFound) {
			break
		}
	}
	return j
}

// maxUnfinished is the maximum number of scheduled or running jobs that a tenant can have.
const maxUnfinished = 100

// CreateJob is the remote call that stores a new bulk operation or campaign. It runs at the leader of the shard
// that stores the tenant's jobs.
var CreateJob = owner.New("createBulkOperation", owner.Keyed, (*Store).create)

// RequestArgs holds the arguments of the calls that create a job or update a plain bulk operation.
type RequestArgs struct {
	Address
	Request platform.BulkRequest `json:"request"`
	By      string               `json:"by,omitempty"`
	Key     api.IdempotencyKey   `json:"key,omitzero"`
	Plan    *rollout.Plan        `json:"plan,omitempty"` // set only when a campaign is created
}

// HasKey reports whether the request has an idempotency key, which makes the call safe to repeat.
func (a RequestArgs) HasKey() bool { return !a.Key.IsZero() }

// create stores a new job. If a job with the request's idempotency key already exists, create returns
// that job instead, or api.ErrKeyReused if the key was used for a different request.
func (s *Store) create(ctx context.Context, at owner.Here, a *RequestArgs) (j *Job, err error) {
	defer s.runner.Wake(s.Home())
	draft, err := s.newDraft(ctx, a.Plan)
	if err != nil {
		return nil, err
	}
	err = s.WriteJobs(ctx, at, func(now time.Time) ([]*Job, error) {
		all, err := s.ReadJobs(s.Env.State)
		if err != nil {
			return nil, err
		}
		if i := slices.IndexFunc(all, func(j *Job) bool { return a.HasKey() && j.Key.Name == a.Key.Name }); i >= 0 {
			j = all[i]
			if j.Key != a.Key || (j.Campaign == nil) != (a.Plan == nil) {
				return nil, api.ErrKeyReused
			}
			return nil, nil
		}
		j = &Job{Created: now, Creator: a.By, Key: a.Key, Selection: a.Request.Selection, Start: now, Campaign: draft}
		j.Apply(&a.Request)
		if i := slices.IndexFunc(all, func(parent *Job) bool { return parent.ID == j.Selection.FailedParent }); i >= 0 {
			j.Secrets = all[i].Secrets
		}
		s.RememberSecrets(j)
		j.ID, err = s.NextID(all)
		return []*Job{j}, err
	})
	return j, err
}

// newDraft returns the campaign for a plan, or nil if there is no plan. A retry inherits the bindings of its parent.
func (s *Store) newDraft(ctx context.Context, p *rollout.Plan) (*rollout.Course, error) {
	if p == nil {
		return nil, nil
	}
	var earlier search.Selections
	parent, err := s.ReadJob(s.State, p.Targets.FailedParent)
	if err != nil && !errors.Is(err, api.ErrNotFound) {
		return nil, err
	}
	if err == nil && parent.Campaign != nil {
		earlier = parent.Campaign.PlanSelections()
	}
	draft := &rollout.Course{Plan: *p, State: rollout.Draft}
	return draft, s.binder(ctx).bind(draft, earlier, draft.PlanSelections())
}

// NextID returns the ID for a new job, given all of the tenant's jobs in ascending order. It returns an
// error if the disk is full or the tenant already has maxUnfinished unfinished jobs. IDs are never
// reused, because the newest job is never deleted.
func (s *Store) NextID(all []*Job) (id int64, err error) {
	unfinished := 0
	for _, j := range all {
		id = j.ID
		if j.Step() != Finished {
			unfinished++
		}
	}
	switch {
	case s.Env.Full():
		return 0, api.ErrFull
	case unfinished >= maxUnfinished:
		return 0, api.Refuse(api.ErrLimit, "The tenant has reached its limit of %d unfinished bulk operations and campaigns. Cancel one of them first.", unfinished)
	}
	return id + 1, nil
}

// ModelOf returns the LwM2M object definitions to use for redacting secrets in a job's command. They are the
// tenant's current definitions, plus the resources that RememberSecrets has recorded as secret in the job.
func (s *Store) ModelOf(j *Job) *model.Registry {
	return s.Env.ModelOf(s.Tenant).WithSecrets(j.Secrets)
}

// RememberSecrets records in the job which secret resources its command writes, so that their values
// stay redacted even after the object definitions are deleted.
func (s *Store) RememberSecrets(j *Job) {
	j.Secrets = command.SecretsToRemember(j.CommandText(), s.ModelOf(j))
}

// CommandText returns the command text of the job's operation prototype, or "" if the operation has no
// command.
func (j *Job) CommandText() string {
	n, _ := platform.ParsePrototype(j.Prototype) // the prototype was validated when the job was created
	return n.Text
}

// ParseCursor parses the paging cursor of a list that is ordered by ID, and returns the last ID of the
// previous page. An empty cursor yields 0, and a malformed cursor returns api.ErrBadRequest.
func ParseCursor(cursor string) (uint64, error) {
	after, err := strconv.ParseUint(cursor, 10, 64)
	if err != nil && cursor != "" {
		return 0, api.Refuse(api.ErrBadRequest, "The cursor %q is not valid for this list.", cursor)
	}
	return after, nil
}
