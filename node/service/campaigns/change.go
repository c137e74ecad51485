package campaigns

import (
	"context"
	"errors"
	"slices"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/service/groups"
)

// These remote calls apply clients' changes to a bulk operation. They run on the leader of the shard that
// stores the tenant's bulk operations.
var (
	updateJob = owner.New("updateBulkOperation", owner.Once, (*Service).update)
	cancelJob = owner.New("cancelBulkOperation", owner.Again, (*Service).cancel)
)

// prepareCreation validates a request for a new bulk operation, and completes its prototype and its ramp.
func (s *Service) prepareCreation(ctx context.Context, r *platform.BulkRequest, once api.IdempotencyKey) (err error) {
	if err := search.CheckLevel(r.Selection.Filter, s.store.Env.FormatLevel()); err != nil {
		return err
	}
	if _, err := groups.ParseSelection(groups.InFilterField, r.Selection.Filter); err != nil {
		return err
	}
	if err := api.CheckIncludeUnknown(r.Selection.IncludeUnknown, s.store.Env.FormatLevel()); err != nil {
		return err
	}
	if id := r.Selection.FailedParent; id != 0 {
		parent, err := s.store.ReadJob(s.store.State, id)
		if errors.Is(err, api.ErrNotFound) {
			err = api.Refuse(api.ErrUnprocessable, "failedParentId %d is not the ID of a bulk operation.", id)
		}
		if err != nil {
			return err
		}
		if r.Prototype == nil && parent.Campaign != nil {
			return api.Refuse(api.ErrUnprocessable, "failedParentId %d is a campaign. Use the campaign's retry action, or specify an operationPrototype.", id)
		}
		if r.Prototype == nil || s.isShownPrototype(r.Prototype, parent) {
			r.Prototype = parent.Prototype
		}
		if r.Ramp == nil {
			r.Ramp = &parent.Ramp
		}
	}
	if err := s.checkExpiry(r.Prototype, r.Start); err != nil && !s.isRepetition(once) {
		return err
	}
	if err := s.store.CheckIDs(ctx, r.Selection.Devices); err != nil {
		return err
	}
	find := func(devices Selector) error { return devices.Run(ctx, &r.Selection) }
	r.Prototype, err = s.store.CheckOperation(ctx, r.Prototype, find)
	return err
}

// Create implements api.BulkOperations.
func (s *Service) Create(ctx context.Context, r platform.BulkRequest, by string, once api.IdempotencyKey) (b platform.BulkOperation, err error) {
	err = s.prepareCreation(ctx, &r, once)
	if err != nil {
		return b, err
	}
	j, err := CreateJob.Call(ctx, s.store, RequestArgs{Address: AddressTo(s.store.Home(), 0), Request: r, By: by, Key: once})
	if err != nil {
		return b, err
	}
	return s.show(s.await(ctx, j)), nil
}

// prepareUpdate validates a change of a bulk operation, and completes its prototype. It returns the stored job.
func (s *Service) prepareUpdate(ctx context.Context, id int64, r *platform.BulkRequest) (*Job, error) {
	j, err := s.store.ReadJob(s.store.State, id)
	if err != nil {
		return nil, err
	}
	if j.Campaign != nil {
		return nil, api.Refuse(api.ErrConflict, "Bulk operation %d is a campaign. Change it at %s/%d.", id, rollout.Path, id)
	}
	if changesDevices(&r.Selection, &j.Selection) {
		return nil, api.Refuse(api.ErrUnprocessable, "The devices of a bulk operation cannot be changed. Cancel the bulk operation and create a new one.")
	}
	if s.isShownPrototype(r.Prototype, j) {
		r.Prototype = nil
	}
	changed := *j
	changed.Apply(r)
	if r.Prototype != nil || !changed.Start.Equal(j.Start) {
		if err := s.checkExpiry(changed.Prototype, changed.Start); err != nil {
			return nil, err
		}
	}
	find := func(devices Selector) error { return devices.EarlierJob(ctx, id, Planned) }
	if r.Prototype != nil {
		r.Prototype, err = s.store.CheckOperation(ctx, r.Prototype, find)
	}
	return j, err
}

// Update implements api.BulkOperations.
func (s *Service) Update(ctx context.Context, id int64, r platform.BulkRequest, by string) (b platform.BulkOperation, err error) {
	j, err := s.prepareUpdate(ctx, id, &r)
	if err == nil {
		j, err = updateJob.Call(ctx, s, RequestArgs{Address: AddressTo(s.store.Home(), id), Request: r, By: by})
	}
	if err != nil {
		return b, err
	}
	return s.show(s.await(ctx, j)), nil
}

