package retention

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/groups"
	"dormouse/node/service/telemetry"
)

// change is a planned change of the retention of a tenant's data.
type change struct {
	before, after policy
	regrouping    telemetry.Regrouping
	// intended gives data the periods that the change states itself. Any other shorter period is a side effect, which needs a
	// confirmation even if no data expires yet. The field is nil if the change has no side effects.
	intended *policy
}

// Review returns the stored data that would expire through a plan, with an effect for each of the plan's rules and groups that
// may contribute to that. It also returns the rules that the plan leaves without effect.
func (s *Service) Review(ctx context.Context, tenant string, plan api.ConfigPlan) ([]api.ConfigEffect, error) {
	c, causes, err := s.planRules(tenant, plan.Items)
	if err != nil {
		return nil, err
	}
	var x exposure
	var effects []api.ConfigEffect
	if len(causes) > 0 {
		x = expose(c.before, c.after)
	}
	if !slices.Equal(c.before.rules, c.after.rules) {
		effects = newWarnings(c.before, c.after)
	}
	ofMember := map[string]exposure{}
	groups, err := s.planGroups(tenant, plan, &c, &x, ofMember)
	if err != nil {
		return nil, err
	}
	if len(c.regrouping.Left)+len(c.regrouping.Removed) > 0 {
		c.intended = cmp.Or(c.intended, new(c.after))
	}
	loss, err := s.findLoss(ctx, tenant, c, x)
	if err != nil || loss.DataLoss == "" {
		return append(effects, warnAboutRemovals(causes)...), err
	}
	if len(causes) == 0 {
		groups, err = s.keepLosers(ctx, tenant, c, groups, ofMember)
	}
	if err != nil {
		return nil, err
	}
	for _, cause := range slices.Concat(causes, groups) {
		loss.Kind = cause.Kind
		loss.Name = cause.Name
		effects = append(effects, loss)
	}
	return effects, nil
}

// maxExaminedMembers limits the members whose losses are counted one by one.
const maxExaminedMembers = 200

// keepLosers removes the members that lose no stored data from the causes of a loss. If there are too many, it keeps them all.
func (s *Service) keepLosers(ctx context.Context, tenant string, c change, causes []api.ConfigItem, ofMember map[string]exposure) ([]api.ConfigItem, error) {
	if len(causes) < 2 || len(ofMember) > maxExaminedMembers {
		return causes, nil
	}
	var losers []api.ConfigItem
	for _, cause := range causes {
		own, isMember := ofMember[cause.Name]
		loss, err := s.findLoss(ctx, tenant, c, own)
		if err != nil {
			return nil, err
		}
		if !isMember || loss.DataLoss != "" {
			losers = append(losers, cause)
		}
	}
	if len(losers) == 0 { // the loss must keep a cause, even if it was estimated from a sample
		return causes, nil
	}
	return losers, nil
}

// warnAboutRemovals names the rules that pruning removes before they have begun to keep data, such as the copy for a replacement.
func warnAboutRemovals(causes []api.ConfigItem) (effects []api.ConfigEffect) {
	for _, it := range causes {
		if it.Removed {
			text := fmt.Sprintf("Without the retention rule %s, some data is no longer kept for %s. No stored data is affected.", it.Name, human.Count(it.Rule.MaximumAge, "day"))
			effects = append(effects, api.ConfigEffect{Kind: it.Kind, Name: it.Name, Warning: text})
		}
	}
	return effects
}

// planRules applies the retention rules among the items to the tenant's policy, and returns those that may shorten a period.
func (s *Service) planRules(tenant string, items []api.ConfigItem) (c change, causes []api.ConfigItem, err error) {
	items = slices.DeleteFunc(slices.Clone(items), func(it api.ConfigItem) bool { return it.Rule == nil })
	switch {
	case len(items) > 2*maxRules:
		err = api.Refuse(api.ErrUnprocessable, "A tenant can have at most %d retention rules.", maxRules)
	case len(items) > 0:
		c.before, err = s.resolvedPolicyOf(tenant)
	default:
		c.before, err = s.policyOf(tenant)
	}
	c.after = c.before
	if err != nil {
		return c, nil, err
	}
	for _, it := range items {
		c.after = c.after.without(func(r rule) bool { return SelectSameData(&r.RetentionRule, it.Rule) })
		if it.Removed {
			continue
		}
		planned, err := s.prepare(tenant, *it.Rule)
		if err != nil {
			return c, nil, err
		}
		planned.ID = it.Name
		c.after = c.after.with(planned)
	}
	if slices.ContainsFunc(items, func(it api.ConfigItem) bool { return it.Removed }) {
		isReplaced := func(old rule) bool {
			return slices.ContainsFunc(c.after.rules, func(r rule) bool { return SelectSameData(&r.RetentionRule, &old.RetentionRule) })
		}
		c.intended = new(c.after) // as it is before the removals, which come last
		c.intended.rules = slices.Concat(c.after.rules, c.before.without(isReplaced).rules)
	}
	for _, it := range items {
		isChanged := func(r rule) bool { return SelectSameData(&r.RetentionRule, it.Rule) }
		others := c.after.without(isChanged)
		others.rules = append(others.rules, c.before.without(func(r rule) bool { return !isChanged(r) }).rules...)
		if x := expose(others, c.after); !x.isEmpty() {
			causes = append(causes, it)
		}
	}
	if x := expose(c.before, c.after); len(causes) == 0 && !x.isEmpty() { // only the combination is harmful
		causes = items
	}
	return c, causes, nil
}

