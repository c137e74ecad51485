package devicechange

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/erasure"
)

var (
	untilParameter = Parameter{
		Name: "until", Type: Time, IsRequired: true, Label: "Erase everything before", Example: "2020-10-14T00:00:00+02:00",
		Help: "The data before this time is erased.",
	}
	zoneParameter    = Parameter{Name: "zone", Type: Zone, Help: "The time zone in which messages show the time, such as Europe/Berlin."}
	includeParameter = Parameter{
		Name: "includeReplaced", Type: Switch, Label: "Include replaced devices", Help: "Also erase the data of the devices that these have replaced.",
	}
	spareParameter = Parameter{
		Name: "spareReplaced", Type: Switch, Label: "Spare replaced devices",
		Help: "Keep the data of the devices that these have replaced, unless they are selected themselves.",
	}
)

// Erase erases what devices have reported and done before a time.
var Erase = &Change{
	Name: "erase", Needs: access.DeviceAdmin, IsQuotaFree: true, IsHarmful: true,
	Parameters: []Parameter{untilParameter, zoneParameter, includeParameter, spareParameter},
	Title:      "Erase history", Action: "Erase the history of $devices", Outcome: "Erased the history of $devices before $until.",
	Effect: "This removes what the devices have reported and done before a time. They keep working, and keep their keys, their open alarms " +
		"and their unfinished operations. This cannot be undone.",
	prepare: prepareErasing,
}

// erasing is the state of one request. It plans each device a second time when it erases it, so that it need not keep the plans.
type erasing struct {
	*Request
	wanted api.ErasureRequest

	mu       sync.Mutex // guards counts, notices and replaced while the devices are read
	counts   api.ErasureCounts
	notices  []string
	replaced map[string]string // the endpoint names of the replaced devices that are included, by their IDs

	unfinished atomic.Int64
}

func prepareErasing(ctx context.Context, r *Request) (*steps, error) {
	until, err := r.Arguments.time(untilParameter)
	if err != nil {
		return nil, err
	}
	e := &erasing{Request: r, replaced: map[string]string{}, wanted: api.ErasureRequest{
		Until: until, Zone: r.Arguments.text(zoneParameter),
		IncludeReplaced: r.Arguments.isOn(includeParameter), SpareReplaced: r.Arguments.isOn(spareParameter),
	}}
	skip := func(d Device) (string, error) { return e.examine(ctx, d) }
	return &steps{skip: skip, plan: withoutEffects(e.erase), overall: e.describe, afterword: e.describeUnfinished}, nil
}

func (e *erasing) planDevice(ctx context.Context, id ids.Object) (*erasure.Plan, error) {
	return e.Eraser.PlanErasureAmong(ctx, id, e.wanted, erasure.Selection{Has: e.selected.Has, Excludes: e.isExcluded})
}

// examine adds what a device would lose to the totals.
func (e *erasing) examine(ctx context.Context, d Device) (reasonToSkip string, err error) {
	plan, err := e.planDevice(ctx, d.ID)
	if err != nil {
		return "", err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.notices = append(e.notices, plan.Notices...)
	if len(plan.Effects) == 0 && plan.Result.Unfinished {
		return "the server is still erasing the history", nil
	}
	if len(plan.Effects) == 0 {
		return "the history is already erased", nil
	}
	e.counts = e.counts.Plus(plan.Result.Erased)
	for _, t := range plan.Targets {
		if t.ID != d.ID.String() {
			e.replaced[t.ID] = t.Name
		}
	}
	return "", nil
}

func (e *erasing) describe(devices int64) api.Plan {
	message := fmt.Sprintf("This erases for good the history of %s before %s: %s, and the timelines. Data from before that time "+
		"can never be stored again, and the next run of each archive removes it there.",
		human.Count(devices, "device"), e.Arguments.text(untilParameter), e.counts.WithoutZeros())
	plan := alwaysAsk(api.EffectEraseData, devices, message)
	maps.Copy(plan.Effects[0].Counts, erasure.EffectOf(message, e.counts).Counts)
	plan.Notices = limitNotices(slices.Compact(slices.Sorted(slices.Values(e.notices))))
	if len(e.replaced) > 0 {
		plan.Effects = append(plan.Effects, platform.Effect{
			Code: api.EffectEraseData, Devices: slices.Collect(maps.Values(e.replaced)),
			Message: "It also erases the history of " + human.Count(len(e.replaced), "replaced device") + ", which the numbers include.",
		})
	}
	return plan
}

func (e *erasing) erase(ctx context.Context, id ids.Object, _ api.Consent) error {
	plan, err := e.planDevice(ctx, id)
	if err != nil {
		return err
	}
	for _, t := range plan.Targets {
		if t.ID != id.String() && e.replaced[t.ID] == "" {
			return api.Refuse(api.ErrConflict, "Nothing was erased, because the device has replaced %s since the plan was made.", t.Name)
		}
	}
	result, err := e.Eraser.Apply(ctx, plan, e.RecordErasures)
	if result.Unfinished {
		e.unfinished.Add(1)
	}
	return err
}

func (e *erasing) describeUnfinished() string {
	if e.unfinished.Load() == 0 {
		return ""
	}
	return "The server is still erasing the data of " + human.Count(e.unfinished.Load(), "device") + ", and will finish by itself."
}
