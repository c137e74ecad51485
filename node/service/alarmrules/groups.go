package alarmrules

import (
	"context"
	"errors"
	"maps"
	"slices"

	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/core/system"
)

// A rule stores the IDs of the groups that its filter names. This file keeps those IDs current.

// refreshRuleGroups resolves the group names in the rules' filters again, and stores each rule whose set of
// groups has changed.
func (s *Service) refreshRuleGroups(ctx context.Context, b *book) error {
	var scopes []search.Search
	for _, r := range b.set.Rules() {
		scopes = append(scopes, r.Scope)
	}
	groups, err := s.ResolveGroups(ctx, s.tenant, scopes...)
	if err != nil {
		return err
	}
	for i, r := range b.set.Rules() {
		if maps.EqualFunc(groups[i], r.Groups, slices.Equal) {
			continue
		}
		stored := b.rules[r.Name]
		stored.Record.Groups = groups[i]
		_, err := ruleKind.Put(ctx, s.Group, system.NodeIn(s.tenant), r.Name, stored.Record, stored.Revision)
		if err != nil && !errors.Is(err, api.ErrConflict) { // a rule that has changed, as by a rename, was resolved again
			return err
		}
	}
	return nil
}
