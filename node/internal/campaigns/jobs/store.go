package jobs

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/endpoint"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/timing"
	"dormouse/node/backend"
	"dormouse/node/internal/campaigns/campaign"
	"dormouse/node/owner"
)

// available reports that there may be jobs: nodes of the first release do not know their class.
func (s *Store) available() bool { return s.Env.FormatLevel() >= format.Second }

func (s *Store) key(id int64) []byte { return wire.BulkKey(wire.BulkJob, s.Tenant, id) }

// ReadJob does not find a campaign that was removed and has finished.
func (s *Store) ReadJob(from endpoint.State, id int64) (*Job, error) {
	if s.available() {
		record, found, err := from.Get(s.Home(), wire.ClassBulk, s.key(id), nil)
		if err != nil {
			return nil, err
		}
		if found {
			if j, err := Parse(record); err != nil || j.Campaign == nil || !j.Campaign.Removed || j.Step() != Finished {
				return j, err
			}
		}
	}
	return nil, backend.Refuse(backend.ErrNotFound, "There is no bulk operation %d.", id)
}

// ReadJobs returns all of the tenant, the oldest first.
func (s *Store) ReadJobs(from endpoint.State) ([]*Job, error) {
	return s.ReadJobsWhere(from, func([]byte) bool { return true })
}

// ReadJobsWhere is ReadJobs that parses only the wanted records.
func (s *Store) ReadJobsWhere(from endpoint.State, wanted func(record []byte) bool) (list []*Job, err error) {
	if s.available() {
		err = Each(from, s.Home(), wire.BulkPrefix(wire.BulkJob, s.Tenant), wanted, func(_ string, j *Job) { list = append(list, j) })
	}
	return list, err
}

// Each visits the jobs of a shard whose keys have a prefix, and whose records are wanted.
func Each(from endpoint.State, shard ids.Shard, prefix []byte, wanted func(record []byte) bool, visit func(tenant string, j *Job)) (err error) {
	scanned := from.Scan(shard, wire.ClassBulk, prefix, wire.PrefixEnd(prefix), false, func(key, record []byte) bool {
		if tenant, _, ok := ParseKey(key); ok && wanted(record) {
			var j *Job
			if j, err = Parse(record); err == nil {
				visit(tenant, j)
			}
		}
		return err == nil
	})
	return errors.Join(scanned, err)
}

// WriteJobs commits the jobs that decide returns. It runs in a turn of the home shard.
func (s *Store) WriteJobs(ctx context.Context, at owner.Here, decide func(now time.Time) ([]*Job, error)) error {
	return s.jobLocks[at.Shard()].hold(ctx, func(ctx context.Context) error {
		return at.Write(ctx, func(now time.Time, _ *endpoint.Shard, fx *endpoint.Effects) error {
			jobs, err := decide(now.UTC().Truncate(time.Millisecond))
			if err != nil {
				return err
			}
			for _, j := range jobs {
				record, err := j.Record()
				if err != nil {
					return err
				}
				fx.Batch.Put(wire.ClassBulk, s.key(j.ID), record)
			}
			return nil
		})
	})
}

// ChangeJob reads a job, changes it and commits it, as one step.
func (s *Store) ChangeJob(ctx context.Context, at owner.Here, id int64, change func(now time.Time, j *Job)) (j *Job, err error) {
	err = s.WriteJobs(ctx, at, func(now time.Time) (_ []*Job, err error) {
		if j, err = s.ReadJob(s.Env.State, id); err == nil {
			change(now, j)
		}
		return []*Job{j}, err
	})
	return j, err
}

// Await gives the worker a moment while a job is busy, and returns the job as it is then. The change
// is committed already, so nothing here is an error.
func (s *Store) Await(ctx context.Context, j *Job, busy func(*Job) bool) *Job {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	for busy(j) && timing.Sleep(ctx, 20*time.Millisecond) {
		if now, err := s.ReadJob(s.State, j.ID); err == nil {
			j = now
		} else if errors.Is(err, backend.ErrNotFound) {
			break
		}
	}
	return j
}

