package admin

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

const (
	mediaRetention  = "retentionrule"
	mediaRetentions = "retentionrulecollection"
)

// retentionRoutes returns the API routes that manage retention rules. The routes declare no audit
// entries, because the rule store writes them.
func (s *site) retentionRoutes() []route {
	if s.Retention == nil {
		return nil
	}
	return inArea("retention", []route{
		{id: "listRetentionRules", method: "GET", path: platform.RetentionPath, serve: need(access.TenantRead, withInput(pagingOf, s.listRetention)), scope: denied,
			summary: "List the retention rules", query: pagingParams, answer: pageSchema("retentionRules", shared("RetentionRule"))},
		{id: "createRetentionRule", method: "POST", path: platform.RetentionPath, serve: need(access.TenantAdmin, s.createRetention), scope: denied, plans: true,
			summary: "Create a rule that keeps data for a number of days", body: shared("NewRetentionRule"),
			example: `{"dataType":"MEASUREMENT","type":"c8y_Temperature","maximumAge":30}`, status: http.StatusCreated, answer: shared("RetentionRule")},
		{id: "getRetentionRule", method: "GET", path: platform.RetentionPath + "/{id}", serve: need(access.TenantRead, s.getRetention), scope: denied,
			summary: "Show a retention rule", answer: shared("RetentionRule")},
		{id: "updateRetentionRule", method: "PUT", path: platform.RetentionPath + "/{id}", serve: need(access.TenantAdmin, s.updateRetention), scope: denied, plans: true,
			summary: "Change a retention rule", body: shared("NewRetentionRule"),
			example: `{"dataType":"MEASUREMENT","type":"c8y_Temperature","maximumAge":30}`, answer: shared("RetentionRule")},
		{id: "deleteRetentionRule", method: "DELETE", path: platform.RetentionPath + "/{id}", serve: need(access.TenantAdmin, s.deleteRetention), scope: denied, plans: true,
			summary: "Delete a retention rule"},
		{id: "getRetentionDefaults", method: "GET", path: platform.RetentionDefaultsPath, serve: need(access.TenantRead, s.getRetentionDefaults), scope: denied,
			summary: "Show for how many days data is kept if no rule matches", answer: schemaOf[platform.RetentionDefaults]("RetentionDefaults", notes{
				"maximumAge":          "The days for which measurements, events and cleared alarms are kept.",
				"operationMaximumAge": "The days for which operations are kept after their end. If the field is absent, they do not expire.",
			})},
	})
}

// listRetention responds with a page of the tenant's retention rules. A rule that has no effect
// includes a warning.
func (s *site) listRetention(_ http.ResponseWriter, r *http.Request, g paging) (answer, error) {
	all, err := s.Retention.Rules(callerOf(r))
	if err != nil {
		return answer{}, err
	}
	list, err := cutSorted(g.page(), all, func(rule *platform.RetentionRule) string { return rule.ID })
	var sources []ids.Object
	for _, rule := range list.Items {
		if id, err := ids.ParseObject(rule.Source); err == nil {
			sources = append(sources, id)
		}
	}
	inventory := preloadObjects(r.Context(), s.in(r), sources)
	for i := range list.Items {
		warnIfSourceMissing(r.Context(), inventory, &list.Items[i])
	}
	return pageOf(r, platform.RetentionList, mediaRetentions, g, list, platform.AppendRetentionRule, err)
}

// warnIfSourceMissing adds a warning to a rule whose source names a managed object that does not exist.
func warnIfSourceMissing(ctx context.Context, inventory api.Inventory, rule *platform.RetentionRule) {
	id, err := ids.ParseObject(rule.Source)
	if err != nil { // the source is *
		return
	}
	if _, err := inventory.Object(ctx, id); errors.Is(err, api.ErrNotFound) {
		rule.Warning = strings.TrimSpace(rule.Warning + " Managed object " + rule.Source + " does not exist, so the rule applies only to any data that remains from that object.")
	}
}

func pagingOf(r *http.Request) (paging, error) {
	q := parseQuery(r.URL.RawQuery)
	g := q.paging(platform.DefaultPageSize)
	return g, q.err
}

