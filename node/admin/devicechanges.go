package admin

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/coverage"
	"dormouse/node/service/devicechange"
	"dormouse/node/service/groups"
)

// DeviceChangeRoutes returns an API route for each change that applies to a selection of devices. Its argument looks up the
// services of a tenant.
func DeviceChangeRoutes(of func(tenant string) devicechange.Services) RouteSet {
	return RouteSet{func(s *site) (routes []route) {
		for _, c := range devicechange.All {
			routes = append(routes, deviceChangeRoute{s, c, of}.declare())
		}
		return routes
	}}
}

type deviceChangeRoute struct {
	*site
	change *devicechange.Change
	of     func(tenant string) devicechange.Services
}

var deviceChangeReportSchema = schemaOf[devicechange.Report]("DeviceChangeReport", notes{
	"": "A client that accepts " + devicechange.MediaEvents + " gets one line for each event instead. The first line has the member plan, " +
		"the following ones progress or failure, and the last one report or error. Without such a last line, the change is incomplete.",
	"changed":   "The number of devices that were changed.",
	"failed":    "The number of devices whose change has failed. The change is complete only if it is 0.",
	"remaining": "The number of devices that have not been tried yet. It is 0 in a report.",
	"failures":  "The first failures. The events have all of them.",
})

func (x deviceChangeRoute) declare() route {
	c := x.change
	name := ""
	for word := range strings.SplitSeq(c.Name, "-") {
		name += upperFirst(word)
	}
	m := route{
		id: "changeDevices" + name, method: "POST", path: c.Path(), area: "lwm2m", scope: denied, selects: bySet,
		serve:   need(c.Needs|access.InventoryRead, x.plan),
		summary: c.Title + ", for each device of a selection, which is required. " + strings.TrimSuffix(c.Effect, "."),
		answer:  deviceChangeReportSchema, text: devicechange.MediaEvents, anyAccept: true,
		plans: true, changesMany: true, quotaFree: c.IsQuotaFree,
	}
	if len(c.Parameters) > 0 {
		x.describeBody(&m, "DeviceChange"+name)
	}
	return m
}

func (x deviceChangeRoute) describeBody(m *route, name string) {
	properties := tree{}
	example := map[string]string{}
	var required []string
	for _, p := range x.change.Parameters {
		property := tree{"type": "string", "description": p.Help}
		switch p.Type {
		case devicechange.Switch:
			property["type"] = "boolean"
		case devicechange.Time:
			property["format"] = "date-time"
		}
		properties[p.Name] = property
		if p.IsRequired {
			required = append(required, p.Name)
			example[p.Name] = p.Example
		}
	}
	m.body = &schema{name: name, tree: tree{"type": "object", "properties": properties}}
	if required != nil {
		m.body.tree["required"] = required
	}
	m.optionalBody = required == nil
	m.example = string(platform.Encode(example))
}

func (x deviceChangeRoute) plan(w http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	selection := x.readSetUpTo(r, q, devicechange.MaxListed)
	if q.err != nil {
		return answer{}, q.err
	}
	if !selection.isSet() {
		return answer{}, api.Refuse(api.ErrUnprocessable, "Select the devices with at least one of the query parameters device, group "+
			"and filter. The filter * selects all devices.")
	}
	by := callerOf(r)
	request := &devicechange.Request{
		Services: x.of(by.Tenant), Inventory: x.in(r), Router: &changeRouter{site: x.site, request: r},
		By: by, Arguments: devicechange.Arguments{}, DeviceTimeout: x.Timeout, Named: selection.devices,
	}
	request.NotExcluded = func() (*api.DeviceSet, error) { return selectNotExcluded(r.Context(), request.Fleet, selection) }
	if hasContent(r) {
		if err := readStrictJSON(w, r, &request.Arguments); err != nil {
			return answer{}, err
		}
	}
	job, err := x.change.Plan(r.Context(), request, func() (*api.DeviceSet, error) { return selectAll(r.Context(), request.Fleet, selection) })
	if err != nil {
		return answer{}, err
	}
	job.Plan.Add(x.reviewFilter(r, selection, job.HasDevices()))
	return planned(job.Plan, func(consent api.Consent) (answer, error) {
		if strings.Contains(strings.Join(r.Header.Values("Accept"), ","), devicechange.MediaEvents) {
			return answer{stream: func() { x.applyWithEvents(w, r, job, consent) }}, nil
		}
		report, err := job.Apply(r.Context(), consent, func(devicechange.Event) {})
		return jsonAnswer("", report, err)
	})
}

