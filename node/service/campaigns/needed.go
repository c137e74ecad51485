package campaigns

import (
	"bytes"
	"context"
	"errors"

	"dormouse/actors/operations"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// needyJob is a bulk operation or campaign whose results still depend on its operations.
type needyJob struct {
	part
	isFinished, isCampaign bool
}

// NeededOperations returns a function that reports whether a finished operation must be kept for a bulk operation or
// campaign of any tenant. This node must lead the shard. The function does not know jobs that start later.
func (s *Service) NeededOperations(at owner.Here) (func(*operations.Operation) (bool, error), error) {
	var needy []needyJob
	from := []byte{byte(wire.BulkOperation)}
	for end := wire.PrefixEnd(from); ; {
		var prefix []byte // of the next job that has operations in the shard
		err := s.store.Env.State.Scan(at.Shard(), wire.ClassBulk, from, end, false, func(key, _ []byte) bool {
			prefix = bytes.Clone(key[:len(key)-8])
			return false
		})
		if err != nil {
			return nil, err
		}
		tenant, id, found := ParseKey(prefix)
		if !found {
			break
		}
		switch j, err := s.store.In(tenant).ReadJob(s.store.State, id); {
		case errors.Is(err, api.ErrNotFound):
		case err != nil:
			return nil, err
		case j.Step() != Finished || awaitsCorrection(j):
			needy = append(needy, needyJob{part{s.In(tenant), at, id}, j.Step() == Finished, j.Campaign != nil})
		}
		from = wire.PrefixEnd(prefix)
	}
	return func(op *operations.Operation) (isNeeded bool, err error) {
		for i := range needy {
			isNeeded, err = needy[i].needs(op)
			if isNeeded || err != nil {
				return isNeeded, err
			}
		}
		return false, nil
	}, nil
}

// needs reports whether the job needs an operation. A finished job has copied its results, so it needs only the
// operations whose results can still be corrected, because a silent device may come back.
func (j *needyJob) needs(op *operations.Operation) (bool, error) {
	state := j.store.Env.State
	shard := j.at.Shard()
	_, isOwn, err := state.Get(shard, wire.ClassBulk, op.ID.Append(wire.BulkKey(wire.BulkOperation, j.store.Tenant, j.job)), nil)
	if err != nil || !isOwn || !j.isFinished {
		return isOwn, err
	}
	if j.isCampaign { // the device's endpoint reports the correction when it happens
		return op.Status == operations.Failed, nil
	}
	record, found, err := state.Get(shard, wire.ClassBulk, j.key(op.Device), nil)
	if err != nil || !found {
		return false, err
	}
	t, err := parseTarget(op.Device, record)
	return t.overdue(), err
}

// NeededRevisions lists the profile revisions (snapshots of a named set of device settings) that a tenant's campaigns
// still refer to.
func (s *Service) NeededRevisions(ctx context.Context, tenant string) (map[int64]bool, error) {
	needed := map[int64]bool{}
	for page := (api.Page{Size: 100}); ; {
		list, err := s.In(tenant).Campaigns().List(ctx, nil, page)
		for _, c := range list.Items {
			if c.Profile != nil {
				needed[c.Profile.Revision] = true
			}
		}
		page.Cursor = list.Cursor
		if err != nil || page.Cursor == "" {
			return needed, err
		}
	}
}
