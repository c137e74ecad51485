package configfiles

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/jsontext"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

// reviewEffects asks the server what the changes do to the devices of stored items. It passes on the warnings, and marks
// the changes that delete data.
func (s *session) reviewEffects(changes []*change) error {
	var plan api.ConfigPlan
	affected := map[[2]string]*item{} // by the kind and the name of an effect
	for _, c := range changes {
		it := c.item()
		name := it.name
		if it.kind.name == api.ConfigGroups {
			name = s.groups.addToPlan(&plan, c).String()
		} else if it.kind.selector != "" {
			planned, err := s.plannedItems(c)
			if err != nil {
				return err
			}
			plan.Items = append(plan.Items, planned...)
		}
		affected[[2]string{it.kind.name, name}] = it
	}
	if len(plan.Items)+len(plan.Groups)+len(plan.Links) == 0 {
		return nil
	}
	var result api.ConfigEffects
	err := s.explain(s.Client.Do(s.ctx, http.MethodPost, api.EffectsPath, plan, &result))
	if statusOf(err) == http.StatusForbidden {
		s.assumeWorst(changes)
		return nil
	}
	for _, e := range result.Effects {
		if it := affected[[2]string{e.Kind, e.Name}]; it != nil && e.DataLoss != "" {
			it.loss = e.DataLoss
		} else if e.Warning != "" {
			s.warn(e.Warning)
		}
	}
	return err
}

// assumeWorst takes the place of the server's review.
func (s *session) assumeWorst(changes []*change) {
	s.warn("The effects on rules and reports were not checked, because you may not make these changes.")
	for _, c := range changes {
		if kind := c.item().kind.name; kind == api.ConfigRetention || kind == api.ConfigGroups && c.wanted == nil {
			c.item().loss = "the server has not confirmed that no data is deleted"
		}
	}
}

func (s *session) plannedItems(c *change) ([]api.ConfigItem, error) {
	it := c.item()
	planned := api.ConfigItem{Kind: it.kind.name, Name: it.name, Removed: c.wanted == nil}
	body := toObject(it.body)
	_, err := s.translate(it.kind, body, toIDs)
	switch {
	case it.kind.name == "types":
		return plannedMappings(c, body), err
	case it.kind.name == api.ConfigRetention:
		planned.Rule = new(parseRetention(body))
	case textOf(body["group"]) != "":
		planned.Selector = search.GroupIDKey + ":" + textOf(body["group"])
	default:
		planned.Selector = textOf(body[it.kind.selector])
		planned.Selection = textOf(body["selection"])
	}
	return []api.ConfigItem{planned}, err
}

// plannedMappings describes the mappings that the change of a device type saves or removes. The body has IDs.
func plannedMappings(c *change, body object) (planned []api.ConfigItem) {
	before := objectOf(c.stored.get("mappings"))
	after := objectOf(c.wanted.get("mappings"))
	all := object{}
	maps.Copy(all, before)
	maps.Copy(all, objectOf(body["mappings"]))
	for _, resource := range sortedKeys(all) {
		mapping := api.ConfigItem{Kind: api.ConfigMappings, Name: c.item().name + "/" + resource, Removed: after[resource] == nil}
		actions := listOf(objectOf(all[resource])["customActions"])
		for _, action := range actions {
			if filter := textOf(objectOf(action)["filter"]); filter != "" {
				mapping.Filters = append(mapping.Filters, filter)
			}
		}
		if len(actions) > 0 && !equal(before[resource], after[resource]) {
			planned = append(planned, mapping)
		}
	}
	return planned
}

// addToPlan describes the change of a place, and returns the ID of its group.
func (x *groupIndex) addToPlan(plan *api.ConfigPlan, c *change) ids.Object {
	at := x.placeOf(c.item())
	id := x.places[at]
	isRemoved := c.wanted == nil
	staysElsewhere := slices.ContainsFunc(x.tree[id].Parents, func(parent ids.Object) bool { return !x.pruned[place{parent, at.name}] })
	if !isRemoved || !staysElsewhere {
		plan.Groups = append(plan.Groups, api.GroupChange{ID: id, Name: at.name, Removed: isRemoved})
	}
	if at.parent != 0 {
		plan.Links = append(plan.Links, api.ConfigLink{Group: at.parent, Member: id, Removed: isRemoved})
	}
	return id
}

// warn passes on a warning of the server once.
func (s *session) warn(warning string) {
	if !s.warned[warning] {
		s.warned[warning] = true
		s.notef("warning: %s", jsontext.EscapeControls(warning))
	}
}

// save sends the request of an item, and passes on the warnings in the response.
func (s *session) save(method, path string, it *item) error {
	if it.kind.name == api.ConfigRules {
		path += "?withCounts=false" // in a large fleet, each rule would take seconds
	}
	var response json.RawMessage
	err := s.explain(s.Client.Do(s.ctx, method, path, it.request, &response))
	for _, warning := range api.WarningsIn(response) {
		if !s.warned[warning] {
			s.warn(it.redact(fmt.Sprintf("The %s: %s", it, warning)))
		}
	}
	return err
}
