package admin

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"strconv"
	"time"
	"unicode/utf8"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/service/coverage"
	"dormouse/node/view"
)

// campaignHandlers holds the HTTP handlers of the campaign routes. Unlike most routes, these do not have
// their response copied to the audit log automatically, because a response consists mostly of progress counts
// that the caller did not change. The handlers write their own audit entries.
type campaignHandlers struct {
	site *site
	in   func(tenant string) rollout.Service
}

func (h campaignHandlers) of(r *http.Request) rollout.Service { return h.in(callerOf(r).Tenant) }

// CampaignRoutes returns the API routes for campaigns, which require the same permissions as bulk operations.
// Its argument looks up the campaign service of a tenant.
func CampaignRoutes(in func(tenant string) rollout.Service) RouteSet {
	return RouteSet{func(s *site) []route { return campaignHandlers{s, in}.routes() }}
}

const (
	campaignExample = `{"name":"Report hourly","operationPrototype":{"c8y_Command":{"text":"write /1/0/1 3600"}},"targets":{"filter":"*"},` +
		`"canary":{"devices":10,"gate":"manual"},"waves":[{"percent":25},{"percent":100}]}`
	reasonExample   = `{"reason":"Ticket 4711"}`
	nextWaveExample = `{"wave":1}`

	// maxCampaignReason is the maximum length, in characters, of the reason given for a campaign
	// action.
	maxCampaignReason = 200
	// countExclusionTime limits how long an exclusion without a token waits for the count of its devices.
	countExclusionTime = 5 * time.Second
	// deviceSelectionPermissions is the set of permissions required for a campaign request that selects devices.
	deviceSelectionPermissions = access.InventoryRead | access.OperationCreate
)

func (h campaignHandlers) routes() []route {
	const one = rollout.Path + "/{campaign}"
	action := func(verb string, do handler, quotaFree bool, summary string) route {
		return route{id: verb + "Campaign", method: "POST", path: one + "/" + verb, serve: need(access.OperationCreate, do), scope: denied, quotaFree: quotaFree,
			optionalBody: true,
			summary:      summary, body: campaignActionSchema, example: reasonExample, answer: campaignSchema}
	}
	start := action("start", h.start, false, "Start a draft campaign: select its devices and open the canary wave")
	start.plans = true
	return inArea("campaigns", []route{
		{id: "listCampaigns", method: "GET", path: rollout.Path, serve: need(access.OperationRead, h.list), scope: denied,
			summary: "List the campaigns, newest first", query: pagingParams, parameters: campaignParameters, answer: pageSchema(rollout.ListName, campaignSchema)},
		{id: "createCampaign", method: "POST", path: rollout.Path, serve: need(deviceSelectionPermissions, h.create), scope: denied,
			summary: "Create a campaign as a draft", body: campaignRequestSchema, example: campaignExample, status: http.StatusCreated, answer: campaignSchema},
		{id: "previewCampaign", method: "POST", path: rollout.Path + "/preview", serve: need(deviceSelectionPermissions, h.preview), scope: denied, quotaFree: true,
			summary: "Preview a campaign plan: how many devices are eligible, and when the campaign would end", parameters: campaignPreviewParameters,
			body: campaignRequestSchema, example: campaignExample, answer: campaignPreviewSchema},
		{id: "getCampaign", method: "GET", path: one, serve: need(access.OperationRead, withInput(h.current, h.get)), scope: denied,
			summary: "Show a campaign with its device counts, failure causes and forecast", answer: campaignSchema},
		{id: "updateCampaign", method: "PUT", path: one, serve: need(access.OperationCreate, withBody(h.update)), scope: denied, freeMembers: "limits window stop end",
			summary: "Change a campaign's plan; after the campaign has started, only name, note, limits, window, stop and end can be changed", body: campaignRequestSchema,
			example: `{"limits":{"startsPerMinute":120}}`, answer: campaignSchema},
		{id: "deleteCampaign", method: "DELETE", path: one, serve: need(access.OperationCreate, withInput(h.current, h.remove)), scope: denied,
			summary: "Delete a draft campaign, or a campaign that has ended"},

		start,
		action("pause", h.actionHandler("campaign.paused", rollout.Service.Pause), true, "Pause a campaign; after 10 seconds, no more devices are told to install"),
		{id: "resumeCampaign", method: "POST", path: one + "/resume", serve: need(access.OperationCreate, withInput(campaignID, h.resume)), scope: denied, quotaFree: true,
			optionalBody: true,
			summary:      "Resume a paused campaign; earlier failures and unresponsive devices are ignored when deciding whether to pause again",
			body:         campaignResumeSchema, example: reasonExample, answer: campaignSchema},
		action("stop", h.actionHandler("campaign.stopped", withoutReason(rollout.Service.Stop)), true, "Stop a campaign, and cancel the change for all devices that have not yet been told to install"),
		{id: "openCampaignWave", method: "POST", path: one + "/next", serve: need(access.OperationCreate, withInput(campaignID, h.openWave)), scope: denied,
			summary: "Open the next wave without waiting for its gate condition; responds with 409 if the specified wave is not the next wave", body: nextWaveSchema, example: nextWaveExample, answer: campaignSchema},
		{id: "excludeFromCampaign", method: "POST", path: one + "/exclude", serve: need(access.OperationCreate, withInput(campaignID, h.exclude)), scope: denied, quotaFree: true,
			summary: "Exclude devices from a campaign", body: exclusionSchema, example: `{"filter":"state:lost"}`, answer: campaignSchema, plans: true},
		{id: "retryCampaign", method: "POST", path: one + "/retry", serve: need(deviceSelectionPermissions, h.retry), scope: denied,
			summary: "Create a new draft campaign with the same plan for the devices that have failed", status: http.StatusCreated, answer: campaignSchema},

		{id: "listCampaignDevices", method: "GET", path: one + "/devices", serve: needRaw(access.OperationRead, h.site.selfAnswering("campaigns", h.listDevices)), scope: denied,
			summary: "List the devices of a campaign, paged by cursor; with Accept: text/csv " +
				"or the parameter format, export all devices as a table", limit: noTimeout,
			query: cursorParams, parameters: slices.Concat(formatParameter("Return all devices as a table instead of JSON.", "csv"), campaignDeviceParameters, cursorOnlyParameters),
			answer: pageSchema("devices", campaignDeviceSchema), text: mediaCSV},
	})
}

