package erasure

import (
	"context"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/reading"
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
	Misdated []reading.Span         `json:"misdated,omitempty"` // later dates of data that was reported before Until
}

// Shard returns the shard whose leader must run the call. It implements owner.Args.
func (a deviceArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.OfObject(a.Device) }

// entry returns what the audit log says about an erasure in a tenant, which is given by its stored name.
func (a deviceArgs) entry(tenant string, n api.ErasureCounts) api.ErasureEntry {
	return api.ErasureEntry{Device: a.Device, Tenant: access.Named(tenant), Endpoint: a.Endpoint, Until: a.Until.UTC(), Erased: n}
}

var beginErasure = owner.NewVoid("beginErasure", owner.Again, (*Service).begin)

// Erase erases what one of the tenant's devices has reported and done before request.Until, after a confirmation.
// If the result is unfinished, the erasure continues in the background.
func (s *Service) Erase(ctx context.Context, device ids.Object, request api.ErasureRequest, audit api.ErasureAuditor) (api.ErasureResult, error) {
	d, err := s.readDevice(device)
	if err != nil {
		return api.ErasureResult{}, err
	}
	if d == nil {
		return api.ErasureResult{}, api.Refuse(api.ErrNotFound, "There is no device with ID %s.", device)
	}
	return s.confirmAndErase(ctx, deviceArgs{Device: device, Endpoint: d.name}, request, d.describe, audit)
}

// EraseName is like Erase for an endpoint name that the tenant may no longer have. It erases each device that can have
// had that name.
func (s *Service) EraseName(ctx context.Context, name string, request api.ErasureRequest, audit api.ErasureAuditor) (result api.ErasureResult, err error) {
	if !isEndpointName(name) {
		return result, api.Refuse(api.ErrUnprocessable, "%.40q is not a valid endpoint name.", name)
	}
	result.NoDevice = true
	for _, device := range s.possibleIDs(name) {
		one, err := s.confirmAndErase(ctx, deviceArgs{Device: device, Endpoint: name}, request, describeWithoutDevice, audit)
		if err != nil {
			return result, err
		}
		result.DeviceErasure = one.DeviceErasure
		result.Erased = result.Erased.Plus(one.Erased)
	}
	return result, nil
}

// describer returns the message of a confirmation.
type describer func(name, until string, n api.ErasureCounts) string

func (s *Service) confirmAndErase(
	ctx context.Context, args deviceArgs, request api.ErasureRequest, describe describer, audit api.ErasureAuditor,
) (r api.ErasureResult, err error) {
	zone, err := s.checkRequest(request)
	if err != nil {
		return r, err
	}
	before, err := s.readCutoff(args.Device)
	if err != nil {
		return r, err
	}
	args.Until = request.Until.Truncate(time.Millisecond)
	r.Erased, err = countErasure.Call(ctx, s, args)
	if err != nil {
		return r, err
	}
	var ahead misdated
	if args.Until.After(before.Until) { // the first erasure up to this time has dealt with it
		ahead, err = s.findMisdated(ctx, args)
	}
	if err != nil {
		return r, err
	}
	args.Misdated = ahead.spans
	r.Erased = r.Erased.Plus(ahead.counts)
	hasData := r.Erased != api.ErasureCounts{}
	hasFormerData := reachesFormerTenant(&before, args.Until)
	if args.Until.Before(before.Until) { // an erasure works up to the cut-off, which would be more than was requested
		if hasFormerData || hasData && !before.IsUnfinished {
			return r, api.RefuseField(api.ErrUnprocessable, "until", "the cut-off of %q is already %s, and never moves back. "+
				"To erase the older data that remains here or in a former tenant, specify that time or a later one.",
				args.Endpoint, showTime(before.Until, zone))
		}
		return api.ErasureResult{DeviceErasure: presentState(&before)}, nil
	}
	if hasData || hasFormerData || args.Until.After(before.Until) {
		message := describe(args.Endpoint, showTime(args.Until, zone), r.Erased) + ahead.describe(zone)
		err = api.RequireConfirmation(ctx, effectOf(message, r.Erased))
	}
	if err == nil {
		entries := []api.ErasureEntry{args.entry(s.tenant, r.Erased)}
		err = audit(ctx, entries, func(ctx context.Context) error { return beginErasure.Do(ctx, s, args) })
	}
	if err != nil {
		return r, err
	}
	r.DeviceErasure = s.await(ctx, args.Device, args.Until)
	return r, nil
}

// reachesFormerTenant reports whether a former tenant of a device may still have archived data from before until.
func reachesFormerTenant(c *history.Cutoff, until time.Time) bool {
	return slices.ContainsFunc(c.Former, func(f history.FormerTenant) bool {
		return f.Until.UnixMilli() < timing.Min(until, f.Left).UnixMilli()
	})
}

// checkRequest validates a request, and returns the zone in which its time is to be shown.
func (s *Service) checkRequest(request api.ErasureRequest) (zone *time.Location, err error) {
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
		"The next run of each archive removes the name's older data for good, and such data is discarded if it arrives later.", until, name, stored)
}

// effectOf returns the effect that the user must confirm.
func effectOf(message string, n api.ErasureCounts) platform.Effect {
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
	for _, span := range a.Misdated { // first, because the cut-off erases the last values that show the clock's lead
		if err := s.telemetry.In(s.tenant).EraseSpan(ctx, at, a.Device, span); err != nil {
			return err
		}
	}
	defer s.runner.Wake(at.Shard())
	return at.Tell(context.WithoutCancel(ctx), a.Device.Endpoint(), func(reply func(error)) endpoint.Event {
		return &endpoint.Erase{Tenant: s.tenant, Endpoint: a.Endpoint, Until: a.Until, Former: a.Former, Reply: reply}
	})
}

// await waits a short time for an erasure to finish, and returns its state. It cannot fail, because the erasure has
// begun and continues in any case.
func (s *Service) await(ctx context.Context, device ids.Object, until time.Time) api.DeviceErasure {
	ctx, cancel := context.WithTimeout(ctx, finishWait)
	defer cancel()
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
