package bulkops

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/command"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/backend"
	"dormouse/node/internal/campaigns/campaign"
	"dormouse/node/listing"
	"dormouse/node/owner"
)

// Get counts a job of up to countNow devices anew, if that takes less than countFor. Else it
// shows the worker's last count.
const (
	countNow = 10_000
	countFor = 2 * time.Second
)

var recountJob = owner.New("countBulkOperation", owner.Again, func(s *Service, ctx context.Context, at owner.Here, a *address) (*job, error) {
	j, err := s.readJob(s.env.State, a.Job)
	if err != nil {
		return nil, err
	}
	return s.recount(ctx, at, j)
})

// Get implements backend.BulkOperations.
func (s *Service) Get(ctx context.Context, id int64) (platform.BulkOperation, error) {
	j, err := s.readJob(s.o.State, id)
	if err != nil {
		return platform.BulkOperation{}, err
	}
	if j.Campaign != nil {
		j = s.Campaigns().withFreshCounts(ctx, j)
	} else if j.begun() && (j.step() != finished || j.awaitsCorrection()) && j.Counts.total() <= countNow {
		ctx, cancel := context.WithTimeout(ctx, countFor)
		defer cancel()
		if counted, err := recountJob.Call(ctx, s, address{s.home(), id}); err == nil {
			j = counted
		}
	}
	return s.show(j), nil
}

// List implements backend.BulkOperations.
func (s *Service) List(_ context.Context, f backend.BulkFilter, p backend.Page) (list backend.List[platform.BulkOperation], err error) {
	after, err := parseCursor(p.Cursor)
	if err != nil {
		return list, err
	}
	all, err := s.readJobs(s.o.State)
	if f.Revert {
		slices.Reverse(all)
	}
	pager := listing.Pager[platform.BulkOperation]{Page: p, List: &list}
	for _, j := range all {
		switch id := uint64(j.ID); {
		case !matches(j, &f):
		case after != 0 && (id == after || id < after != f.Revert):
			pager.Before()
		default:
			pager.Add(s.show(j), func() string { return strconv.FormatUint(id, 10) })
		}
	}
	return list, err
}

func matches(j *job, f *backend.BulkFilter) bool {
	status := j.generalStatus()
	askedFor := slices.Contains(f.GeneralStatus, status)
	switch {
	case j.Campaign != nil && (j.Campaign.State == campaign.Draft || j.Campaign.Removed):
		return false
	case len(f.GeneralStatus) > 0 && !askedFor, j.Start.Before(f.From), !f.To.IsZero() && !j.Start.Before(f.To):
		return false
	}
	return !j.Deleted || f.WithDeleted || askedFor && status == platform.BulkCanceled
}

func parseCursor(cursor string) (uint64, error) {
	after, err := strconv.ParseUint(cursor, 10, 64)
	if err != nil && cursor != "" {
		return 0, backend.Refuse(backend.ErrBadRequest, "The cursor %q is not valid for this list.", cursor)
	}
	return after, nil
}

// Devices implements backend.BulkOperations. It goes by cursor alone.
func (s *Service) Devices(ctx context.Context, id int64, statuses []string, p backend.Page) (list backend.List[platform.BulkDevice], err error) {
	wanted := make([]state, len(statuses))
	for i, name := range statuses {
		if wanted[i] = state(slices.Index(stateNames[:], strings.ToUpper(name))); wanted[i] < 0 {
			return list, backend.Refuse(backend.ErrBadRequest, "status=%.40s is none of %s.", name, strings.Join(stateNames[:], ", "))
		}
	}
	after, err := parseCursor(p.Cursor)
	if err != nil {
		return list, err
	}
	j, err := s.readJob(s.o.State, id)
	if err != nil {
		return list, err
	}
	targets, err := s.targets(ctx, j, ids.Object(after), p.Size+1, wanted)
	if err != nil {
		return list, err
	}
	if len(targets) > p.Size {
		targets, list.Cursor = targets[:p.Size], targets[p.Size-1].Device.String()
	}
	list.Items = make([]platform.BulkDevice, len(targets))
	text, registry := j.commandText(), s.modelOf(j)
	return list, inParallel(targets, callsAtOnce, func(i int, t target) (err error) {
		t.Reason = command.BlankReason(t.Reason, text, registry)
		if list.Items[i], err = s.describe(ctx, t); errors.Is(err, backend.ErrNotFound) {
			return nil // the device was deleted
		}
		return err
	})
}

// targets lists those behind a device that are in one of the states, over all shards.
func (s *Service) targets(ctx context.Context, j *job, after ids.Object, limit int, in []state) (list []target, err error) {
	stored := j.Counts.total() > countNow && len(in) > 0
	for _, shard := range s.shardsBehind(j, after) {
		some, err := listTargets.Call(ctx, s, listArgs{address{shard, j.ID}, after, limit - len(list), in, stored, j.Campaign != nil})
		if list = append(list, some...); err != nil || len(list) == limit {
			return list, err
		}
	}
	return list, nil
}

// describe adds the name of the device, and what its operation says.
func (s *Service) describe(ctx context.Context, t target) (platform.BulkDevice, error) {
	d := platform.BulkDevice{ID: t.Device.String(), Status: stateNames[t.State], Failure: t.Reason}
	if t.Operation != 0 {
		if op, err := s.fleet().Operation(ctx, t.Operation); !errors.Is(err, backend.ErrNotFound) {
			d.Name, d.Operation, d.Result = op.DeviceName, op.ID.String(), shorten(op.Result)
			if op.Waiting != nil {
				d.Waiting = op.Waiting.Text
			}
			return d, err
		}
	}
	m, err := s.fleet().Object(ctx, t.Device)
	d.Name = m.Name
	return d, err
}