func campaignID(r *http.Request) (int64, error) {
	id, err := strconv.ParseInt(r.PathValue("campaign"), 10, 64)
	if err != nil {
		return 0, api.Refuse(api.ErrNotFound, "There is no campaign %.40q.", r.PathValue("campaign"))
	}
	return id, nil
}

func campaignAddress(id int64) string { return rollout.Path + "/" + strconv.FormatInt(id, 10) }

func appendCampaign(dst []byte, c *rollout.Campaign, base string) []byte {
	c.Self = base + campaignAddress(c.ID)
	return appendJSON(dst, c, base)
}

func campaignAnswer(r *http.Request, c *rollout.Campaign) answer {
	return answer{status: http.StatusOK, media: "campaign", body: appendCampaign(nil, c, baseOf(r))}
}

// current returns the campaign whose ID is in the request path.
func (h campaignHandlers) current(r *http.Request) (rollout.Campaign, error) {
	id, err := campaignID(r)
	if err != nil {
		return rollout.Campaign{}, err
	}
	return h.of(r).Get(r.Context(), id)
}

// audited writes the audit entry for a change of the campaign c, and returns a response that contains
// the campaign.
func (h campaignHandlers) audited(r *http.Request, c *rollout.Campaign, change access.Record) answer {
	change.What = campaignAddress(c.ID)
	h.site.audit(r, change)
	return campaignAnswer(r, c)
}

// auditedPlan returns a campaign's plan as JSON for an audit entry. The campaign service has already
// redacted the plan's secrets. The list of devices is omitted, because it would make the entry too long
// to display.
func auditedPlan(c *rollout.Campaign) json.RawMessage {
	plan := c.Plan
	plan.Targets.Devices = nil
	return appendJSON(nil, &plan, "")
}

// checkPlan rejects a campaign plan that would reveal data that the caller may not read. A plan with a
// profile requires the DataRead permission, because the campaign's operations show the profile's
// values. Filters on last known values require the same permission.
func checkPlan(r *http.Request, p *rollout.Plan) error {
	if p.Profile == nil {
		return checkFilterPermission(r, filtersOf(p)...)
	}
	return callerOf(r).Must(access.DataRead)
}

// filtersOf returns all search filters of a campaign's plan.
func filtersOf(p *rollout.Plan) []string { return append(p.Filters(nil), p.Targets.Filter) }

// reviewFilters returns the doubtful parts of the filters of a campaign's plan.
func (h campaignHandlers) reviewFilters(r *http.Request, p *rollout.Plan) coverage.FilterResult {
	version := installedVersion(p.Prototype)
	if p.Firmware != nil {
		version = p.Firmware.Version
	}
	return h.site.reviewInstallation(r, version, filtersOf(p)...)
}

