package erasure

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
)

const (
	// finishWait is how long a request waits for its erasure to finish. The rest is erased in the background.
	finishWait = 5 * time.Second
	// firstPoll is the first pause between two checks of whether an erasure has finished. Each further pause is twice as long.
	firstPoll = 4 * time.Millisecond
	lastPoll  = 256 * time.Millisecond
)

// deviceArgs are the arguments of a call that concerns what a device has reported and done before a time.
type deviceArgs struct {
	Device   ids.Object             `json:"device"`
	Endpoint string                 `json:"endpoint"`
	Until    time.Time              `json:"until"`
	Former   []history.FormerTenant `json:"former,omitempty"`
	Misdated history.Misdated       `json:"misdated,omitempty"` // later dates of data that was reported before Until
}

// Shard returns the shard whose leader must run the call. It implements owner.Args.
func (a deviceArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.OfObject(a.Device) }

// entry returns what the audit log says about an erasure in a tenant, which is given by its stored name.
func (a deviceArgs) entry(tenant string, n api.ErasureCounts) api.ErasureEntry {
	return api.ErasureEntry{Device: a.Device, Tenant: access.Named(tenant), Endpoint: a.Endpoint, Until: a.Until.UTC(), Erased: n}
}

var beginErasure = owner.NewVoid("beginErasure", owner.Again, (*Service).begin)

// Plan is an erasure that has been examined, but not begun.
type Plan struct {
	api.Plan
	// Result is the response, apart from the state of the erasure if the plan has targets.
	Result api.ErasureResult

	steps []step // those that change something; the device that the request names is last
	named ids.Object
}

// step is the erasure of one device.
type step struct {
	args        deviceArgs
	erased      api.ErasureCounts
	misdated    int64  // the measurements and events among the erased ones that a fast clock has dated after the cut-off
	description string // empty if the step needs no consent, because it only repeats an erasure
	// isOnlyForArchives says that the device has moved to another tenant, and has left nothing here.
	isOnlyForArchives bool
	// later is the state of an earlier erasure that covers this one. If it is set, there is nothing to do.
	later *api.DeviceErasure
}

// PlanErasure examines a request to erase what one of the tenant's devices has reported and done before request.Until. It
// refuses the request if a device that this one has replaced has such data, and the request neither includes nor spares it.
func (s *Service) PlanErasure(ctx context.Context, device ids.Object, request api.ErasureRequest) (*Plan, error) {
	return s.PlanErasureAmong(ctx, device, request, Selection{})
}

// PlanErasureAmong is like PlanErasure for one of several devices that are erased together. The plans of all these devices
// cover no replaced device twice.
func (s *Service) PlanErasureAmong(ctx context.Context, device ids.Object, request api.ErasureRequest, among Selection) (*Plan, error) {
	d, err := s.readDevice(device)
	if err != nil {
		return nil, err
	}
	if d == nil {
		return nil, api.Refuse(api.ErrNotFound, "There is no device with ID %s.", device)
	}
	own, err := s.planStep(ctx, deviceArgs{Device: device, Endpoint: d.name}, request, d.describe)
	if err != nil {
		return nil, err
	}
	p := new(Plan)
	err = s.planReplaced(ctx, p, d, request, among)
	if err != nil {
		return nil, err
	}
	p.addNamed(&own)
	return p, nil
}

// PlanErasureOfName is like PlanErasure for an endpoint name that the tenant may no longer have. The plan covers each device
// that can have had that name.
func (s *Service) PlanErasureOfName(ctx context.Context, name string, request api.ErasureRequest) (*Plan, error) {
	if !isEndpointName(name) {
		return nil, api.Refuse(api.ErrUnprocessable, "%.40q is not a valid endpoint name.", name)
	}
	if request.IncludeReplaced {
		return nil, api.RefuseField(api.ErrUnprocessable, "includeReplaced", "the tenant has no device %.40q, so the devices that it has "+
			"replaced are no longer known. Erase it without that option, and erase each of those devices by its own name.", name)
	}
	p := &Plan{Result: api.ErasureResult{NoDevice: true}}
	for _, device := range s.possibleIDs(name) {
		one, err := s.planStep(ctx, deviceArgs{Device: device, Endpoint: name}, request, describeWithoutDevice)
		if err != nil {
			return nil, err
		}
		p.addNamed(&one)
	}
	return p, nil
}

// addNamed adds the step whose state the response shows.
func (p *Plan) addNamed(one *step) {
	p.named = one.args.Device
	if one.later != nil {
		isUnfinished := p.Result.Unfinished
		p.Result.DeviceErasure = *one.later
		p.Result.Unfinished = isUnfinished
	}
	p.add(one)
}

