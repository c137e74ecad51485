package admin

import (
	"cmp"
	"net/http"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/listing"
	"dormouse/node/service/dataout/streams"
)

const (
	notificationExample      = `{"context":"tenant","subscription":"alarms","subscriptionFilter":{"apis":["alarms"]}}`
	notificationTokenExample = `{"subscriber":"billing","subscription":"alarms","expiresInMinutes":1440}`
)

type (
	notificationToken struct {
		Token string `json:"token"`
	}
	unsubscribeResult struct {
		Result string `json:"result"`
	}
)

var (
	notificationSchema = schemaOf[streams.NotificationSubscription]("NotificationSubscription", notes{
		"subscriptionFilter.typeFilter": "The type to filter by, or several types in the form 'a' or 'b'.",
		"nonPersistent":                 "Not supported: the value true is rejected.",
	}).enum("context", "mo tenant")
	notificationTokenRequestSchema = schemaOf[streams.TokenRequest]("NotificationTokenRequest", notes{
		"shared": "Not supported: the value true is rejected.", "nonPersistent": "Not supported: the value true is rejected.", "signed": "Tokens are always signed, so the value false is rejected.",
	})

	contextParameter  = parameter{name: "context", schema: tree{"type": "string", "enum": []string{"mo", "tenant"}}, description: "The context of the subscriptions."}
	tokenParameter    = parameter{name: "token", schema: tree{"type": "string"}, description: "Required. A token obtained from " + streams.TokenPath + "."}
	consumerParameter = parameter{name: "consumer", schema: tree{"type": "string"}, description: "This parameter has no effect, because shared tokens are not supported."}
)

// NotificationRoutes returns the routes of Cumulocity's Notifications 2.0 API.
func NotificationRoutes(service *streams.Notifications) RouteSet {
	return RouteSet{func(s *site) []route { return notifications{s, service}.routes() }}
}

// notifications holds the HTTP handlers of the Notifications 2.0 API.
type notifications struct {
	site    *site
	service *streams.Notifications
}

func (n notifications) routes() []route {
	const path = streams.SubscriptionsPath
	consumer := route{id: "openNotificationConsumer", method: "GET", path: streams.ConsumerPath, limit: unlimited, status: http.StatusSwitchingProtocols,
		required: "token",
		serve:    publicRaw(n.site.selfAnswering("notification2", n.consume)), scope: denied, parameters: []parameter{tokenParameter, consumerParameter},
		summary: "Open a subscriber's WebSocket, authenticated by the notification token"}
	withSlash := consumer
	withSlash.id = consumer.id + "WithSlash"
	withSlash.path = consumer.path + "/{empty...}"
	return inArea("notification2", []route{
		{id: "listNotificationSubscriptions", method: "GET", path: path, serve: need(access.TenantAdmin, n.list), scope: denied,
			summary: "List the subscriptions of Notifications 2.0", query: pagingParams + "source", answer: pageSchema("subscriptions", notificationSchema),
			parameters: []parameter{contextParameter,
				{name: "subscription", schema: tree{"type": "string"}, description: "List only the subscriptions with this name."},
				{name: "typeFilter", schema: tree{"type": "string"}, description: "List only the subscriptions whose typeFilter contains this type."}}},
		{id: "createNotificationSubscription", method: "POST", path: path, serve: need(streams.NotificationNeeds, withJSON(n.create)), scope: denied, status: http.StatusCreated,
			summary: "Create a subscription of Notifications 2.0", body: notificationSchema, example: notificationExample, answer: notificationSchema},
		{id: "deleteNotificationSubscriptions", method: "DELETE", path: path, serve: need(access.TenantAdmin, n.removeSelected), scope: denied,
			summary: "Delete the subscriptions of a source, or all subscriptions whose context is tenant", query: "source", parameters: []parameter{contextParameter}},
		{id: "getNotificationSubscription", method: "GET", path: path + "/{notification}", serve: need(access.TenantAdmin, n.get), scope: denied,
			summary: "Show a subscription of Notifications 2.0", answer: notificationSchema},
		{id: "deleteNotificationSubscription", method: "DELETE", path: path + "/{notification}", serve: need(access.TenantAdmin, n.remove), scope: denied,
			summary: "Delete a subscription of Notifications 2.0"},
		{id: "createNotificationToken", method: "POST", path: streams.TokenPath, serve: need(streams.NotificationNeeds, withJSON(n.makeToken)), scope: denied, quotaFree: true,
			summary: "Create the token with which a subscriber connects", body: notificationTokenRequestSchema, example: notificationTokenExample,
			answer: schemaOf[notificationToken]("NotificationToken", nil)},
		{id: "unsubscribeNotificationSubscriber", method: "POST", path: streams.UnsubscribePath, serve: need(access.TenantAdmin, n.unsubscribe), scope: denied, quotaFree: true,
			required: "token",
			summary:  "Unsubscribe the subscriber that a token identifies, and discard its undelivered notifications", parameters: []parameter{tokenParameter},
			answer: schemaOf[unsubscribeResult]("UnsubscribeResult", nil).enum("result", "DONE")},
		consumer, withSlash,
	})
}

