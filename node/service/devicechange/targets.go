package devicechange

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"dormouse/codec/ids"
	"dormouse/node/api"
)

// These reasons for skipping a device mean that the change cannot apply to it. All others mean that it needs no change.
const (
	movesWithGateway     = "an end device moves only with its gateway"
	suspendedWithGateway = "an end device is suspended only with its gateway"
	staysSuspended       = "a replaced device stays suspended"
	hasExcludedEndDevice = "the filter excludes an end device that would go with the gateway"
)

var obstacles = []string{movesWithGateway, suspendedWithGateway, staysSuspended, hasExcludedEndDevice}

// findings divides the selected devices by what the change does with them.
type findings struct {
	changed    tally
	unselected tally             // the end devices among changed that only go with their gateway
	silenced   tally             // the end devices that stop reporting, and are not among changed
	skipped    map[string]*tally // by the reason

	// created is the sum of the creation times of the changed devices. A device that is deleted and added again has its old ID.
	created int64
}

func (f *findings) add(d Device, reasonToSkip string) {
	if reasonToSkip == "" {
		f.changed.add(d.Endpoint)
		f.created += d.Created.UnixMilli()
		return
	}
	if f.skipped[reasonToSkip] == nil {
		f.skipped[reasonToSkip] = new(tally)
	}
	f.skipped[reasonToSkip].add(d.Endpoint)
}

// targetReader holds the state of one call of readTargets.
type targetReader struct {
	*Job
	selected *api.DeviceSet

	mu    sync.Mutex // guards found, and the fields along and refused of the job
	found findings
}

// readTargets reads the selected devices, and keeps those that need the change.
func (j *Job) readTargets(ctx context.Context, selected *api.DeviceSet) (*findings, error) {
	j.targets = make([]target, len(selected.IDs))
	for i, id := range selected.IDs {
		j.targets[i].id = id
	}
	r := &targetReader{Job: j, selected: selected, found: findings{skipped: map[string]*tally{}}}
	err := j.forEachTarget(ctx, func(i int32) error { return r.read(ctx, &j.targets[i]) })
	j.targets = slices.DeleteFunc(j.targets, func(t target) bool { return t.endpoint == "" })
	slices.SortFunc(j.refused, func(a, b Failure) int { return strings.Compare(a.Endpoint, b.Endpoint) })
	return &r.found, err
}

// read decides about one selected device, and about the end devices that go with it.
func (r *targetReader) read(ctx context.Context, t *target) error {
	d, err := r.request.Fleet.ReadForChange(ctx, t.id)
	if errors.Is(err, api.ErrNotFound) { // it has gone since the search
		return nil
	}
	hasSelectedGateway := d.Gateway != 0 && r.selected.Has(d.Gateway)
	if err != nil || r.steps.takesEndDevices && hasSelectedGateway {
		return err
	}
	reason, err := r.reasonToSkip(d)
	if err != nil {
		return err
	}
	along, err := r.readEndDevices(ctx, d, reason == "")
	if err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.steps.silencesEndDevices && reason == "" {
		for _, member := range along {
			r.found.silenced.add(member.Endpoint)
		}
		along = nil
	}
	for _, member := range append(along, d) {
		r.found.add(member, reason)
	}
	if slices.Contains(obstacles, reason) && slices.Contains(r.request.Named, d.ID) && !hasSelectedGateway {
		r.refused = append(r.refused, Failure{d.ID.String(), d.Endpoint, "It was not changed, because " + reason + "."})
	}
	if reason != "" {
		return nil
	}
	t.endpoint = d.Endpoint
	for _, member := range along {
		r.along[d.ID] = append(r.along[d.ID], member.ID)
		if !r.selected.Has(member.ID) {
			r.found.unselected.add(member.Endpoint)
		}
	}
	return nil
}

func (r *targetReader) reasonToSkip(d Device) (reason string, err error) {
	if r.steps.skip != nil {
		reason, err = r.steps.skip(d)
	}
	isUnselected := func(id ids.Object) bool { return !r.selected.Has(id) }
	takesOthers := r.steps.takesEndDevices && slices.ContainsFunc(d.EndDevices, isUnselected)
	if reason != "" || err != nil || !takesOthers {
		return reason, err
	}
	for _, id := range d.EndDevices {
		isExcluded, err := r.request.isExcluded(id)
		if err != nil {
			return "", err
		}
		if isExcluded {
			return hasExcludedEndDevice, nil
		}
	}
	return "", nil
}

// readEndDevices returns the end devices that the plan lists with a gateway.
func (r *targetReader) readEndDevices(ctx context.Context, gateway Device, isChanged bool) (list []Device, err error) {
	if !r.steps.takesEndDevices {
		return nil, nil
	}
	takesAll := isChanged && (r.steps.countsAllEndDevices || r.steps.silencesEndDevices)
	for _, id := range gateway.EndDevices {
		if !takesAll && !r.selected.Has(id) {
			continue
		}
		d, err := r.request.Fleet.ReadForChange(ctx, id)
		if errors.Is(err, api.ErrNotFound) {
			continue
		}
		if err != nil {
			return nil, err
		}
		list = append(list, d)
	}
	return list, nil
}