// add adds a step. All steps share one effect.
func (p *Plan) add(one *step) {
	if one.later != nil {
		p.Result.Unfinished = p.Result.Unfinished || one.later.Unfinished
		return
	}
	p.steps = append(p.steps, *one)
	if !one.isOnlyForArchives {
		p.Targets = append(p.Targets, api.DeviceTarget(one.args.Device, one.args.Endpoint))
	}
	p.Result.Erased = p.Result.Erased.Plus(one.erased)
	var messages []string
	var datedAhead int64
	for _, each := range slices.Backward(p.steps) {
		datedAhead += each.misdated
		if each.description != "" && !slices.Contains(messages, each.description) {
			messages = append(messages, each.description)
		}
	}
	if len(messages) > 0 {
		p.Effects = []platform.Effect{EffectOf(strings.Join(messages, " "), p.Result.Erased)}
		if datedAhead > 0 {
			p.Effects[0].Counts[MisdatedCount] = datedAhead
		}
	}
}

// MisdatedCount is the key under which the counts of an erasure's effect say how many of the erased measurements and events
// have a date after the cut-off. It is absent if there are none.
const MisdatedCount = "misdated"

// describer returns the message of a confirmation.
type describer func(name, until string, n api.ErasureCounts) string

func (s *Service) planStep(ctx context.Context, args deviceArgs, request api.ErasureRequest, describe describer) (one step, err error) {
	zone, err := s.checkRequest(request)
	if err != nil {
		return one, err
	}
	before, err := s.readCutoff(args.Device)
	if err != nil {
		return one, err
	}
	args.Until = request.Until.Truncate(time.Millisecond)
	erased, err := countErasure.Call(ctx, s, args)
	if err != nil {
		return one, err
	}
	var ahead misdated
	if args.Until.After(before.Until) { // the first erasure up to this time has dealt with it
		ahead, err = s.findMisdated(ctx, args)
	}
	if err != nil {
		return one, err
	}
	args.Misdated = ahead.spans
	one = step{args: args, erased: erased.Plus(ahead.counts), misdated: ahead.counts.Measurements + ahead.counts.Events}
	hasData := one.erased != api.ErasureCounts{}
	hasFormerData := reachesFormerTenant(&before, args.Until)
	if args.Until.Before(before.Until) { // an erasure works up to the cut-off, which would be more than was requested
		if hasFormerData || hasData && !before.IsUnfinished {
			return one, api.RefuseField(api.ErrUnprocessable, "until", "the cut-off of %q is already %s, and never moves back. "+
				"To erase the older data that remains here or in a former tenant, specify that time or a later one.",
				args.Endpoint, showTime(before.Until, zone))
		}
		return step{args: args, later: new(presentState(&before))}, nil
	}
	if before.IsUnfinished && args.Until.Equal(before.Until) && !hasFormerData { // the same erasure is still running
		return step{args: args, later: new(presentState(&before))}, nil
	}
	if hasData || hasFormerData || args.Until.After(before.Until) {
		one.description = describe(args.Endpoint, showTime(args.Until, zone), one.erased) + ahead.describe(zone)
	}
	return one, nil
}

