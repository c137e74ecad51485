package admin

import (
	"cmp"
	"net/http"
	"net/url"
	"strings"

	"dormouse/actors/changelog"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/dataout/subscriptions"
	"dormouse/node/service/dataout/target"
)

// subscriptionHandlers holds the HTTP handlers of the routes for subscriptions, which forward a
// tenant's changes to other servers.
type subscriptionHandlers struct {
	service *subscriptions.Service
	site    *site
}

const (
	subscriptionExample = `{"name":"plant","kinds":["measurements","alarms"],"target":{"type":"webhook","url":"https://example.com/hook"}}`
	rewindExample       = `{"time":"2020-01-31T12:00:00Z"}`
)

// SubscriptionRoutes returns the API routes that manage subscriptions, which forward a tenant's data to
// external systems. All routes require the TenantAdmin permission, because the URL of such a system can be as
// sensitive as a key. The service itself checks the permissions for the subscribed kinds of data, and its
// store writes the audit entries.
func SubscriptionRoutes(service *subscriptions.Service) RouteSet {
	const one = subscriptions.Path + "/{subscription}"
	admin := func(do handler) guarded { return need(access.TenantAdmin, do) }
	return RouteSet{func(s *site) []route {
		h := subscriptionHandlers{service, s}
		return inArea("subscriptions", []route{
			{id: "listSubscriptions", method: "GET", path: subscriptions.Path, serve: admin(withInput(pagingOf, h.list)), scope: denied,
				summary: "List the subscriptions with their status", query: pagingParams, answer: pageSchema("subscriptions", subscriptionSchema)},
			{id: "createSubscription", method: "POST", path: subscriptions.Path, serve: admin(h.create), scope: denied,
				summary: "Create a subscription, which receives every change that occurs after the response", body: subscriptionChangeSchema, example: subscriptionExample,
				status: http.StatusCreated, answer: subscriptionSchema},
			{id: "getSubscription", method: "GET", path: one, serve: admin(h.get), scope: denied,
				summary: "Show a subscription with its status", answer: subscriptionSchema},
			{id: "updateSubscription", method: "PUT", path: one, serve: admin(h.update), scope: denied, quotaFree: true, plans: true,
				optionalBody: true,
				summary:      "Change a subscription; omitted fields keep their values", body: subscriptionChangeSchema, example: `{"filter":"endpoint eq 'meter-*'"}`, answer: subscriptionSchema},
			{id: "deleteSubscription", method: "DELETE", path: one, serve: admin(h.remove), scope: denied,
				summary: "Remove a subscription with its dead letters", plans: true},
			{id: "pauseSubscription", method: "POST", path: one + "/pause", serve: admin(h.setPaused(true)), scope: denied, quotaFree: true,
				summary: "Pause a subscription's delivery; new changes wait in the change log", answer: subscriptionSchema},
			{id: "resumeSubscription", method: "POST", path: one + "/resume", serve: admin(h.setPaused(false)), scope: denied, quotaFree: true,
				summary: "Resume a subscription's delivery from where it was paused", answer: subscriptionSchema},
			{id: "rewindSubscription", method: "POST", path: one + "/rewind", serve: admin(h.rewind), scope: denied, quotaFree: true,
				summary: "Restart a subscription's delivery with the changes since a specified time", body: rewindSchema, example: rewindExample, answer: subscriptionSchema,
				plans: true},
			{id: "testSubscription", method: "POST", path: one + "/test", serve: admin(h.test), scope: denied, quotaFree: true, limit: noTimeout,
				optionalBody: true,
				summary:      "Send a test message to the subscription's saved target, or to a target specified in the request", body: subscriptionTestSchema, example: `{}`,
				answer: subscriptionTestResultSchema, audit: "subscription.tested"},
			{id: "listSentMessages", method: "GET", path: one + "/messages", serve: admin(h.listMessages), scope: denied,
				summary: "List the last 20 messages that the target has acknowledged, newest first", answer: listSchema("SentMessages", "messages", sentMessageSchema)},
			{id: "listDeadLetters", method: "GET", path: one + "/deadLetters", serve: admin(withInput(pagingOf, h.listDeadLetters)), scope: denied,
				summary: "List the messages that the target has rejected (dead letters), newest first", query: pagingParams, answer: pageSchema("deadLetters", sentMessageSchema)},
			{id: "deleteDeadLetters", method: "DELETE", path: one + "/deadLetters", serve: admin(h.deleteDeadLetters), scope: denied,
				summary: "Delete all dead letters of a subscription", audit: "deadLetters.deleted"},
		})
	}}
}