func retentionAnswer(r *http.Request, status int, rule *platform.RetentionRule) answer {
	return answer{status: status, media: mediaRetention, body: platform.AppendRetentionRule(nil, rule, baseOf(r))}
}

func (s *site) getRetention(_ http.ResponseWriter, r *http.Request) (answer, error) {
	rule, err := s.Retention.Rule(callerOf(r), r.PathValue("id"))
	warnIfSourceMissing(r.Context(), s.in(r), &rule)
	return retentionAnswer(r, http.StatusOK, &rule), err
}

func (s *site) getRetentionDefaults(http.ResponseWriter, *http.Request) (answer, error) {
	defaults, err := s.Retention.Defaults()
	return jsonAnswer("", defaults, err)
}

func (s *site) createRetention(w http.ResponseWriter, r *http.Request) (answer, error) {
	return s.putRetention(w, r, nil)
}

func (s *site) updateRetention(w http.ResponseWriter, r *http.Request) (answer, error) {
	old, err := s.Retention.Rule(callerOf(r), r.PathValue("id"))
	if err != nil {
		return answer{}, err
	}
	return s.putRetention(w, r, &old)
}

// putRetention plans to store the retention rule in the request body. The parameter old is the rule being updated, or nil
// for a new rule.
func (s *site) putRetention(w http.ResponseWriter, r *http.Request, old *platform.RetentionRule) (answer, error) {
	body, err := readBody(w, r)
	if err != nil {
		return answer{}, err
	}
	wanted, err := platform.ParseRetentionRule(body, old)
	if err != nil {
		return answer{}, err
	}
	if source, err := ids.ParseObject(wanted.Source); wanted.Source != "*" && (err != nil || source == 0) {
		return answer{}, api.Refuse(api.ErrUnprocessable, "The field %q must be the ID of a managed object, or *.", platform.Field("source"))
	}
	loss, err := s.Retention.ReviewRule(r.Context(), callerOf(r), wanted)
	if err != nil {
		return answer{}, err
	}
	return s.changeRetention(r, loss, []*platform.RetentionRule{&wanted, cmp.Or(old, &wanted)}, func(consent api.Consent) (answer, error) {
		rule, err := s.Retention.PutRule(r.Context(), callerOf(r), wanted, consent...)
		if err != nil {
			return answer{}, err
		}
		warnIfSourceMissing(r.Context(), s.in(r), &rule)
		if members, _ := platform.ParseFragments(body); string(members.Get("editable")) == "false" { // the body was parsed successfully above
			rule.Warning = strings.TrimSpace(rule.Warning + " The field editable has no effect, because every retention rule can be changed.")
		}
		a := retentionAnswer(r, http.StatusOK, &rule)
		if old == nil {
			a = a.createdAt(r, platform.RetentionPath+"/"+rule.ID)
		}
		return a, nil
	})
}

func (s *site) deleteRetention(_ http.ResponseWriter, r *http.Request) (answer, error) {
	rule, err := s.Retention.Rule(callerOf(r), r.PathValue("id"))
	if err != nil {
		return answer{}, err
	}
	loss, err := s.Retention.ReviewRemoval(r.Context(), callerOf(r), rule.ID)
	if err != nil {
		return answer{}, err
	}
	return s.changeRetention(r, loss, []*platform.RetentionRule{&rule}, func(consent api.Consent) (answer, error) {
		return answer{}, s.Retention.RemoveRule(r.Context(), callerOf(r), rule.ID, consent...)
	})
}

// changeRetention returns the plan for a change of rules that causes the given loss, if any.
func (s *site) changeRetention(r *http.Request, loss api.ConfigEffect, rules []*platform.RetentionRule, apply func(api.Consent) (answer, error)) (answer, error) {
	var sources []ids.Object
	for _, rule := range rules {
		id, err := ids.ParseObject(rule.Source)
		if err != nil { // the source is *, so no list would be complete
			sources = nil
			break
		}
		sources = append(sources, id)
	}
	return s.planExpiry(r, loss, sources, apply)
}
