package admin

import (
	"cmp"
	"fmt"
	"net/http"

	"dormouse/actors/alarmrule"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/alarmrules"
)

// AlarmRuleRoutes returns the API routes that manage the alarm rules of the caller's tenant.
func AlarmRuleRoutes(service *alarmrules.Service) RouteSet {
	return RouteSet{func(s *site) []route { return alarmRules{s, service}.routes() }}
}

// alarmRules holds the HTTP handlers of the alarm rule routes.
type alarmRules struct {
	site    *site
	service *alarmrules.Service
}

const readsRules = access.InventoryRead | access.DataRead

func (a alarmRules) routes() []route {
	const one, writes = alarmrules.Path + "/{alarmRule}", readsRules | access.ProtocolWrite
	const levels = `"path":"/3/0/9","levels":[{"severity":"MAJOR","below":20}],"hysteresis":5}`
	withCounts := []parameter{{name: "withCounts", schema: tree{"type": "boolean"},
		description: "By default, the response waits up to three seconds for the rule's devices to be counted. If false, it does not wait."}}
	return inArea("alarm", []route{
		{id: "listAlarmRules", method: "GET", path: alarmrules.Path, serve: need(readsRules, a.list), scope: denied,
			summary: "List the alarm rules, with the number of devices and alarms of each rule", answer: listSchema("AlarmRules", "alarmRules", alarmRuleSchema)},
		{id: "createAlarmRule", method: "POST", path: alarmrules.Path, serve: need(writes, a.create), scope: denied, parameters: withCounts, status: http.StatusCreated,
			summary: "Create an alarm rule, and evaluate it immediately on the last known values", body: ruleRequestSchema, example: `{"name":"low-battery",` + levels, answer: alarmRuleSchema},
		{id: "previewAlarmRule", method: "POST", path: alarmrules.PreviewPath, serve: need(readsRules, a.preview), scope: denied, query: "dateFrom dateTo", quotaFree: true,
			summary: "Preview the alarms that a rule would have raised on stored data (by default, of the last week), without saving anything", body: ruleRequestSchema, example: "{" + levels, answer: rulePreviewSchema},
		{id: "getAlarmRule", method: "GET", path: one, serve: need(readsRules, a.get), scope: denied, summary: "Show an alarm rule", answer: alarmRuleSchema},
		{id: "replaceAlarmRule", method: "PUT", path: one, serve: need(writes, a.replace), scope: denied, parameters: withCounts,
			summary: "Replace an alarm rule; open alarms stay open if their value is still beyond a threshold", body: ruleRequestSchema, example: "{" + levels, answer: alarmRuleSchema},
		{id: "deleteAlarmRule", method: "DELETE", path: one, serve: need(writes, a.remove), scope: denied, summary: "Remove an alarm rule, and clear its alarms"},
		{id: "listBlindDevices", method: "GET", path: one + "/blind", serve: need(readsRules, withInput(pagingOf, a.blind)), scope: denied, query: pagingParams,
			summary: "List the devices that an alarm rule cannot evaluate, with the reasons", answer: pageSchema("devices", blindDeviceSchema)},
		{id: "shelveAlarmRule", method: "POST", path: one + "/shelve", serve: need(access.DataWrite, a.shelve), scope: denied, quotaFree: true,
			summary: "Shelve an alarm rule: acknowledge its alarms and suppress new alarms for a period. " +
				"The response has no body if the caller may not read alarm rules",
			body: shelvingSchema, example: `{"for":"8h"}`, answer: alarmRuleSchema},
	})
}

var (
	ruleDurationSchema = schemaFromJSON("", `{"type": "string", "examples": ["90s", "2h", "7d"]}`)
	ruleRequestSchema  = ruleSchema[alarmrule.Definition]("AlarmRuleRequest").require("levels")
	alarmRuleSchema    = ruleSchema[alarmrules.Rule]("AlarmRule")
	blindDeviceSchema  = schemaOf[alarmrules.BlindDevice]("BlindDevice", nil)
	rulePreviewSchema  = schemaOf[alarmrules.Preview]("AlarmRulePreview", notes{
		"series":             "The measurement series in which the resource is recorded. If the resource is not recorded, there is no history to preview.",
		"total":              "The total number of alarms that the rule would raise from the stored history and the last known values.",
		"atOnce":             "The number of alarms that the rule would raise from the last known values as soon as it is saved.",
		"alarms.byLastValue": "True if the alarm results from the last known value rather than from the stored history.",
		"alarms":             fmt.Sprintf("The newest %d alarms that the rule would raise, oldest first. For a silence rule, these are the alarms that are due now.", alarmrules.MaxListed),
	}).member("blindDevices", blindDeviceSchema)
	shelvingSchema = schemaOf[alarmrules.Shelving]("Shelving", notes{
		"for": "How long the rule is shelved (raises no alarms). The value 0s ends the shelving period.", "deviceId": "The ID or endpoint name of the device for which the rule is shelved. If omitted, the rule is shelved for all devices.",
	}).member("for", ruleDurationSchema)
)