func (s *Service) checkExpiry(prototype []byte, start time.Time) error {
	n, err := platform.ParsePrototype(prototype)
	if err != nil {
		return err
	}
	err = api.CheckSupported(&n)
	if err != nil {
		return err
	}
	return api.CheckExpiryAhead(&n, s.store.Env.ScheduleTime(time.Now()), start)
}

// isRepetition reports whether a job has been created with an idempotency key. Its request is valid even after the expiry.
func (s *Service) isRepetition(once api.IdempotencyKey) bool {
	if once.IsZero() {
		return false
	}
	all, _ := s.store.ReadJobs(s.store.State) // after an error, the request is rejected
	return slices.ContainsFunc(all, func(j *Job) bool { return j.Key == once })
}

func changesDevices(wanted, is *platform.BulkSelection) bool {
	return len(wanted.Devices) > 0 || wanted.IncludeUnknown && !is.IncludeUnknown || wanted.Group != 0 && wanted.Group != is.Group ||
		wanted.Filter != "" && wanted.Filter != is.Filter || wanted.FailedParent != 0 && wanted.FailedParent != is.FailedParent
}

// update applies a client's changes to a bulk operation, and returns the job that is in effect afterwards.
// The note can always be changed in place. Once the job has begun, any other change stops it and creates a
// replacement job for the remaining devices.
func (s *Service) update(ctx context.Context, at owner.Here, a *RequestArgs) (j *Job, err error) {
	defer s.store.Wake(a.Job)
	err = s.store.WriteJobs(ctx, at, func(now time.Time) ([]*Job, error) {
		old, err := s.store.ReadJob(s.store.Env.State, a.Job)
		if err != nil {
			return nil, err
		}
		j = new(*old)
		j.Apply(&a.Request)
		s.store.RememberSecrets(j)
		switch {
		case j.Start.Equal(old.Start) && j.Ramp == old.Ramp && rollout.SameJSON(j.Prototype, old.Prototype): // only the note can have changed
			return []*Job{j}, nil
		case old.Stop != "" || old.Step() >= Watching:
			return nil, api.Refuse(api.ErrConflict, "Bulk operation %d no longer creates operations, so only its note can be changed.", old.ID)
		case old.Run.Schedule != 0:
			return nil, api.Refuse(api.ErrConflict, "Bulk operation %d is a run of a schedule, so only its note can be changed. Change the schedule instead.", old.ID)
		case !old.Begun():
			j.Creator = a.By
			return []*Job{j}, nil
		}
		old.Stop = Replaced
		old.Deleted = true
		j = &Job{
			Created: now, Creator: a.By, Selection: platform.BulkSelection{Replaces: old.ID},
			Start: j.Start, Ramp: j.Ramp, Prototype: j.Prototype, Note: j.Note, Secrets: j.Secrets,
		}
		all, err := s.store.ReadJobs(s.store.Env.State)
		if err == nil {
			j.ID, err = s.store.NextID(all)
		}
		return []*Job{old, j}, err
	})
	return j, err
}

// Cancel implements api.BulkOperations.
func (s *Service) Cancel(ctx context.Context, id int64) error {
	switch b, err := s.Get(ctx, id); { // Get counts again, and may find that the job has finished
	case err != nil:
		return err
	case b.Details.Campaign:
		_, err := s.Campaigns().Stop(ctx, nil, id)
		return err
	}
	j, err := cancelJob.Call(ctx, s, AddressTo(s.store.Home(), id))
	if err != nil {
		return err
	}
	if j.Selection.Replaces != 0 && len(updatesOf(j)) > 0 { // the rollout began as the replaced job, so cancel that too
		err = s.Cancel(ctx, j.Selection.Replaces)
		if errors.Is(err, api.ErrNotFound) {
			err = nil
		}
	}
	s.await(ctx, j)
	return err
}

func (s *Service) cancel(ctx context.Context, at owner.Here, a *Address) (*Job, error) {
	defer s.store.Wake(a.Job)
	return s.store.ChangeJob(ctx, at, a.Job, func(_ time.Time, j *Job) {
		j.Deleted = true
		if j.Step() != Finished {
			j.Stop = Cancelled
			j.Stopped = false
		}
	})
}

// await waits briefly for a bulk operation's background worker to finish selecting devices or stopping the
// job, and returns the updated job. This way, the API response for a small job already contains the resulting
// counts.
func (s *Service) await(ctx context.Context, j *Job) *Job {
	return s.store.Await(ctx, j, func(j *Job) bool { return j.Step() < Creating })
}
