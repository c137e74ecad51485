package admin

import (
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/service/definitions"
	"dormouse/node/view"
)

// DefinitionRoutes returns the routes that list, show, create, change and remove the definitions of a kind. The store writes
// their audit entries.
func DefinitionRoutes[R, C, V any](kind *definitions.Kind[R, C, V], store definitions.Store[C, V]) RouteSet {
	return RouteSet{func(s *site) []route { return definitionRoutes(s, kind, store, nil) }}
}

// definitionRoutes is DefinitionRoutes for a feature with further routes. It also gives the definitions their entity tags,
// and enters the kind in the check of configuration files. The argument members has the fields with a schema of their own.
func definitionRoutes[R, C, V any](s *site, kind *definitions.Kind[R, C, V], store definitions.Store[C, V], members map[string]*schema) []route {
	h := definitionHandlers[C, V]{s, &kind.Description, store}
	noun := joinWords(kind.Noun)
	list := joinWords(kind.Name)
	one := DefinitionPattern(&kind.Description)
	request, item := definitionSchemas[C, V](&kind.Description, members)
	texts := &kind.API
	writes := kind.Stored.Needs()

	s.editables = append(s.editables, editable{read: "get" + noun, writes: "update" + noun + " delete" + noun, only: kind.Fields})
	s.configKinds[kind.Name] = api.ConfigKind{Room: store.CheckRoom, Save: CheckItemAs(store.CheckSave)}
	return inArea(kind.Area, []route{
		{id: "list" + list, method: "GET", path: kind.Path, serve: need(kind.Reads, withInput(pagingOf, h.list)), scope: denied,
			summary: texts.List, query: pagingParams, answer: pageSchema(kind.Name, item)},
		{id: "create" + noun, method: "POST", path: kind.Path, serve: need(writes, withJSON(h.create)), scope: denied, plans: true,
			summary: texts.Create, body: request, example: texts.Example, status: http.StatusCreated, answer: item},
		{id: "get" + noun, method: "GET", path: one, serve: need(kind.Reads, h.get), scope: denied, summary: texts.Get, answer: item},
		{id: "update" + noun, method: "PUT", path: one, serve: need(writes, withJSON(h.update)), scope: denied, plans: true, quotaFree: true,
			summary: texts.Change, body: request, example: texts.ChangeExample, answer: item},
		{id: "delete" + noun, method: "DELETE", path: one, serve: need(writes, h.remove), scope: denied, summary: texts.Remove},
	})
}

// DefinitionPattern returns the path of the routes for one definition of a kind, such as "/…/schedules/{schedule}".
func DefinitionPattern(kind *definitions.Description) string {
	return kind.Path + "/{" + wildcardOf(kind) + "}"
}

func wildcardOf(kind *definitions.Description) string {
	noun := joinWords(kind.Noun)
	return strings.ToLower(noun[:1]) + noun[1:]
}

// joinWords turns "street lamp" and "street-lamp" into "StreetLamp".
func joinWords(text string) (joined string) {
	for word := range strings.FieldsSeq(strings.ReplaceAll(text, "-", " ")) {
		joined += upperFirst(word)
	}
	return joined
}

// declaredKinds returns the names of the wanted kinds of definitions, with spaces between them.
func declaredKinds(isWanted func(*definitions.Description) bool) string {
	var names []string
	for _, kind := range definitions.Declared() {
		if isWanted(kind) {
			names = append(names, kind.Name)
		}
	}
	return strings.Join(names, " ")
}

func definitionSchemas[C, V any](kind *definitions.Description, members map[string]*schema) (request, item *schema) {
	requestNotes := notes{}
	if kind.IsEdited("includeUnknown") {
		requestNotes["includeUnknown"] = includeUnknownNote
	}
	maps.Copy(requestNotes, kind.API.RequestNotes)
	itemNotes := notes{"warnings": warningsNote}
	maps.Copy(itemNotes, kind.API.ItemNotes)
	request = schemaOf[C](joinWords(kind.Noun)+"Change", requestNotes)
	item = schemaOf[V](joinWords(kind.Noun), itemNotes)
	for field, values := range kind.API.Enums {
		item.enum(field, values)
		if kind.IsEdited(field) {
			request.enum(field, values)
		}
	}
	for field, part := range members {
		request.member(field, part)
		item.member(field, part)
	}
	return request, item
}

