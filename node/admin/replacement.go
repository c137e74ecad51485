package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"dormouse/actors/replacement"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/coverage"
)

// DeviceReplacer replaces the devices of one tenant. Package node/service/fleet implements and documents the methods.
type DeviceReplacer interface {
	PreviewReplacement(ctx context.Context, old, successor ids.Object, at time.Time) (coverage.Takeover, error)
	Replace(ctx context.Context, old, successor ids.Object, at time.Time) (replacement.View, error)
	ReviewUndo(ctx context.Context, device ids.Object, isNew bool) (successor ids.Object, loss api.ConfigEffect, err error)
	UndoReplacement(ctx context.Context, device ids.Object, isNew bool, consent ...string) error
	Replacement(ctx context.Context, device ids.Object) (replacement.View, error)
}

// ReplacementRoutes returns the API routes that replace a device. Its argument looks up the service of a tenant.
func ReplacementRoutes(of func(tenant string) DeviceReplacer) RouteSet {
	return RouteSet{func(s *site) []route { return replacementRoutes{s, of}.routes() }}
}

type replacementRoutes struct {
	*site
	of func(tenant string) DeviceReplacer
}

const replaceExample = `{"device":"4711","at":"2026-10-14T10:30:00+02:00"}`

func (x replacementRoutes) routes() []route {
	const path = platform.DevicesPath + "/{id}/" + replacement.Resource
	const needs = access.DeviceAdmin | access.InventoryWrite | access.OperationCreate
	return inArea("lwm2m", []route{
		{id: "getReplacement", method: "GET", path: path, scope: filtered,
			serve:   need(access.InventoryRead, withInput(x.deviceNamed, x.get)),
			summary: "Show which device a device replaces, and by which device it has been replaced", answer: replacementSchema},
		{id: "replaceDevice", method: "PUT", path: path, scope: denied, serve: need(needs, withJSON(x.replace)),
			summary: "Replace a device with another one; repeat the request if it was interrupted",
			body:    replaceRequestSchema, example: replaceExample, answer: replacementSchema, audit: "device.replaced", plans: true},
		{id: "undoReplacement", method: "DELETE", path: path, scope: denied, plans: true, serve: need(needs, withInput(x.deviceNamed, x.undo)),
			summary: "Undo the replacement of a device, if there is one; cancelled operations stay cancelled",
			parameters: []parameter{{name: "new", schema: tree{"type": "boolean"}, filter: true,
				description: "The path names the new device of the replacement instead of the old one."}},
			audit: "device.replacementUndone", before: withInput(x.deviceNamed, x.get)},
	})
}

var (
	replaceRequestSchema = schemaOf[replacement.Request]("ReplaceRequest", notes{
		"device":     "The endpoint name or the ID of the new device.",
		"at":         "When the devices were exchanged. The default is now or, for a repeated request, the time that is already recorded.",
		"oldReading": "The old meter's total at the exchange, in the unit of its readings. It is stored as a measurement.",
		"newReading": "The new meter's total at the exchange.",
		"series":     "The series of the two readings, such as Water.total. It is needed if the old meter has several.",
	})
	otherDeviceSchema = schemaOf[replacement.Other]("ReplacementLink", notes{
		"id":    "The other device. This field and endpoint are absent if that device is gone, or outside the caller's groups.",
		"state": "unfinished and undoing mean that the request is still running, or was interrupted and must be repeated.",
	}).enum("state", "completed unfinished undoing")
	replacementSchema = schemaOf[replacement.View]("Replacement", notes{
		"warnings": "What to check after the replacement. Only the request that replaces a device returns warnings.",
		"followed": "The items that name the old device, such as alarm rules and schedules, and that now treat the new one in the same way.",
	}).member("replaces", otherDeviceSchema).member("replacedBy", otherDeviceSchema)
)

func (x replacementRoutes) get(_ http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
	devices, err := narrowed(r, x.of)
	if err != nil {
		return answer{}, err
	}
	shown, err := devices.Replacement(r.Context(), id)
	return jsonAnswer("", shown, err)
}

func (x replacementRoutes) replace(_ http.ResponseWriter, r *http.Request, wanted replacement.Request) (answer, error) {
	if wanted.Device == "" {
		return answer{}, api.RefuseField(api.ErrUnprocessable, "device", "specify the endpoint name or the ID of the new device.")
	}
	old, err := x.deviceNamed(r)
	successor, unknown := x.deviceCalled(r, wanted.Device)
	if err = cmp.Or(err, unknown); err != nil {
		return answer{}, err
	}
	readings, err := x.planReadings(r, wanted, old, successor)
	if err != nil {
		return answer{}, err
	}
	if x.Coverage != nil {
		err = x.Coverage.CheckReplacement(r.Context(), callerOf(r), old, successor)
	}
	if err != nil {
		return answer{}, err
	}
	plan, err := x.plan(r, old, successor, wanted.At, readings)
	if err != nil {
		return answer{}, err
	}
	return plannedWithWarnings(plan, func(api.Consent) (answer, error) { return x.apply(r, old, successor, wanted.At, readings) })
}