func appendNotification(dst []byte, sub *streams.NotificationSubscription, base string) []byte {
	shown := *sub
	shown.Self = base + streams.SubscriptionsPath + "/" + sub.ID
	if sub.Source.ID != "" {
		shown.Source.Self = base + platform.ObjectsPath + "/" + sub.Source.ID
	}
	return appendJSON(dst, &shown, base)
}

func notificationAnswer(r *http.Request, status int, sub *streams.NotificationSubscription) answer {
	return answer{status: status, media: "subscription", body: appendNotification(nil, sub, baseOf(r))}
}

// parseNotificationSelection parses the query parameters context and source, which select Notifications
// 2.0 subscriptions. It records any error in q.
func parseNotificationSelection(q *parameters) streams.NotificationSelection {
	want := streams.NotificationSelection{Context: q.text("context"), Source: q.text("source")}
	if want.Context != "" && want.Context != streams.ContextObject && want.Context != streams.ContextTenant {
		q.fault("context=%.40s is not valid: it must be \"mo\" or \"tenant\"", want.Context)
	}
	if _, err := ids.ParseObject(want.Source); err != nil && want.Source != "" {
		q.fault("source=%.40s is not a valid managed object ID", want.Source)
	}
	return want
}

func (n notifications) list(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	g := q.paging(platform.DefaultPageSize)
	want := parseNotificationSelection(q)
	want.Name = q.text("subscription")
	want.Type = q.text("typeFilter")
	if q.err != nil {
		return answer{}, q.err
	}
	all, err := n.service.List(callerOf(r).Tenant, want)
	var list api.List[streams.NotificationSubscription]
	pager := listing.Pager[streams.NotificationSubscription]{Page: g.page(), List: &list}
	for i, more := 0, true; i < len(all) && more; i++ {
		if g.cursor != "" && all[i].ID <= g.cursor {
			more = pager.Before()
		} else {
			more = pager.Add(all[i], func() string { return all[i].ID })
		}
	}
	return pageOf(r, "subscriptions", "subscriptioncollection", g, list, appendNotification, err)
}

func (n notifications) create(_ http.ResponseWriter, r *http.Request, sub streams.NotificationSubscription) (answer, error) {
	if err := streams.CheckNotificationSubscription(&sub); err != nil {
		return answer{}, err
	}
	if source, err := ids.ParseObject(sub.Source.ID); err == nil {
		if _, err := n.site.in(r).Object(r.Context(), source); err != nil {
			return answer{}, err
		}
	}
	err := n.service.Create(r.Context(), callerOf(r), &sub)
	a := notificationAnswer(r, http.StatusCreated, &sub)
	a.location = baseOf(r) + streams.SubscriptionsPath + "/" + sub.ID
	return a, err
}

func (n notifications) get(_ http.ResponseWriter, r *http.Request) (answer, error) {
	sub, err := n.service.Get(callerOf(r).Tenant, r.PathValue("notification"))
	return notificationAnswer(r, http.StatusOK, &sub), err
}

func (n notifications) remove(_ http.ResponseWriter, r *http.Request) (answer, error) {
	sub, err := n.service.Get(callerOf(r).Tenant, r.PathValue("notification"))
	if err != nil {
		return answer{}, err
	}
	return answer{}, n.service.Remove(r.Context(), callerOf(r), sub)
}

// removeSelected deletes the Notifications 2.0 subscriptions that the query selects: either those of one
// managed object (source=ID), or the tenant-wide ones (context=tenant).
func (n notifications) removeSelected(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	want := parseNotificationSelection(q)
	want.Context = cmp.Or(want.Context, streams.ContextObject)
	if (want.Context == streams.ContextObject) != (want.Source != "") {
		q.fault("specify which subscriptions to delete with either source=ID or context=tenant")
	}
	if q.err != nil {
		return answer{}, q.err
	}
	list, err := n.service.List(callerOf(r).Tenant, want)
	if err != nil {
		return answer{}, err
	}
	return answer{}, n.service.Remove(r.Context(), callerOf(r), list...)
}

// makeToken creates the token with which a Notifications 2.0 subscriber connects. It writes its own
// audit entry, because a route's automatic audit entry would contain the token.
func (n notifications) makeToken(_ http.ResponseWriter, r *http.Request, want streams.TokenRequest) (answer, error) {
	g, err := grantOf(n.service.Hub(), r)
	if err != nil {
		return answer{}, err
	}
	token, err := n.service.MakeToken(g, &want)
	if err == nil {
		n.site.audit(r, access.Record{Activity: "notificationToken.created", What: streams.TokenPath, After: want})
	}
	return jsonAnswer("notificationtoken", notificationToken{token}, err)
}

func (n notifications) unsubscribe(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	token := q.text("token")
	if q.err != nil {
		return answer{}, q.err
	}
	return jsonAnswer("subscriptionresult", unsubscribeResult{"DONE"}, n.service.Unsubscribe(r.Context(), callerOf(r), token))
}

func (n notifications) consume(w http.ResponseWriter, r *http.Request) error {
	if r.PathValue("empty") != "" {
		return api.ErrNotFound
	}
	if err := n.site.checkSocketOrigin(r); err != nil {
		return err
	}
	return n.service.ServeConsumer(w, r, r.URL.Query().Get("token"))
}
