package bulkops

import (
	"context"
	"errors"
	"slices"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/platform"
	"dormouse/internal/timing"
	"dormouse/node/backend"
	"dormouse/node/internal/campaigns/campaign"
	"dormouse/node/owner"
)

// maxUnfinished bounds the jobs of a tenant that are scheduled or running.
const maxUnfinished = 100

// What clients change, in the home shard.
var (
	createJob = owner.New("createBulkOperation", owner.Keyed, (*Service).create)
	updateJob = owner.New("updateBulkOperation", owner.Once, (*Service).update)
	cancelJob = owner.New("cancelBulkOperation", owner.Again, (*Service).cancel)
)

type requestArgs struct {
	address
	Request platform.BulkRequest   `json:"request"`
	By      string                 `json:"by,omitempty"`
	Key     backend.IdempotencyKey `json:"key,omitzero"`
	Plan    *campaign.Plan         `json:"plan,omitempty"` // of a new campaign
}

func (a requestArgs) HasKey() bool { return !a.Key.IsZero() }

// Create implements backend.BulkOperations.
func (s *Service) Create(ctx context.Context, r platform.BulkRequest, by string, once backend.IdempotencyKey) (b platform.BulkOperation, err error) {
	if err := format.Require(s.env.FormatLevel(), format.Second, "run bulk operations"); err != nil {
		return b, err
	}
	if id := r.Selection.FailedParent; id != 0 {
		parent, err := s.readJob(s.o.State, id)
		if errors.Is(err, backend.ErrNotFound) {
			err = backend.Refuse(backend.ErrUnprocessable, "failedParentId %d is no bulk operation.", id)
		}
		if err != nil {
			return b, err
		}
		if r.Prototype == nil && parent.Campaign != nil {
			return b, backend.Refuse(backend.ErrUnprocessable, "failedParentId %d is a campaign: use its retry, or give an operationPrototype.", id)
		}
		if r.Prototype == nil || s.isShownPrototype(r.Prototype, parent) {
			r.Prototype = parent.Prototype
		}
		if r.Ramp == nil {
			r.Ramp = &parent.Ramp
		}
	}
	if err := s.checkIDs(ctx, r.Selection.Devices); err != nil {
		return b, err
	}
	r.Prototype, err = s.checkOperation(ctx, r.Prototype, func(sample selector) error { return sample.run(ctx, &r.Selection) })
	if err != nil {
		return b, err
	}
	j, err := createJob.Call(ctx, s, requestArgs{address{In: s.home()}, r, by, once, nil})
	if err != nil {
		return b, err
	}
	return s.await(ctx, j), nil
}

func (s *Service) create(ctx context.Context, at owner.Here, a *requestArgs) (j *job, err error) {
	defer s.runner.Wake(s.home())
	err = s.writeJobs(ctx, at, func(now time.Time) ([]*job, error) {
		all, err := s.readJobs(s.env.State)
		if err != nil {
			return nil, err
		}
		if i := slices.IndexFunc(all, func(j *job) bool { return a.HasKey() && j.Key.Name == a.Key.Name }); i >= 0 {
			if j = all[i]; j.Key != a.Key || (j.Campaign == nil) != (a.Plan == nil) {
				return nil, backend.ErrKeyReused
			}
			return nil, nil
		}
		j = &job{Created: now, Creator: a.By, Key: a.Key, Selection: a.Request.Selection, Start: now}
		if a.Plan != nil {
			j.Campaign = &campaign.Course{Plan: *a.Plan, State: campaign.Draft}
		}
		j.apply(&a.Request)
		if i := slices.IndexFunc(all, func(parent *job) bool { return parent.ID == j.Selection.FailedParent }); i >= 0 {
			j.Secrets = all[i].Secrets
			if parent := all[i].Campaign; parent != nil && j.Campaign != nil {
				j.Campaign.Pins, j.Campaign.GroupNames = parent.Pins.Of(a.Plan.Filters(nil)), parent.GroupNames
			}
		}
		s.rememberSecrets(j)
		j.ID, err = s.nextID(all)
		return []*job{j}, err
	})
	return j, err
}

// nextID is that of a new job, if there is room for one. The newest job is never dropped, so
// no ID is used twice.
func (s *Service) nextID(all []*job) (id int64, err error) {
	unfinished := 0
	for _, j := range all {
		if id = j.ID; j.step() != finished {
			unfinished++
		}
	}
	switch {
	case s.env.Full():
		return 0, backend.ErrFull
	case unfinished >= maxUnfinished:
		return 0, backend.Refuse(backend.ErrLimit, "The tenant has %d bulk operations that have not finished, which is the most: cancel one.", unfinished)
	}
	return id + 1, nil
}