// maxUnfinished bounds the jobs of a tenant that are scheduled or running.
const maxUnfinished = 100

// Create makes a job of either kind, in the home shard.
var Create = owner.New("createBulkOperation", owner.Keyed, (*Store).create)

// RequestArgs create a job, or change a plain one.
type RequestArgs struct {
	Address
	Request platform.BulkRequest   `json:"request"`
	By      string                 `json:"by,omitempty"`
	Key     backend.IdempotencyKey `json:"key,omitzero"`
	Plan    *campaign.Plan         `json:"plan,omitempty"` // of a new campaign
}

func (a RequestArgs) HasKey() bool { return !a.Key.IsZero() }

func (s *Store) create(ctx context.Context, at owner.Here, a *RequestArgs) (j *Job, err error) {
	defer s.runner.Wake(s.Home())
	err = s.WriteJobs(ctx, at, func(now time.Time) ([]*Job, error) {
		all, err := s.ReadJobs(s.Env.State)
		if err != nil {
			return nil, err
		}
		if i := slices.IndexFunc(all, func(j *Job) bool { return a.HasKey() && j.Key.Name == a.Key.Name }); i >= 0 {
			if j = all[i]; j.Key != a.Key || (j.Campaign == nil) != (a.Plan == nil) {
				return nil, backend.ErrKeyReused
			}
			return nil, nil
		}
		j = &Job{Created: now, Creator: a.By, Key: a.Key, Selection: a.Request.Selection, Start: now}
		if a.Plan != nil {
			j.Campaign = &campaign.Course{Plan: *a.Plan, State: campaign.Draft}
		}
		j.Apply(&a.Request)
		if i := slices.IndexFunc(all, func(parent *Job) bool { return parent.ID == j.Selection.FailedParent }); i >= 0 {
			j.Secrets = all[i].Secrets
			if parent := all[i].Campaign; parent != nil && j.Campaign != nil {
				j.Campaign.Pins, j.Campaign.GroupNames = parent.Pins.Of(a.Plan.Filters(nil)), parent.GroupNames
			}
		}
		s.RememberSecrets(j)
		j.ID, err = s.NextID(all)
		return []*Job{j}, err
	})
	return j, err
}

// NextID is that of a new job, if there is room for one. The newest job is never dropped, so
// no ID is used twice.
func (s *Store) NextID(all []*Job) (id int64, err error) {
	unfinished := 0
	for _, j := range all {
		if id = j.ID; j.Step() != Finished {
			unfinished++
		}
	}
	switch {
	case s.Env.Full():
		return 0, backend.ErrFull
	case unfinished >= maxUnfinished:
		return 0, backend.Refuse(backend.ErrLimit, "The tenant has %d bulk operations that have not finished, which is the most: cancel one.", unfinished)
	}
	return id + 1, nil
}

// ModelOf says which secrets a job has: by the tenant's definitions, and by those that it once had.
func (s *Store) ModelOf(j *Job) *model.Registry {
	return s.Env.ModelOf(s.Tenant).WithSecrets(j.Secrets)
}

// RememberSecrets keeps the secrets of a job blanked when their definitions are gone.
func (s *Store) RememberSecrets(j *Job) {
	j.Secrets = command.SecretsToRemember(j.CommandText(), s.ModelOf(j))
}

// CommandText is "" for an operation without a command.
func (j *Job) CommandText() string {
	n, _ := platform.ParsePrototype(j.Prototype) // it was checked at the creation
	return n.Text
}

// ParseCursor reads the cursor of a list by ID.
func ParseCursor(cursor string) (uint64, error) {
	after, err := strconv.ParseUint(cursor, 10, 64)
	if err != nil && cursor != "" {
		return 0, backend.Refuse(backend.ErrBadRequest, "The cursor %q is not valid for this list.", cursor)
	}
	return after, nil
}
