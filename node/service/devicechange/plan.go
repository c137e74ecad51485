package devicechange

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"dormouse/codec/ids"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

const (
	// maxNamed is the number of devices that a sentence names.
	maxNamed = 10
	// maxTargets is the number of devices that a plan lists. A digest binds its token to all of them.
	maxTargets = 100
	// partSize is the number of devices whose effects are computed together. A part must not take longer than a request may stall.
	partSize = 5000
)

// Job is a change that has been planned.
type Job struct {
	Plan api.Plan

	change  *Change
	request *Request
	steps   *steps

	targets []target                    // sorted by ID, and thus by shard and key
	along   map[ids.Object][]ids.Object // the end devices that are counted with each gateway
	total   int64                       // the number of the targets and of those end devices
	applies []Apply                     // one for each partSize targets
	refused []Failure                   // the named devices to which the change cannot apply
}

type target struct {
	id       ids.Object
	endpoint string // empty if the device is left alone
}

// Plan checks the arguments of a request, and works out what the change would do to the devices that choose returns. It changes
// nothing.
func (c *Change) Plan(ctx context.Context, r *Request, choose func() (*api.DeviceSet, error)) (*Job, error) {
	err := c.Check(r.Arguments)
	if err != nil {
		return nil, err
	}
	j := &Job{change: c, request: r, along: map[ids.Object][]ids.Object{}}
	j.steps, err = c.prepare(ctx, r)
	if err != nil {
		return nil, err
	}
	selected, err := choose()
	if err != nil {
		return nil, err
	}
	r.selected = selected
	if r.NotExcluded != nil {
		r.NotExcluded = sync.OnceValues(r.NotExcluded)
	}
	found, err := j.readTargets(ctx, selected)
	if err != nil {
		return nil, err
	}
	j.total = found.changed.count
	j.Plan = api.Plan{Summary: j.summarize(found)}
	if j.total == 0 {
		return j, nil
	}
	j.Plan.Versions = map[string]string{"created": strconv.FormatInt(found.created, 10)}
	for _, t := range j.targets[:min(len(j.targets), maxTargets)] {
		j.Plan.Targets = append(j.Plan.Targets, api.DeviceTarget(t.id, t.endpoint))
	}
	j.Plan.MoreTargets = int(j.total) - len(j.Plan.Targets)
	if j.steps.overall != nil {
		j.Plan.Add(j.steps.overall(j.total))
	}
	return j, j.planParts(ctx)
}

// HasDevices reports whether the plan changes any device.
func (j *Job) HasDevices() bool { return j.total > 0 }

// tally counts devices, and keeps the names that come first in alphabetical order.
type tally struct {
	count int64
	names []string
}

func (t *tally) add(name string) {
	t.count++
	at, _ := slices.BinarySearch(t.names, name)
	if at < maxNamed {
		t.names = slices.Insert(t.names, at, name)
		t.names = t.names[:min(len(t.names), maxNamed)]
	}
}

// listNames returns a text such as "a, b and 3 more".
func (t *tally) listNames() string {
	more := t.count - int64(len(t.names))
	if more == 0 {
		return human.And(t.names)
	}
	return fmt.Sprintf("%s and %d more", strings.Join(t.names, ", "), more)
}

// forEachTarget calls visit with the indexes of the targets concurrently, in the order of their shards and keys.
func (j *Job) forEachTarget(ctx context.Context, visit func(int32) error) error {
	indexes := make([]int32, len(j.targets)) // owner.ChangeAll copies its items, so they should be small
	for i := range indexes {
		indexes[i] = int32(i)
	}
	door := j.request.Door
	shardOf := func(i int32) ids.Shard { return door.Env.Shards.OfObject(j.targets[i].id) }
	return owner.ChangeAll(ctx, door, indexes, shardOf, visit) // the pacer tells cheap from costly work by this function
}

func (j *Job) summarize(found *findings) string {
	if j.total == 0 && len(found.skipped) == 0 {
		return "No device matches the selection."
	}
	summary := "There is nothing to do."
	if j.total > 0 {
		summary = fmt.Sprintf("%s: %s.", j.change.Describe(j.total, j.request.Arguments), found.changed.listNames())
	}
	if found.unselected.count > 0 {
		summary += fmt.Sprintf(" That includes %s which the selected gateways take with them: %s.",
			human.Count(found.unselected.count, "other end device"), found.unselected.listNames())
	}
	if found.silenced.count > 0 {
		summary += fmt.Sprintf(" That also silences %s of the selected gateways: %s.",
			human.Count(found.silenced.count, "end device"), found.silenced.listNames())
	}
	for _, reason := range slices.Sorted(maps.Keys(found.skipped)) {
		t := found.skipped[reason]
		summary += fmt.Sprintf(" This skips %s, because %s: %s.", human.Count(t.count, "device"), reason, t.listNames())
	}
	return summary
}

// planParts adds the effects and the notices to the plan, and binds it to everything that the parts concern.
func (j *Job) planParts(ctx context.Context) error {
	digest := sha256.New()
	var parts []api.Plan
	for some := range slices.Chunk(j.targets, partSize) {
		if !j.request.Door.YieldToDevices(ctx, owner.ShortYield) {
			return ctx.Err()
		}
		var devices []ids.Object
		for _, t := range some {
			devices = append(devices, t.id)
			devices = append(devices, j.along[t.id]...)
		}
		slices.Sort(devices)
		fmt.Fprintln(digest, devices)
		part, apply, err := j.steps.plan(devices)
		if err != nil {
			return err
		}
		fmt.Fprintln(digest, part.Show(api.PlanRequest{}).Token)
		parts = append(parts, shorten(&part))
		j.applies = append(j.applies, apply)
	}
	j.Plan.Add(combine(parts))
	j.Plan.Versions["devices"] = hex.EncodeToString(digest.Sum(nil))
	return nil
}
