package campaigns

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/core/listing"
	"dormouse/node/core/owner"
	"dormouse/node/service/campaigns/rollout"
)

// maxRecountOnRead is the maximum number of devices in a bulk operation for which [Service.Get] recounts the results
// on demand. For a larger job, Get returns the most recent count made in the background.
const maxRecountOnRead = 10_000

var recountJob = owner.New("countBulkOperation", owner.Again, func(s *Service, ctx context.Context, at owner.Here, a *Address) (*Job, error) {
	j, err := s.store.ReadJob(s.store.Env.State, a.Job)
	if err != nil {
		return nil, err
	}
	return s.recount(ctx, at, j)
})

// Get implements api.BulkOperations.
func (s *Service) Get(ctx context.Context, id int64) (platform.BulkOperation, error) {
	j, err := s.readShown(id)
	if err != nil {
		return platform.BulkOperation{}, err
	}
	if j.Campaign != nil {
		j = s.driver.WithFreshCounts(ctx, j)
	} else if j.Begun() && (j.Step() != Finished || awaitsCorrection(j)) && j.Counts.Total() <= maxRecountOnRead {
		ctx, cancel := context.WithTimeout(ctx, CountFor)
		defer cancel()
		if counted, err := recountJob.Call(ctx, s, AddressTo(s.store.Home(), id)); err == nil {
			j = counted
		}
	}
	return s.show(j), nil
}

// readShown reads the bulk operation or campaign with the given ID, as API clients may see it. For a campaign
// that a user has removed, it returns api.ErrNotFound, even while the records are still being deleted in
// the background.
func (s *Service) readShown(id int64) (*Job, error) {
	j, err := s.store.ReadJob(s.store.State, id)
	if err == nil && j.Campaign != nil && j.Campaign.Removed {
		return nil, api.Refuse(api.ErrNotFound, "There is no bulk operation %d.", id)
	}
	return j, err
}