// selectAll returns the devices on which a selection acts, however many they are.
func selectAll(ctx context.Context, fleet devicechange.Fleet, d deviceSelection) (*api.DeviceSet, error) {
	named := d.devices
	if d.group == 0 && d.filter == "" {
		return api.NewDeviceSet(named), nil
	}
	parsed, err := groups.ParseSelection("Correct the filter first: ", api.JoinSelection(nil, d.group, d.filter))
	if err != nil {
		return nil, err
	}
	parsed.Current = true
	found, err := fleet.SelectAllDevices(ctx, parsed.ForAction(d.includesUnknown()))
	if err != nil {
		return nil, err
	}
	return api.NewDeviceSet(found.Among(named)), nil
}

// selectNotExcluded returns all devices that pass the negated terms of a selection's filter, or nil if there are no such terms.
func selectNotExcluded(ctx context.Context, fleet devicechange.Fleet, d deviceSelection) (*api.DeviceSet, error) {
	if d.filter == "" {
		return nil, nil
	}
	parsed, err := groups.ParseSelection("Correct the filter first: ", d.filter)
	if err != nil {
		return nil, err
	}
	parsed.Words = slices.DeleteFunc(parsed.Words, func(w search.Word) bool { return !w.Not })
	if len(parsed.Words) == 0 {
		return nil, nil
	}
	parsed.Doubtful = nil // the whole filter has been checked
	parsed.Current = true
	return fleet.SelectAllDevices(ctx, parsed.ForAction(d.includesUnknown()))
}

// reviewFilter returns what a plan says about its filter. A doubtful filter needs consent only if devices would be changed.
func (x deviceChangeRoute) reviewFilter(r *http.Request, d deviceSelection, hasDevices bool) (plan api.Plan) {
	if d.filter == "" {
		return plan
	}
	filter := api.JoinSelection(nil, d.group, d.filter)
	result := coverage.CheckAction(r.Context(), x.in(r).Find, filter)
	if hasDevices {
		plan.Effects = result.Effects()
	}
	plan.Notices = slices.DeleteFunc(result.Warnings, func(warning string) bool {
		return slices.ContainsFunc(plan.Effects, func(e platform.Effect) bool { return strings.Contains(e.Message, warning) })
	})
	_, spared := x.findSpared(r, filter, d.includesUnknown())
	plan.Notices = append(plan.Notices, spared...)
	return plan
}

// applyWithEvents writes the whole response.
func (x deviceChangeRoute) applyWithEvents(w http.ResponseWriter, r *http.Request, job *devicechange.Job, consent api.Consent) {
	lines := newExportStream(w)
	lines.media = devicechange.MediaEvents
	w.Header().Set("X-Accel-Buffering", "no")
	encoder := json.NewEncoder(lines)
	send := func(e devicechange.Event) { _ = encoder.Encode(e) } // a broken connection ends the request's context
	report, err := job.Apply(r.Context(), consent, send)
	if err == nil {
		send(devicechange.Event{Report: report})
		return
	}
	x.Logger.Warn("a change of many devices was interrupted", "by", callerOf(r).Actor(), "change", x.change.Name, "error", err)
	verdict, sentence := api.Judge(err)
	send(devicechange.Event{Error: &platform.Fault{Error: "lwm2m/" + http.StatusText(verdict.Status), Message: sentence, Info: verdict.Info()}})
}
