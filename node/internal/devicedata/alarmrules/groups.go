package alarmrules

import (
	"context"
	"errors"
	"maps"
	"slices"

	"dormouse/actors/access"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/words"
	"dormouse/node/backend"
	"dormouse/node/internal/groupnames"
	"dormouse/node/system"
)

// A rule stores the IDs of the groups that its filter names. This file keeps those IDs current. It also uses
// them to recognize a group that was renamed by a node of release 0.3.0, which updates no filter.

// refreshRuleGroups resolves the group names in the rules' filters again, and stores each rule whose set of
// groups has changed. A rule whose group was renamed gets the new name instead, so that it keeps its alarms.
func (s *Service) refreshRuleGroups(ctx context.Context, b *book) error {
	var scopes []words.Search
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
		if err := s.followRenames(ctx, &r.Scope, r.Groups, groups[i]); err != nil {
			return err
		}
		stored := b.rules[r.Name]
		stored.Record.Groups = groups[i]
		_, err := ruleKind.Put(ctx, s.Group, system.NodeIn(s.tenant), r.Name, stored.Record, stored.Revision)
		if err != nil && !errors.Is(err, backend.ErrConflict) { // a rule that has changed, as by a rename, was resolved again
			return err
		}
	}
	return nil
}

// followRenames looks for a rename of each group name in a filter that selects fewer groups than before. If the
// name still selects other groups, only the groups that this node has seen with that name are examined.
func (s *Service) followRenames(ctx context.Context, filter *words.Search, before, now words.Groups) (err error) {
	history := s.groupHistories[s.tenant]
	selected := selectedGroups(now)
	for _, v := range filter.GroupValues() {
		name := v.Name()
		if len(before[name]) > 0 && len(now[name]) == 0 {
			err = errors.Join(err, s.FollowRename(ctx, s.tenant, v, before[name]))
			continue
		}
		for _, id := range before[name] {
			if _, isSelected := slices.BinarySearch(selected, id); !isSelected && history.HasMatched(&v, id) {
				err = errors.Join(err, s.FollowRename(ctx, s.tenant, v, []ids.Object{id}))
			}
		}
	}
	return err
}

// selectedGroups returns the sorted IDs of all groups that the resolved group names select.
func selectedGroups(resolved ...words.Groups) (all []ids.Object) {
	for _, groups := range resolved {
		for _, selected := range groups {
			all = append(all, selected...)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// groupHistory holds the names of the groups that a snapshot of a tenant's rules selects.
type groupHistory struct {
	groupnames.History
	rules *book
}

// recordGroupNames returns the tenant's history of group names, brought up to date with the rules in b. It reads
// the names only if the rules have changed. If that fails, the next call tries again.
func (s *Service) recordGroupNames(ctx context.Context, b *book) groupHistory {
	history := s.groupHistories[s.tenant]
	if history.rules != nil && history.rules.version == b.version {
		return history
	}
	var resolved []words.Groups
	for _, r := range b.set.Rules() {
		resolved = append(resolved, r.Groups)
	}
	selected := selectedGroups(resolved...)
	if len(selected) == 0 {
		return groupHistory{}
	}
	names, err := s.GroupNames(ctx, s.tenant)
	if err != nil { // refreshRuleGroups reads the same groups, and its failure is logged
		return history
	}
	return groupHistory{history.Record(selected, names), b}
}

// watchOlderNodes follows renames for tenants whose rules are refreshed by a node of an earlier release. Such a
// node erases the stored IDs of a renamed group, so this node compares each tenant's rules with the snapshot
// in seen, which the previous call has returned. It also records the names of the groups that the rules select.
func (s *Service) watchOlderNodes(ctx context.Context, tenants []string, rulesOf func(tenant string) *book, seen map[string]*book) map[string]*book {
	if s.env.FormatLevel() >= format.Fifth {
		s.groupHistories = nil
		return nil
	}
	next := make(map[string]*book, len(tenants))
	for _, tenant := range tenants {
		before, now := seen[tenant], rulesOf(tenant)
		next[tenant] = now
		if before == nil || before.version == now.version {
			continue
		}
		for _, r := range now.set.Rules() {
			err := s.In(tenant).followRenames(ctx, &r.Scope, before.rules[r.Name].Record.Groups, r.Groups)
			if err != nil && ctx.Err() == nil {
				s.door.Logger.Warn("cannot update the filters that name a renamed group", "tenant", access.Named(tenant), "rule", r.Name, "error", err)
			}
		}
	}
	histories := make(map[string]groupHistory, len(tenants))
	for tenant, rules := range next {
		histories[tenant] = s.In(tenant).recordGroupNames(ctx, rules)
	}
	s.groupHistories = histories
	return next
}