// readPlan parses the campaign plan in the request body and checks the caller's permissions for it. It
// also returns the raw body.
func readPlan(w http.ResponseWriter, r *http.Request) (p rollout.Plan, body []byte, err error) {
	if body, err = readBody(w, r); err != nil {
		return p, nil, err
	}
	if p, err = rollout.ParsePlan(body); err != nil {
		return p, nil, err
	}
	return p, body, checkPlan(r, &p)
}

// readOptionalJSON decodes the JSON request body into its last argument and rejects unknown fields, like
// readStrictJSON. However, a missing or empty body is accepted, and leaves that argument unchanged.
func readOptionalJSON(w http.ResponseWriter, r *http.Request, into any) error {
	if r.Body == nil {
		return nil
	}
	body := bufio.NewReader(r.Body)
	if _, err := body.Peek(1); err == io.EOF {
		return nil
	}
	r.Body = io.NopCloser(body)
	return readStrictJSON(w, r, into)
}

// preview responds with what the campaign plan in the request body would do, without storing the plan. If the
// query parameter "draft" gives the ID of a draft campaign, the devices excluded from that draft are excluded
// from the preview too.
func (h campaignHandlers) preview(w http.ResponseWriter, r *http.Request) (answer, error) {
	plan, _, err := readPlan(w, r)
	if err != nil {
		return answer{}, err
	}
	var draft int64
	if text := r.URL.Query().Get("draft"); text != "" {
		draft, err = strconv.ParseInt(text, 10, 64)
		if err != nil || draft < 1 {
			return answer{}, api.RefuseField(api.ErrBadRequest, "draft", "%.40q is not the ID of a campaign.", text)
		}
	}
	warnings := h.reviewFilters(r, &plan).Warnings
	preview, err := h.of(r).Preview(r.Context(), plan, draft)
	preview.Warnings = slices.Insert(preview.Warnings, 0, warnings...)
	return jsonAnswer("campaignpreview", preview, err)
}

func (h campaignHandlers) create(w http.ResponseWriter, r *http.Request) (answer, error) {
	plan, body, err := readPlan(w, r)
	if err != nil {
		return answer{}, err
	}
	key, err := keyOf(r, rollout.Path, body)
	if err != nil {
		return answer{}, err
	}
	warnings := h.reviewFilters(r, &plan).Warnings
	made, err := h.of(r).Create(r.Context(), callerOf(r), plan, key)
	if err != nil {
		return answer{}, err
	}
	made.Warnings = warnings
	return h.created(r, &made), nil
}

// retry creates a new draft campaign for the devices that failed in the campaign named in the request path.
func (h campaignHandlers) retry(w http.ResponseWriter, r *http.Request) (answer, error) {
	if err := readOptionalJSON(w, r, new(struct{})); err != nil {
		return answer{}, err
	}
	failed, err := h.current(r)
	if err == nil {
		err = checkPlan(r, &failed.Plan)
	}
	if err != nil {
		return answer{}, err
	}
	key, err := keyOf(r, rollout.Path, []byte(campaignAddress(failed.ID))) // binds the idempotency key to this campaign
	if err != nil {
		return answer{}, err
	}
	made, err := h.of(r).Retry(r.Context(), callerOf(r), failed.ID, key)
	if err != nil {
		return answer{}, err
	}
	return h.created(r, &made), nil
}

func (h campaignHandlers) created(r *http.Request, c *rollout.Campaign) answer {
	a := h.audited(r, c, access.Record{Activity: "campaign.created", After: auditedPlan(c)})
	a.status = http.StatusCreated
	a.location = c.Self
	return a
}

func (h campaignHandlers) get(_ http.ResponseWriter, r *http.Request, c rollout.Campaign) (answer, error) {
	return campaignAnswer(r, &c), nil
}

// update applies the fields in the request body to a campaign's plan, and writes the changed fields to
// the audit log.
func (h campaignHandlers) update(_ http.ResponseWriter, r *http.Request, body []byte) (answer, error) {
	var warnings []string
	was, err := h.current(r)
	if err == nil && was.State == rollout.Draft {
		warnings, err = h.checkDraftChange(r, &was.Plan, body)
	}
	if err != nil {
		return answer{}, err
	}
	now, err := h.of(r).Update(r.Context(), callerOf(r), was.ID, body)
	if err != nil {
		return answer{}, err
	}
	now.Warnings = warnings
	change := access.Record{Activity: "campaign.changed"}
	change.Before, change.After = changedMembers(auditedPlan(&was), auditedPlan(&now))
	return h.audited(r, &now, change), nil
}