// ruleSchema returns the OpenAPI schema of T, a type that contains an alarm rule's definition, with
// descriptions of the definition's fields.
func ruleSchema[T any](name string) *schema {
	const limit = `The threshold: a number, or a reference to a field of the device's managed object, such as ` +
		`{"field": "limits.warm", "default": 8}.`
	return schemaOf[T](name, notes{
		"filter": "A search filter that selects the rule's devices. It may contain device names and the terms endpoint:, group:, type:, hw:, hwrev:, " +
			"fw: and cell:. By default, the rule applies to all devices that have registered the LwM2M object.",
		"path": "The path of the resource to evaluate. If the instance ID is *, each instance is evaluated separately.",
		"field": "A field, such as log[].litres, that a script or a built-in decoder extracts from the " +
			"payload at path. The rule evaluates this field instead of the resource.",
		"levels.above": limit, "levels.below": limit,
		"counter": "For the measure change: true if the value is a running total. A reading that is lower than the " +
			"previous reading then leaves the alarm unchanged.",
		"maxGap":   "The longest time between two readings that count as consecutive for a level's for and times.",
		"rollover": "For a counter: the total at which the counter wraps around to 0.",
		"hold": "If true, a value is assumed to last until the next reading, so the periods in " +
			"the fields for and clearAfter can elapse without a new reading.",
		"observe": "Whether the server observes the resource: true, false, or notification attributes such as pmax=3600.",
		"flood": "For the measure silence: the minimum number of silent devices for which one combined " +
			"alarm is raised instead of one per device. They must also be more than half of the " +
			"rule's devices, in their radio cell or overall. 0 disables this.",
	}).enum("measure", "value change distance silence").enum("levels.severity", "WARNING MINOR MAJOR CRITICAL").
		member("per", ruleDurationSchema).member("clearAfter", ruleDurationSchema).member("levels.for", ruleDurationSchema).
		member("maxGap", ruleDurationSchema)
}

func (a alarmRules) of(r *http.Request) *alarmrules.Service {
	return a.service.In(access.Stored(callerOf(r).Tenant))
}

// readChange returns the body of a request that saves a rule, and the service that is to save it.
func (a alarmRules) readChange(w http.ResponseWriter, r *http.Request) (platform.Fragments, *alarmrules.Service, error) {
	service := a.of(r)
	q := parseQuery(r.URL.RawQuery)
	if q.text("withCounts") != "" && !q.bool("withCounts") {
		service = service.WithoutRecount()
	}
	members, err := parseBody(w, r, platform.ParseFragments)
	return members, service, cmp.Or(err, q.err)
}

func (a alarmRules) list(_ http.ResponseWriter, r *http.Request) (answer, error) {
	list, err := a.of(r).List(r.Context())
	return jsonAnswer("", list, err)
}

func (a alarmRules) get(_ http.ResponseWriter, r *http.Request) (answer, error) {
	rule, err := a.of(r).Get(r.Context(), r.PathValue("alarmRule"))
	return jsonAnswer("", rule, err)
}

func (a alarmRules) create(w http.ResponseWriter, r *http.Request) (answer, error) {
	members, service, err := a.readChange(w, r)
	if err != nil {
		return answer{}, err
	}
	rule, err := service.Create(r.Context(), callerOf(r), members)
	created, err := a.saved(r, rule, err)
	return created.createdAt(r, alarmrules.PathOf(rule.Name)), err
}

func (a alarmRules) replace(w http.ResponseWriter, r *http.Request) (answer, error) {
	members, service, err := a.readChange(w, r)
	if err != nil {
		return answer{}, err
	}
	filter, _ := members.Text("filter") // Replace rejects any other value
	warnings := a.site.reviewSelector(r, api.ConfigRules, r.PathValue("alarmRule"), &filter)
	rule, err := service.Replace(r.Context(), callerOf(r), r.PathValue("alarmRule"), members)
	if err == nil {
		rule.Status.Warnings = append(rule.Status.Warnings, warnings...)
	}
	return a.saved(r, rule, err)
}

// saved returns the response for a rule that has been stored, unless err is set.
func (a alarmRules) saved(r *http.Request, rule alarmrules.Rule, err error) (answer, error) {
	if err == nil {
		rule.Status.Warnings = append(rule.Status.Warnings, a.site.warnOfExclusions(r, rule.Filter)...)
	}
	return jsonAnswer("", rule, err)
}

func (a alarmRules) remove(_ http.ResponseWriter, r *http.Request) (answer, error) {
	return answer{}, a.of(r).Remove(r.Context(), callerOf(r), r.PathValue("alarmRule"))
}

func (a alarmRules) preview(w http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	from, to := q.time("dateFrom"), q.time("dateTo")
	members, err := parseBody(w, r, platform.ParseFragments)
	if err = cmp.Or(q.err, err); err != nil {
		return answer{}, err
	}
	preview, err := a.of(r).Preview(r.Context(), members, from, to)
	if err == nil {
		filter, _ := members.Text("filter") // Preview has validated the field
		preview.Warnings = append(preview.Warnings, a.site.warnOfExclusions(r, filter)...)
	}
	return jsonAnswer("", preview, err)
}

func (a alarmRules) blind(_ http.ResponseWriter, r *http.Request, g paging) (answer, error) {
	list, err := a.of(r).Blind(r.Context(), r.PathValue("alarmRule"), g.page())
	return pageOf(r, "devices", "", g, list, appendJSON[alarmrules.BlindDevice], err)
}

// shelve suppresses the alarms of a rule for a period, for one device or for all devices. The response
// contains the rule only if the caller may read alarm rules.
func (a alarmRules) shelve(w http.ResponseWriter, r *http.Request) (answer, error) {
	var device ids.Object
	wanted, err := parseBody(w, r, alarmrules.ParseShelving)
	if err == nil && wanted.Device != "" {
		device, err = a.site.deviceCalled(r, wanted.Device)
	}
	if err == nil && device != 0 && wanted.For > 0 { // shelving can be ended even after the device has been deleted
		_, err = a.site.in(r).Rhythm(r.Context(), device)
	}
	if err != nil {
		return answer{}, err
	}
	rule, err := a.of(r).Shelve(r.Context(), callerOf(r), r.PathValue("alarmRule"), device, wanted.For)
	if callerOf(r).Must(readsRules) != nil {
		return answer{}, err
	}
	return jsonAnswer("", rule, err)
}