// planGroups adds a plan's changes of groups to c, and the data that they may affect to x. It returns the groups and members whose
// change may shorten a period, and adds the exposure of each such member to ofMember, by its ID.
func (s *Service) planGroups(tenant string, plan api.ConfigPlan, c *change, x *exposure, ofMember map[string]exposure) (causes []api.ConfigItem, err error) {
	if !c.before.hasGroupRules() && !c.after.hasGroupRules() {
		return nil, nil
	}
	var moved []ids.Object
	for _, g := range plan.Groups {
		if g.Removed {
			c.regrouping.Removed = append(c.regrouping.Removed, g.ID)
			moved = append(moved, g.ID)
		}
	}
	for _, l := range plan.Links {
		list := &c.regrouping.Joined
		if l.Removed {
			list = &c.regrouping.Left
		}
		*list = append(*list, telemetry.Membership{Group: l.Group, Member: l.Member})
		moved = append(moved, l.Member)
	}
	slices.Sort(moved)
	data := s.Stores.Telemetry(tenant)
	groupsBefore := data.GroupsAfter(telemetry.Regrouping{})
	groupsAfter := data.GroupsAfter(c.regrouping)
	for _, id := range slices.Compact(moved) {
		before, beforeErr := groupsBefore(id)
		after, afterErr := groupsAfter(id)
		err = cmp.Or(beforeErr, afterErr)
		if err != nil {
			return nil, err
		}
		if slices.Contains(c.regrouping.Removed, id) { // its members leave it, and all groups above it
			before = append(slices.Clone(before), id)
			after = nil
		}
		own := expose(c.after.withoutGroups(after, before), c.after.withoutGroups(before, after))
		if own.isEmpty() {
			continue
		}
		members, err := groups.Graph{State: s.Stores.State, Shards: s.Stores.Env.Shards}.Related(id, platform.ChildAssets)
		if err != nil {
			return nil, err
		}
		if len(members) == 0 {
			own.sources = []ids.Object{id}
			ofMember[id.String()] = own
		}
		x.add(own)
		causes = append(causes, api.ConfigItem{Kind: api.ConfigGroups, Name: id.String()})
	}
	return causes, nil
}

func (p policy) hasGroupRules() bool {
	return slices.ContainsFunc(p.rules, func(r rule) bool { return r.reach() != telemetry.OnlySource })
}

// withoutGroups leaves out the rules for the groups that are in the list groups, but not in the list except.
func (p policy) withoutGroups(groups, except []ids.Object) policy {
	return p.without(func(r rule) bool { return slices.Contains(groups, r.source()) && !slices.Contains(except, r.source()) })
}

// ReviewMove returns the stored data of devices that would expire if they were moved to another tenant.
func (s *Service) ReviewMove(ctx context.Context, from, to string, devices []ids.Object) (api.ConfigEffect, error) {
	before, beforeErr := s.policyOf(from)
	after, afterErr := s.policyOf(to)
	err := cmp.Or(beforeErr, afterErr)
	if err != nil {
		return api.ConfigEffect{}, err
	}
	x := expose(before, after)
	x.sources = devices
	loss, err := s.findLoss(ctx, from, change{before: before, after: after, intended: &before}, x)
	if loss.DataLoss != "" {
		loss.DataLoss += " under the retention rules of the tenant " + to
	}
	return loss, err
}

// MayShorten reports whether an additional rule could keep any data, stored or future, for a shorter time.
func (s *Service) MayShorten(by *access.Principal, added platform.RetentionRule) (bool, error) {
	before, policyErr := s.resolvedPolicyOf(by.Tenant)
	r, err := s.prepare(by.Tenant, added)
	x := expose(before, before.with(r))
	return !x.isEmpty(), cmp.Or(policyErr, err)
}