var (
	kindNames    = strings.Join(changelog.AllKinds.Names(), " ")
	targetSchema = schemaOf[target.Config]("SubscriptionTarget", notes{
		"":       "The system that receives the messages. Each target type uses only some of the fields. Responses omit secrets.",
		"tls":    "true requires TLS, and false allows credentials without TLS. If omitted, credentials for another machine need TLS.",
		"secret": "The secret that signs webhook requests. If omitted, the node generates a secret and returns it only once.",
	}).enum("type", strings.Join(target.Types(), " "))
	subscriptionChangeSchema = schemaOf[subscriptions.Change]("SubscriptionChange", notes{
		"": "A new subscription requires name, kinds and target. The fields id, secrets and status are ignored.",
		"filter": "A condition in the inventory query language. It can refer to the message's data and " +
			"to endpoint, deviceId, kind and action. null removes the filter.",
		"selection":      "A search filter. Only the changes that a device has made while it matched are sent. * or null selects all objects, and an empty text is rejected.",
		"includeUnknown": "Also selects the devices that an exclusion may cover, because they have not reported the fact that it tests.",
		"attributes":     "The names of the device's attributes that each message gets in data.dormouse_Device.attributes.",
		"target":         "Replaces the whole target. Omitted secrets keep their values, unless the target's server changes.",
		"rateLimit":      "The maximum number of messages per second. 0 or null means no limit.",
	}).enum("kinds", kindNames).member("target", targetSchema)
	subscriptionSchema = schemaOf[subscriptions.Subscription]("Subscription", notes{
		"secrets":    "The names of the target's secrets that are stored.",
		"status":     "The delivery status. Omitted in the response to a request that changes the subscription.",
		"status.lag": "The age of the oldest undelivered change, in seconds.",
		"status.hoursLeft": "The estimated number of hours until the change log discards the oldest undelivered change, if " +
			"nothing is delivered. 0 means that the change has already been discarded.",
		"status.warning":           "A warning that the MQTT broker has lost the session used for commands, or does not keep that session long enough.",
		"status.unreachableShards": "The shards that did not respond, and are therefore not included in the status figures.",
	}).enum("kinds", kindNames).enum("status.state", "active failing paused suspended").enum("status.trend", "steady rising falling").member("target", targetSchema)
	rewindSchema                 = schemaOf[subscriptions.Rewind]("SubscriptionRewind", notes{"time": "The time from which changes are delivered, in ISO 8601 format. It must not be in the future."})
	subscriptionTestSchema       = schemaOf[subscriptions.Test]("SubscriptionTest", nil).member("target", targetSchema)
	subscriptionTestResultSchema = schemaOf[subscriptions.TestResult]("SubscriptionTestResult", notes{"duration": "The duration of the test, in milliseconds."})
	sentMessageSchema            = schemaOf[subscriptions.Sent]("SentMessage", notes{
		"time":    "The time at which the target responded.",
		"reason":  "The reason why the message became a dead letter.",
		"message": "The message in the target's format. Omitted if its data was larger than 128 KiB.",
	})
)

func subscriptionName(r *http.Request) string { return r.PathValue("subscription") }

// readSubscriptionJSON decodes the body of a subscription request, and rejects unknown fields. An empty
// body is treated as an empty object. The error message does not quote field values, because they may
// be secrets.
func readSubscriptionJSON(w http.ResponseWriter, r *http.Request, into any) error {
	if r.ContentLength == 0 {
		return nil
	}
	body, err := readBody(w, r)
	if err != nil {
		return err
	}
	if _, err := platform.ParseFragments(body); err != nil {
		return err
	}
	if err := decodeStrictJSON(body, into); err != nil {
		return err
	}
	if change, ok := into.(*subscriptions.Change); ok {
		return change.ReadNulls(body)
	}
	return nil
}

func (h subscriptionHandlers) list(_ http.ResponseWriter, r *http.Request, g paging) (answer, error) {
	all, err := h.service.List(r.Context(), callerOf(r).Tenant)
	return sortedPageOf(r, "subscriptions", "", g, all, func(s *subscriptions.Subscription) string { return s.Name }, err)
}

func (h subscriptionHandlers) create(w http.ResponseWriter, r *http.Request) (answer, error) {
	var c subscriptions.Change
	if err := readSubscriptionJSON(w, r, &c); err != nil {
		return answer{}, err
	}
	warnings := h.review(r, c.Name, &c)
	made, err := h.service.Create(r.Context(), callerOf(r), c)
	made.Warnings = warnings
	a, err := jsonAnswer("", made, err)
	return a.createdAt(r, subscriptions.Path+"/"+url.PathEscape(c.Name)), err
}