// Update implements backend.BulkOperations.
func (s *Service) Update(ctx context.Context, id int64, r platform.BulkRequest, by string) (b platform.BulkOperation, err error) {
	j, err := s.readJob(s.o.State, id)
	if err != nil {
		return b, err
	}
	if j.Campaign != nil {
		return b, backend.Refuse(backend.ErrConflict, "Bulk operation %d is a campaign: change it at %s/%d.", id, campaign.Path, id)
	}
	if changesDevices(&r.Selection, &j.Selection) {
		return b, backend.Refuse(backend.ErrUnprocessable, "The devices of a bulk operation cannot be changed: cancel it, and create another one.")
	}
	if s.isShownPrototype(r.Prototype, j) {
		r.Prototype = nil
	}
	if r.Prototype != nil {
		r.Prototype, err = s.checkOperation(ctx, r.Prototype, func(sample selector) error { return sample.earlierJob(ctx, id, planned) })
	}
	if err == nil {
		j, err = updateJob.Call(ctx, s, requestArgs{address: address{s.home(), id}, Request: r, By: by})
	}
	if err != nil {
		return b, err
	}
	return s.await(ctx, j), nil
}

func changesDevices(wanted, is *platform.BulkSelection) bool {
	return len(wanted.Devices) > 0 || wanted.Group != 0 && wanted.Group != is.Group ||
		wanted.Filter != "" && wanted.Filter != is.Filter || wanted.FailedParent != 0 && wanted.FailedParent != is.FailedParent
}

func (s *Service) update(ctx context.Context, at owner.Here, a *requestArgs) (j *job, err error) {
	defer s.wake(a.Job)
	err = s.writeJobs(ctx, at, func(now time.Time) ([]*job, error) {
		old, err := s.readJob(s.env.State, a.Job)
		if err != nil {
			return nil, err
		}
		j = new(*old)
		j.apply(&a.Request)
		s.rememberSecrets(j)
		switch {
		case j.Start.Equal(old.Start) && j.Ramp == old.Ramp && campaign.SameJSON(j.Prototype, old.Prototype): // the note at most
			return []*job{j}, nil
		case old.Stop != "" || old.step() >= watching:
			return nil, backend.Refuse(backend.ErrConflict, "Bulk operation %d creates no more operations: only its note can be changed.", old.ID)
		case !old.begun():
			j.Creator = a.By
			return []*job{j}, nil
		}
		old.Stop, old.Deleted = replaced, true
		j = &job{
			Created: now, Creator: a.By, Selection: platform.BulkSelection{Replaces: old.ID},
			Start: j.Start, Ramp: j.Ramp, Prototype: j.Prototype, Note: j.Note, Secrets: j.Secrets,
		}
		all, err := s.readJobs(s.env.State)
		if err == nil {
			j.ID, err = s.nextID(all)
		}
		return []*job{old, j}, err
	})
	return j, err
}

// Cancel implements backend.BulkOperations.
func (s *Service) Cancel(ctx context.Context, id int64) error {
	switch b, err := s.Get(ctx, id); { // it may turn out to have finished
	case err != nil:
		return err
	case b.Details.Campaign:
		_, err := s.Campaigns().change(ctx, id, courseChange{Action: stopCampaign})
		return err
	}
	j, err := cancelJob.Call(ctx, s, address{s.home(), id})
	if err != nil {
		return err
	}
	if j.Selection.Replaces != 0 && len(j.updates()) > 0 { // the rollout began as that job
		if err = s.Cancel(ctx, j.Selection.Replaces); errors.Is(err, backend.ErrNotFound) {
			err = nil
		}
	}
	s.await(ctx, j)
	return err
}

func (s *Service) cancel(ctx context.Context, at owner.Here, a *address) (*job, error) {
	defer s.wake(a.Job)
	return s.changeJob(ctx, at, a.Job, func(_ time.Time, j *job) {
		if j.Deleted = true; j.step() != finished {
			j.Stop, j.Stopped = cancelled, false
		}
	})
}

// awaitFor is how long an answer waits for the worker.
const awaitFor = 3 * time.Second

// await gives the worker a moment to select or to stop, so that the answer about a small job
// has its counts. The change is committed already, so nothing here is an error.
func (s *Service) await(ctx context.Context, j *job) platform.BulkOperation {
	ctx, cancel := context.WithTimeout(ctx, awaitFor)
	defer cancel()
	for j.step() < creating && timing.Sleep(ctx, 20*time.Millisecond) {
		if now, err := s.readJob(s.o.State, j.ID); err == nil {
			j = now
		}
	}
	return s.show(j)
}