// List implements api.BulkOperations.
func (s *Service) List(_ context.Context, f api.BulkFilter, p api.Page) (list api.List[platform.BulkOperation], err error) {
	after, err := ParseCursor(p.Cursor)
	if err != nil {
		return list, err
	}
	all, err := s.store.ReadJobs(s.store.State)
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

// matches reports whether the bulk operation or campaign j passes the list filter f. Draft campaigns and
// removed campaigns never match.
func matches(j *Job, f *api.BulkFilter) bool {
	status := j.GeneralStatus()
	askedFor := slices.Contains(f.GeneralStatus, status)
	switch {
	case j.Campaign != nil && (j.Campaign.State == rollout.Draft || j.Campaign.Removed):
		return false
	case len(f.GeneralStatus) > 0 && !askedFor, j.Start.Before(f.From), !f.To.IsZero() && !j.Start.Before(f.To):
		return false
	}
	return !j.Deleted || f.WithDeleted || askedFor && status == platform.BulkCanceled
}

// Devices implements api.BulkOperations. It returns one page of the job's devices that have one of
// the statuses, and supports paging only by cursor.
func (s *Service) Devices(ctx context.Context, id int64, statuses []string, p api.Page) (list api.List[platform.BulkDevice], err error) {
	wanted := make([]State, len(statuses))
	for i, name := range statuses {
		wanted[i] = State(slices.Index(StateNames[:], strings.ToUpper(name)))
		if wanted[i] < 0 {
			return list, api.Refuse(api.ErrBadRequest, "status=%.40s is not valid: it must be one of %s.", name, strings.Join(StateNames[:], ", "))
		}
	}
	after, err := ParseCursor(p.Cursor)
	if err != nil {
		return list, err
	}
	j, err := s.readShown(id)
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
	text := j.CommandText()
	registry := s.store.ModelOf(j)
	ctx, state := listing.ShareRequest(ctx, s.store.State)
	list.Items, err = listing.Map(ctx, state, targets, func(t target) (platform.BulkDevice, error) {
		t.Reason = command.BlankReason(t.Reason, text, registry)
		d, err := s.describe(ctx, t)
		if errors.Is(err, api.ErrNotFound) {
			return d, nil // the device was deleted
		}
		return d, err
	})
	return list, err
}

// targets reads a page of a bulk operation's per-device records (targets) from all shards. It returns at most
// limit records, for devices whose IDs are greater than the argument after. The last argument lists the
// states to include; if it is empty, all states are included.
func (s *Service) targets(ctx context.Context, j *Job, after ids.Object, limit int, in []State) (list []target, err error) {
	stored := j.Counts.Total() > maxRecountOnRead && len(in) > 0
	err = listing.AskInOrder(s.store.State, s.shardsAfter(j, after), func(shard ids.Shard) ([]target, error) {
		return listTargets.Call(ctx, s, listArgs{j.In(shard), after, limit - len(list), in, stored, j.Campaign != nil})
	}, func(some []target) (more bool, err error) {
		list = append(list, some[:min(len(some), limit-len(list))]...)
		return len(list) < limit, nil
	})
	return list, err
}

// describe returns the API representation of one device in a bulk operation. It supplements the stored record
// t with the device's name, the result of its operation, and the reason why that operation is waiting.
func (s *Service) describe(ctx context.Context, t target) (platform.BulkDevice, error) {
	d := platform.BulkDevice{ID: t.Device.String(), Status: StateNames[t.State], Failure: t.Reason}
	if t.Operation != 0 {
		if op, err := s.store.Fleet().Operation(ctx, t.Operation); !errors.Is(err, api.ErrNotFound) {
			d.Name = op.DeviceName
			d.Operation = op.ID.String()
			d.Result = Shorten(op.Result)
			if op.Waiting != nil {
				d.Waiting = op.Waiting.Text
			}
			return d, err
		}
	}
	m, err := s.store.Fleet().Object(ctx, t.Device)
	d.Name = m.Name
	return d, err
}

// show returns the API representation of a bulk operation. Secrets from its command are redacted wherever
// they can appear: in the operation template (the prototype), the note and the failure reasons.
func (s *Service) show(j *Job) platform.BulkOperation {
	b := j.Show()
	registry := s.store.ModelOf(j)
	text := j.CommandText()
	b.Prototype, b.Note = command.BlankJSON(j.Prototype, registry), command.BlankNote(j.Note, text, registry)
	if j.Step() == Creating && !j.Begun() && j.Start.Before(time.Now()) && s.store.Env.DistrustsClock(time.Now()) {
		b.Warnings = []string{nodeenv.WaitsForClock}
	}
	rampSeconds := j.Ramp * float64(b.Progress.All-1)
	if at := b.ExpiresAt(); !at.IsZero() && j.Step() == Creating && rampSeconds >= at.Sub(timing.Max(j.Start, j.Created)).Seconds() {
		b.Warnings = append(b.Warnings, "At this rate, the bulk operation expires before it has reached all devices.")
	}
	if !b.Details.Finished && platform.PrototypeWakes(j.Prototype) {
		b.Warnings = append(b.Warnings, s.wakeCosts.WarnOfFailures(s.store.Tenant)...)
	}
	if len(j.Counts.Reasons) > 0 {
		b.Details.Reasons = map[string]int64{}
	}
	for reason, n := range j.Counts.Reasons {
		b.Details.Reasons[command.BlankReason(reason, text, registry)] += n
	}
	return b
}

// isShownPrototype reports whether a client has sent back a bulk operation's operation template (prototype)
// exactly as the API showed it, with secrets redacted. If so, the caller keeps the stored template, which
// contains the real secrets.
func (s *Service) isShownPrototype(prototype json.RawMessage, j *Job) bool {
	return rollout.SameJSON(prototype, s.show(j).Prototype)
}

// devicesIn returns a page of the IDs of a bulk operation's devices, selected as in [Service.targets]. It
// implements StoreOptions.Targets, with which a new job selects the devices of an earlier job.
func (s *Service) devicesIn(ctx context.Context, tenant string, j *Job, after ids.Object, limit int, in []State) (devices []ids.Object, err error) {
	for len(devices) == 0 {
		list, err := s.In(tenant).targets(ctx, j, after, limit, in)
		if err != nil || len(list) == 0 {
			return nil, err
		}
		for _, t := range list {
			after = t.Device
			if !strings.HasPrefix(t.Reason, rollout.SparedReason) { // a job that continues j must spare the device too
				devices = append(devices, t.Device)
			}
		}
	}
	return devices, nil
}