// review returns the warnings about a new filter or selection. It must be called before the subscription is saved.
func (h subscriptionHandlers) review(r *http.Request, name string, c *subscriptions.Change) []string {
	if !c.ChangesSelector() {
		return nil
	}
	stored := h.service.Describe(r.Context(), callerOf(r).Tenant, name)
	planned := api.ConfigItem{
		Kind: api.ConfigSubscriptions, Name: name, Selector: *cmp.Or(c.Filter, &stored.Filter), Selection: *cmp.Or(c.Selection, &stored.Selection),
	}
	return h.site.reviewPlan(r, api.ConfigPlan{Items: []api.ConfigItem{planned}})
}

func (h subscriptionHandlers) get(_ http.ResponseWriter, r *http.Request) (answer, error) {
	s, err := h.service.Get(r.Context(), callerOf(r).Tenant, subscriptionName(r))
	a, err := jsonAnswer("", s, err)
	a.secretsVersion = s.SecretsVersion
	return a, err
}

func (h subscriptionHandlers) update(w http.ResponseWriter, r *http.Request) (answer, error) {
	var c subscriptions.Change
	if err := readSubscriptionJSON(w, r, &c); err != nil {
		return answer{}, err
	}
	plan, err := h.service.PlanUpdate(r.Context(), callerOf(r), subscriptionName(r), c)
	if err != nil {
		return answer{}, err
	}
	warnings := h.review(r, subscriptionName(r), &c)
	plan.Notices = warnings
	return plannedWithWarnings(plan, func(api.Consent) (answer, error) {
		s, err := h.service.Update(r.Context(), callerOf(r), subscriptionName(r), c)
		s.Warnings = warnings
		return jsonAnswer("", s, err)
	})
}

func (h subscriptionHandlers) remove(_ http.ResponseWriter, r *http.Request) (answer, error) {
	p, err := h.service.PlanRemoval(r.Context(), callerOf(r), subscriptionName(r))
	if err != nil {
		return answer{}, err
	}
	return planned(p.Plan, func(api.Consent) (answer, error) { return answer{}, h.service.Remove(r.Context(), callerOf(r), p) })
}

func (h subscriptionHandlers) setPaused(paused bool) handler {
	return func(_ http.ResponseWriter, r *http.Request) (answer, error) {
		s, err := h.service.Update(r.Context(), callerOf(r), subscriptionName(r), subscriptions.Change{Paused: &paused})
		return jsonAnswer("", s, err)
	}
}

func (h subscriptionHandlers) rewind(w http.ResponseWriter, r *http.Request) (answer, error) {
	var body subscriptions.Rewind
	if err := readSubscriptionJSON(w, r, &body); err != nil {
		return answer{}, err
	}
	to, err := platform.ParseTime(body.Time)
	if err != nil {
		return answer{}, api.RefuseField(api.ErrUnprocessable, "time", "a valid time is required, as in %s.", rewindExample)
	}
	p, err := h.service.PlanRewind(r.Context(), callerOf(r), subscriptionName(r), to)
	if err != nil {
		return answer{}, err
	}
	return planned(p.Plan, func(api.Consent) (answer, error) {
		s, err := h.service.Rewind(r.Context(), callerOf(r), p)
		return jsonAnswer("", s, err)
	})
}

func (h subscriptionHandlers) test(w http.ResponseWriter, r *http.Request) (answer, error) {
	var body subscriptions.Test
	if err := readSubscriptionJSON(w, r, &body); err != nil {
		return answer{}, err
	}
	result, err := h.service.Test(r.Context(), callerOf(r), subscriptionName(r), body.Target)
	return jsonAnswer("", result, err)
}

func (h subscriptionHandlers) listMessages(_ http.ResponseWriter, r *http.Request) (answer, error) {
	list, err := h.service.Messages(r.Context(), callerOf(r), subscriptionName(r))
	return jsonAnswer("", map[string]any{"messages": append([]subscriptions.Sent{}, list...)}, err)
}

func (h subscriptionHandlers) listDeadLetters(_ http.ResponseWriter, r *http.Request, g paging) (answer, error) {
	list, err := cut(g.page(), func(after string, limit int) ([]subscriptions.Sent, error) {
		return h.service.DeadLetters(callerOf(r), subscriptionName(r), after, limit)
	}, (*subscriptions.Sent).SortKey)
	return pageOf(r, "deadLetters", "", g, list, appendJSON[subscriptions.Sent], err)
}

func (h subscriptionHandlers) deleteDeadLetters(_ http.ResponseWriter, r *http.Request) (answer, error) {
	return answer{}, h.service.DeleteDeadLetters(r.Context(), callerOf(r), subscriptionName(r))
}