// Apply carries out a plan of the same tenant. If the result is unfinished, the erasure continues in the background.
func (s *Service) Apply(ctx context.Context, p *Plan, audit api.ErasureAuditor) (api.ErasureResult, error) {
	var entries []api.ErasureEntry
	for _, one := range p.steps {
		entries = append(entries, one.args.entry(s.tenant, one.erased))
	}
	result := p.Result
	err := audit(ctx, entries, func(ctx context.Context) error {
		for _, one := range p.steps {
			if err := beginErasure.Do(ctx, s, one.args); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return result, err
	}
	ctx, cancel := context.WithTimeout(ctx, finishWait)
	defer cancel()
	isUnfinished := result.Unfinished
	for _, one := range p.steps {
		state := s.await(ctx, one.args.Device, one.args.Until)
		isUnfinished = isUnfinished || state.Unfinished
		if one.args.Device == p.named {
			result.DeviceErasure = state
		}
	}
	result.Unfinished = isUnfinished
	return result, nil
}

// reachesFormerTenant reports whether a former tenant of a device may still have archived data from before until.
func reachesFormerTenant(c *history.Cutoff, until time.Time) bool {
	return slices.ContainsFunc(c.Former, func(f history.FormerTenant) bool {
		return f.Until.UnixMilli() < timing.Min(until, f.Left).UnixMilli()
	})
}

// checkRequest validates a request, and returns the zone in which its time is to be shown.
func (s *Service) checkRequest(request api.ErasureRequest) (zone *time.Location, err error) {
	if request.IncludeReplaced && request.SpareReplaced {
		return nil, api.RefuseField(api.ErrUnprocessable, "spareReplaced", "a request cannot both include and spare the replaced devices.")
	}
	_, offset := request.Until.Zone()
	zone = time.FixedZone("", offset)
	if request.Zone != "" {
		zone, err = api.LoadZone(request.Zone)
	}
	if err != nil {
		return nil, api.RefuseField(api.ErrUnprocessable, "zone", "specify a time zone such as Europe/Berlin.")
	}
	return zone, s.checkTime(request.Until, zone)
}

func (s *Service) checkTime(until time.Time, zone *time.Location) error {
	now := s.door.Env.RecordTime(time.Now())
	switch {
	case until.UnixMilli() <= 0:
		return api.RefuseField(api.ErrUnprocessable, "until", "specify a time after 1970, such as 2026-10-14T10:30:00+02:00.")
	case until.After(now):
		return api.RefuseField(api.ErrUnprocessable, "until", "%s lies in the future. The server's time is %s.", showTime(until, zone), showTime(now, zone))
	}
	return nil
}

// showTime returns a time with its offset from UTC, and with the name of its zone if that is known.
func showTime(t time.Time, zone *time.Location) string {
	text := t.In(zone).Format("2006-01-02T15:04:05.999Z07:00")
	_, offset := t.In(zone).Zone()
	switch {
	case zone.String() != "":
		return text + " (" + zone.String() + ")"
	case offset == 0:
		return text + " (UTC)"
	}
	return text
}

func (d *device) describe(name, until string, n api.ErasureCounts) string {
	return fmt.Sprintf("This erases for good what the device %q has reported and done before %s: %s, and its timeline. "+
		"Data from before that time can never be stored again, and the next run of each archive removes it there.%s", name, until, n, d.notes)
}

func describeWithoutDevice(name, until string, n api.ErasureCounts) string {
	stored := "and nothing from before that time is stored for it here"
	if n != (api.ErasureCounts{}) {
		stored = "but this erases for good what is still stored for it: " + n.String()
	}
	return fmt.Sprintf("This sets the cut-off %s. The tenant has no device with the endpoint name %q, %s. Check the spelling. "+
		"The next run of each archive removes the name's older data from this tenant's part for good, and such data is discarded if it arrives later. "+
		"Any devices that it has replaced keep their data.", until, name, stored)
}

// EffectOf returns the effect that the user must confirm.
func EffectOf(message string, n api.ErasureCounts) platform.Effect {
	return platform.Effect{
		Code: api.EffectEraseData, Message: message,
		Counts: map[string]int64{
			"measurements": n.Measurements, "events": n.Events, "clearedAlarms": n.ClearedAlarms, "operations": n.Operations,
			"payloads": n.Payloads, "deadLetters": n.DeadLetters, "lastValues": n.LastValues,
		},
	}
}

// begin commits a device's cut-off, and starts the background job that erases its history.
func (s *Service) begin(ctx context.Context, at owner.Here, a *deviceArgs) error {
	if s.door.Env.Full() {
		return api.ErrFull
	}
	// This comes first, because the cut-off erases the last values that show the clock's lead.
	if err := s.eraseMisdated(ctx, at, a); err != nil {
		return err
	}
	defer s.runner.Wake(at.Shard())
	return at.Tell(context.WithoutCancel(ctx), a.Device.Endpoint(), func(reply func(error)) endpoint.Event {
		return &endpoint.Erase{Tenant: s.tenant, Endpoint: a.Endpoint, Until: a.Until, Former: a.Former, Reply: reply}
	})
}

// await waits until an erasure has finished or ctx ends, and returns its state. It cannot fail, because the erasure has
// begun and continues in any case.
func (s *Service) await(ctx context.Context, device ids.Object, until time.Time) api.DeviceErasure {
	state := api.DeviceErasure{Until: until.UTC(), Unfinished: true}
	for pause := firstPoll; state.Unfinished && timing.Sleep(ctx, pause); pause = min(2*pause, lastPoll) {
		stored, err := s.Erasure(device)
		if err == nil && !stored.Until.Before(until) {
			state = stored
		}
	}
	return state
}

// Erasure returns up to which time the tenant has erased the data of a device. The result is zero if it has erased nothing.
func (s *Service) Erasure(device ids.Object) (api.DeviceErasure, error) {
	c, err := s.readCutoff(device)
	return presentState(&c), err
}

func (s *Service) readCutoff(device ids.Object) (history.Cutoff, error) {
	return history.ReadCutoff(s.state, s.door.Env.Shards.OfObject(device), s.tenant, device)
}