// checkDraftChange checks the caller's permissions for editing a draft campaign. It applies the change in
// body to the current plan, and requires the same permissions as for creating a draft with the resulting
// plan. If the plan's filters change, it also checks their exclusions.
func (h campaignHandlers) checkDraftChange(r *http.Request, was *rollout.Plan, body []byte) (warnings []string, err error) {
	if err := callerOf(r).Must(deviceSelectionPermissions); err != nil {
		return nil, err
	}
	wanted, err := was.Changed(body, false)
	if err == nil {
		err = checkPlan(r, &wanted)
	}
	if err != nil || slices.Equal(filtersOf(was), filtersOf(&wanted)) {
		return nil, err
	}
	return h.reviewFilters(r, &wanted).Warnings, nil
}

func (h campaignHandlers) remove(_ http.ResponseWriter, r *http.Request, c rollout.Campaign) (answer, error) {
	if err := h.of(r).Remove(r.Context(), c.ID); err != nil {
		return answer{}, err
	}
	h.audited(r, &c, access.Record{Activity: "campaign.removed", Before: auditedPlan(&c)})
	return answer{}, nil
}

// campaignAction is a method of rollout.Service that changes the state of a campaign.
type campaignAction func(s rollout.Service, ctx context.Context, by *access.Principal, id int64, reason string) (rollout.Campaign, error)

// withoutReason adapts a campaign service method that takes no reason to the campaignAction type. The
// reason is then recorded only in the audit log.
func withoutReason(do func(rollout.Service, context.Context, *access.Principal, int64) (rollout.Campaign, error)) campaignAction {
	return func(s rollout.Service, ctx context.Context, by *access.Principal, id int64, _ string) (rollout.Campaign, error) {
		return do(s, ctx, by, id)
	}
}

func checkCampaignReason(reason string) error {
	if utf8.RuneCountInString(reason) > maxCampaignReason {
		return api.RefuseField(api.ErrUnprocessable, "reason", "must not be longer than %d characters.", maxCampaignReason)
	}
	return nil
}

// auditedAction holds the details of a campaign action that are recorded in the audit log.
type auditedAction struct {
	Name    string `json:"name"`
	Reason  string `json:"reason,omitempty"`
	Wave    int    `json:"wave,omitempty"`
	Filter  string `json:"filter,omitempty"`
	Devices int    `json:"devices,omitempty"` // the number of devices excluded by ID
	Rerun   bool   `json:"rerunOperations,omitempty"`
}

// actionHandler returns an HTTP handler that applies a state change, such as pause or stop, to a campaign. The
// handler records the change in the audit log under the given activity name.
func (h campaignHandlers) actionHandler(activity string, do campaignAction) handler {
	return withInput(campaignID, func(w http.ResponseWriter, r *http.Request, id int64) (answer, error) {
		var body platform.CampaignAction
		if err := readOptionalJSON(w, r, &body); err != nil {
			return answer{}, err
		}
		if err := checkCampaignReason(body.Reason); err != nil {
			return answer{}, err
		}
		c, err := do(h.of(r), r.Context(), callerOf(r), id, body.Reason)
		if err != nil {
			return answer{}, err
		}
		return h.audited(r, &c, access.Record{Activity: activity, After: auditedAction{Name: c.Name, Reason: body.Reason}}), nil
	})
}

// start starts a draft. The request must confirm the filters of the plan that are doubtful at that moment,
// unless the campaign only reads.
func (h campaignHandlers) start(w http.ResponseWriter, r *http.Request) (answer, error) {
	var body platform.CampaignAction
	err := readOptionalJSON(w, r, &body)
	if err == nil {
		err = checkCampaignReason(body.Reason)
	}
	if err != nil {
		return answer{}, err
	}
	draft, err := h.current(r)
	if err != nil {
		return answer{}, err
	}
	var review coverage.FilterResult
	var deleted []platform.Effect
	if draft.State == rollout.Draft {
		review = h.reviewFilters(r, &draft.Plan)
		deleted, err = h.site.in(r).Packages().ReviewInstallation(draft.Plan.Operation())
	}
	if err != nil {
		return answer{}, err
	}
	var doubts []platform.Effect
	if !view.OnlyReads(draft.Plan.Prototype) {
		doubts = review.Effects()
	}
	plan := api.Plan{Effects: append(doubts, deleted...), Notices: review.Warnings}
	plan.Versions = map[string]string{"campaign": string(platform.Encode([]any{draft.Plan, draft.Exclusions}))}
	if draft.State == rollout.Draft {
		targets := platform.BulkSelection{Filter: draft.Plan.Targets.Filter, Group: ids.Object(draft.Plan.Targets.Group), IncludeUnknown: draft.Plan.IncludeUnknown}
		h.site.bindToSelection(r, &plan, targets, view.OnlyReads(draft.Plan.Prototype))
		plan.Add(api.Plan{Summary: "The campaign sends " + view.DescribePlanChange(&draft.Plan) + ". " + describeHazards(draft.Plan.Commands())})
	}
	return plannedWithWarnings(plan, func(api.Consent) (answer, error) {
		c, err := h.of(r).Start(r.Context(), callerOf(r), draft.ID)
		if err != nil {
			return answer{}, err
		}
		c.Warnings = review.Warnings
		return h.audited(r, &c, access.Record{Activity: "campaign.started", After: auditedAction{Name: c.Name, Reason: body.Reason}}), nil
	})
}