// plan returns what a replacement would overwrite or leave out, and the warnings that its response would have.
func (x replacementRoutes) plan(r *http.Request, old, successor ids.Object, at time.Time, readings []platform.Measurement) (plan api.Plan, err error) {
	t, err := x.of(callerOf(r).Tenant).PreviewReplacement(r.Context(), old, successor, at)
	if err != nil {
		return plan, err
	}
	plan = api.Plan{
		Summary:  fmt.Sprintf("This suspends %s, and puts %s in its place.", t.OldName, t.Spare.Endpoint),
		Targets:  []platform.Target{api.DeviceTarget(old, t.OldName), api.DeviceTarget(successor, t.Spare.Endpoint)},
		Versions: map[string]string{"overwritten": strings.Join(t.Overwritten, " ")},
		Notices:  t.Warnings,
	}
	if len(t.Overwritten) > 0 {
		plan.Effects = append(plan.Effects, platform.Effect{Code: replacement.OverwriteDetails, Message: strings.Join(t.Overwritten, " ")})
	}
	if x.Coverage != nil {
		warnings, err := x.Coverage.PreviewFollow(r.Context(), callerOf(r), old, &t)
		if err != nil {
			return plan, err
		}
		plan.Notices = append(plan.Notices, warnings...)
	}
	if x.Telemetry == nil {
		return plan, nil
	}
	for _, m := range readings {
		_, warnings, err := x.checkReading(r, m, t.At)
		if err != nil {
			return plan, err
		}
		plan.Notices = append(plan.Notices, warnings...)
	}
	late, early, err := x.findOutsideService(r, old, successor, t.At)
	if late != "" { // a technician often records the exchange later
		plan.Notices = append(plan.Notices, late)
	}
	if early != "" && !t.IsRecorded {
		plan.Effects = append(plan.Effects, platform.Effect{Code: replacement.DropConsumption, Message: early})
	}
	return plan, err
}

func (x replacementRoutes) apply(r *http.Request, old, successor ids.Object, at time.Time, readings []platform.Measurement) (answer, error) {
	shown, err := x.of(callerOf(r).Tenant).Replace(r.Context(), old, successor, at)
	if err != nil || shown.ReplacedBy == nil {
		return jsonAnswer("", shown, err)
	}
	if x.Coverage != nil {
		var warnings []string
		shown.Followed, warnings, err = x.Coverage.Follow(r.Context(), callerOf(r), old, successor)
		if err != nil {
			warnings = append(warnings, "The rules, reports and subscriptions of the old device could not be checked. Repeat the request to do so.")
		}
		shown.Warnings = append(shown.Warnings, warnings...)
	}
	if x.Telemetry != nil {
		shown.Warnings = append(shown.Warnings, x.storeReadings(r, readings, shown.ReplacedBy.At)...)
		shown.Warnings = append(shown.Warnings, x.checkTime(r, old, successor, shown.ReplacedBy.At)...)
	}
	return jsonAnswer("", shown, nil)
}

// commissioning is how long before the exchange a new device may report without causing a warning.
const commissioning = 30 * time.Minute

// findOutsideService looks for measurements outside the time in service, which suggest a wrong time or a wrong device. It
// describes those that the old device has after the exchange, and those that the new one has before it.
func (x replacementRoutes) findOutsideService(r *http.Request, old, successor ids.Object, at time.Time) (late, early string, err error) {
	describe := func(f api.MeasurementFilter, text string) (string, error) {
		f.HasSource = true
		list, err := x.telemetry(r).Measurements(r.Context(), f, api.Page{Size: 1})
		if err != nil && !errors.Is(err, api.ErrNotFound) { // the replacement itself reports a missing device
			return "", err
		}
		if len(list.Items) == 0 {
			return "", nil
		}
		return fmt.Sprintf(text, list.Items[0].Time.UTC().Format(time.RFC3339)), nil
	}
	late, err = describe(api.MeasurementFilter{Source: old, From: at.Add(time.Millisecond), Revert: true},
		"The old device has readings until %s. What it counted after the exchange is left out of the consumption.")
	if err != nil {
		return "", "", err
	}
	early, err = describe(api.MeasurementFilter{Source: successor, To: at.Add(-commissioning)},
		"The new device has readings since %s. What it counted before the exchange is left out of the consumption.")
	return late, early, err
}

// checkTime returns the results of findOutsideService as warnings about a replacement that has been carried out.
func (x replacementRoutes) checkTime(r *http.Request, old, successor ids.Object, at time.Time) (warnings []string) {
	late, early, err := x.findOutsideService(r, old, successor, at)
	if err != nil {
		return []string{"The time could not be compared with a device's readings. Repeat the request to do so."}
	}
	for _, text := range []string{late, early} {
		if text != "" {
			warnings = append(warnings, text+" If the time or a device is wrong, undo the replacement and record it again.")
		}
	}
	return warnings
}

func (x replacementRoutes) undo(_ http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	isNew := q.bool("new")
	if q.err != nil {
		return answer{}, q.err
	}
	devices := x.of(callerOf(r).Tenant)
	successor, loss, err := devices.ReviewUndo(r.Context(), id, isNew)
	if err != nil {
		return answer{}, err
	}
	return x.planExpiry(r, loss, []ids.Object{successor}, func(consent api.Consent) (answer, error) {
		return answer{}, devices.UndoReplacement(r.Context(), id, isNew, consent...)
	})
}