// definitionHandlers holds the HTTP handlers for one kind of definition.
type definitionHandlers[C, V any] struct {
	site  *site
	kind  *definitions.Description
	store definitions.Store[C, V]
}

func (h definitionHandlers[C, V]) name(r *http.Request) string {
	return r.PathValue(wildcardOf(h.kind))
}

func (h definitionHandlers[C, V]) list(_ http.ResponseWriter, r *http.Request, g paging) (answer, error) {
	all, err := h.store.List(r.Context(), callerOf(r).Tenant)
	return sortedPageOf(r, h.kind.Name, "", g, all, definitions.NameOf[V], err)
}

func (h definitionHandlers[C, V]) get(_ http.ResponseWriter, r *http.Request) (answer, error) {
	one, err := h.store.Get(r.Context(), callerOf(r).Tenant, h.name(r))
	return jsonAnswer("", one, err)
}

func (h definitionHandlers[C, V]) create(_ http.ResponseWriter, r *http.Request, change C) (answer, error) {
	draft, err := h.store.DraftNew(r.Context(), callerOf(r), change)
	if err != nil {
		return answer{}, err
	}
	plan, warnings, err := h.plan(r, &draft)
	if err != nil {
		return answer{}, err
	}
	return planned(plan, func(api.Consent) (answer, error) {
		made, err := draft.Save(r.Context(), warnings)
		a, err := jsonAnswer("", made, err)
		return a.createdAt(r, h.kind.Address(draft.Name)), err
	})
}

func (h definitionHandlers[C, V]) update(_ http.ResponseWriter, r *http.Request, change C) (answer, error) {
	draft, err := h.store.DraftChange(r.Context(), callerOf(r), h.name(r), change)
	if err != nil {
		return answer{}, err
	}
	plan, warnings, err := h.plan(r, &draft)
	if err != nil {
		return answer{}, err
	}
	return planned(plan, func(api.Consent) (answer, error) {
		changed, err := draft.Save(r.Context(), warnings)
		return jsonAnswer("", changed, err)
	})
}

// plan returns the plan of a change, and the warnings for its response. A definition that sends operations needs the consent
// of a bulk operation, even if its filter selects no device at present, because nobody can confirm its later runs.
func (h definitionHandlers[C, V]) plan(r *http.Request, draft *definitions.Draft[V]) (plan api.Plan, warnings []string, err error) {
	plan.Versions = map[string]string{h.kind.Noun + "/" + draft.Name: strconv.FormatUint(draft.Revision, 10)}
	warnings = h.site.reviewSelector(r, h.kind.Name, draft.Name, draft.Selector)
	switch {
	case draft.IsResumed:
		plan.Add(h.site.planResumption(r, &draft.Review))
	case draft.Operation != nil:
		result := h.site.reviewSelection(r, draft.Filter)
		_, spared := h.site.findSpared(r, draft.Filter, draft.IncludeUnknown)
		warnings = slices.Concat(warnings, result.Warnings, spared)
		if !view.OnlyReads(draft.Operation) {
			plan.Effects = result.Effects()
		}
		var deleted []platform.Effect
		deleted, err = h.site.in(r).Packages().ReviewInstallation(draft.Operation)
		plan.Effects = append(plan.Effects, deleted...)
		isSeen := isPlanSeen(r, &plan)
		plan.Add(h.site.planHazards(r, &draft.Review, isSeen))
		if isSeen && plan.Selected == nil && len(plan.Effects) > 0 {
			plan.Selected = h.site.findRun(r, &draft.Review, true)
			plan.Notices = append(plan.Notices, describeSelected("a run", plan.Selected))
		}
	case draft.Filter != "":
		warnings = append(warnings, h.site.warnOfExclusions(r, draft.Filter)...)
	}
	return plan, warnings, err
}

func (h definitionHandlers[C, V]) remove(_ http.ResponseWriter, r *http.Request) (answer, error) {
	return answer{}, h.store.Remove(r.Context(), callerOf(r), h.name(r))
}