// resume continues a paused campaign. After a restore from a backup, the request must say explicitly that
// devices may run an operation with a side effect again.
func (h campaignHandlers) resume(w http.ResponseWriter, r *http.Request, id int64) (answer, error) {
	var body platform.CampaignResume
	if err := readOptionalJSON(w, r, &body); err != nil {
		return answer{}, err
	}
	if err := checkCampaignReason(body.Reason); err != nil {
		return answer{}, err
	}
	resume := h.of(r).Resume
	if body.Rerun {
		resume = h.of(r).Rerun
	}
	c, err := resume(r.Context(), callerOf(r), id)
	if err != nil {
		return answer{}, err
	}
	return h.audited(r, &c, access.Record{Activity: "campaign.resumed", After: auditedAction{Name: c.Name, Reason: body.Reason, Rerun: body.Rerun}}), nil
}

func (h campaignHandlers) openWave(w http.ResponseWriter, r *http.Request, id int64) (answer, error) {
	var body platform.CampaignWaveRequest
	if err := readOptionalJSON(w, r, &body); err != nil {
		return answer{}, err
	}
	if body.Wave == nil {
		return answer{}, api.RefuseField(api.ErrUnprocessable, "wave", "specify the number of the wave to open, as in %s. The campaign's field nextWave shows this number.", nextWaveExample)
	}
	c, err := h.of(r).Next(r.Context(), callerOf(r), id, *body.Wave)
	if err != nil {
		return answer{}, err
	}
	return h.audited(r, &c, access.Record{Activity: "campaign.advanced", After: auditedAction{Name: c.Name, Wave: *body.Wave}}), nil
}

func (h campaignHandlers) exclude(w http.ResponseWriter, r *http.Request, id int64) (answer, error) {
	e, err := parseBody(w, r, rollout.ParseExclusion)
	if err == nil {
		err = checkFilterPermission(r, e.Filter)
	}
	if err != nil {
		return answer{}, err
	}
	current, err := h.current(r)
	if err != nil {
		return answer{}, err
	}
	effects, warnings := h.site.reviewSpared(r, e.Filter, current.Plan.Prototype)
	plan := api.Plan{Effects: effects, Notices: warnings}
	if e.Filter != "" {
		err = h.addExcluded(r, &plan, id, e.Filter)
	}
	if err != nil {
		return answer{}, err
	}
	return plannedWithWarnings(plan, func(consent api.Consent) (answer, error) {
		c, err := h.of(r).Exclude(r.Context(), callerOf(r), id, e)
		if err != nil {
			return answer{}, err
		}
		c.Warnings = warnings
		if plan.Summary != "" && !consent.HasToken() { // otherwise the sender has seen it
			c.Warnings = append(c.Warnings, plan.Summary)
		}
		return h.audited(r, &c, access.Record{Activity: "campaign.narrowed", After: auditedAction{Name: c.Name, Filter: e.Filter, Devices: len(e.Devices)}}), nil
	})
}

// addExcluded adds the devices that a filter takes out of a campaign to the plan of an exclusion.
func (h campaignHandlers) addExcluded(r *http.Request, plan *api.Plan, id int64, filter string) error {
	limit := countExclusionTime
	if mayBindToken(r) {
		limit = selectionTimeout / 2 // the rest is for the search below
	}
	ctx, cancel := context.WithTimeout(r.Context(), limit)
	defer cancel()
	count, err := h.of(r).CountExclusion(ctx, id, filter)
	if err != nil {
		return err
	}
	plan.Add(count.Plan(listSome(h.site.nameDevices(r, count.Examples), count.Excluded)))
	// The campaign is still selecting its devices, or a node cannot count them. All devices that match include those of the campaign.
	if count.IsIncomplete && isPlanSeen(r, plan) {
		plan.Selected = h.site.findSelected(r, search.Selection{Text: filter, Mode: search.Spare}.Search())
		plan.Notices = append(plan.Notices, describeSelected("the filter", plan.Selected))
	}
	return nil
}
