package retention

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/backend"
	"dormouse/node/internal/configcheck"
	"dormouse/node/relations"
	"dormouse/node/telemetry"
)

// change is a planned change of the retention of a tenant's data.
type change struct {
	before, after policy
	regrouping    telemetry.Regrouping
}

// Review returns the stored data that would expire through a plan, with an effect for each of the plan's rules and groups that
// may contribute to that. It also returns the rules that the plan leaves without effect.
func (s *Service) Review(ctx context.Context, tenant string, plan configcheck.Plan) ([]configcheck.Effect, error) {
	c, causes, err := s.planRules(tenant, plan.Items)
	if err != nil {
		return nil, err
	}
	var x exposure
	var effects []configcheck.Effect
	if len(causes) > 0 {
		x = expose(c.before, c.after)
	}
	if !slices.Equal(c.before.rules, c.after.rules) {
		effects = newWarnings(c.before, c.after)
	}
	groups, err := s.planGroups(tenant, plan, &c, &x)
	if err != nil {
		return nil, err
	}
	found, err := s.count(ctx, tenant, c, x)
	loss := describeLoss(found)
	if err != nil || loss.DataLoss == "" {
		return append(effects, warnAboutRemovals(causes)...), err
	}
	for _, cause := range slices.Concat(causes, groups) {
		loss.Kind = cause.Kind
		loss.Name = cause.Name
		effects = append(effects, loss)
	}
	return effects, nil
}

// warnAboutRemovals names the rules that pruning removes before they have begun to keep data, such as the copy for a replacement.
func warnAboutRemovals(causes []configcheck.Item) (effects []configcheck.Effect) {
	for _, it := range causes {
		if it.Removed {
			text := fmt.Sprintf("Without the retention rule %s, some data is no longer kept for %s. None of it expires yet.", it.Name, days(it.Rule.MaximumAge))
			effects = append(effects, configcheck.Effect{Kind: it.Kind, Name: it.Name, Warning: text})
		}
	}
	return effects
}

// planRules applies the retention rules among the items to the tenant's policy, and returns those that may shorten a period.
func (s *Service) planRules(tenant string, items []configcheck.Item) (c change, causes []configcheck.Item, err error) {
	items = slices.DeleteFunc(slices.Clone(items), func(it configcheck.Item) bool { return it.Rule == nil })
	switch {
	case len(items) > 2*maxRules:
		err = backend.Refuse(backend.ErrUnprocessable, "A tenant can have at most %d retention rules.", maxRules)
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
// change may shorten a period.
func (s *Service) planGroups(tenant string, plan configcheck.Plan, c *change, x *exposure) (causes []configcheck.Item, err error) {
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
		members, err := relations.Graph{State: s.Stores.State, Shards: s.Stores.Env.Shards}.Related(id, platform.ChildAssets)
		if err != nil {
			return nil, err
		}
		if len(members) == 0 {
			own.sources = []ids.Object{id}
		}
		x.add(own)
		causes = append(causes, configcheck.Item{Kind: configcheck.Groups, Name: id.String()})
	}
	return causes, nil
}

func (p policy) hasGroupRules() bool {
	return slices.ContainsFunc(p.rules, func(r rule) bool { return p.reach(&r) != telemetry.OnlySource })
}

// withoutGroups leaves out the rules for the groups that are in the list groups, but not in the list except.
func (p policy) withoutGroups(groups, except []ids.Object) policy {
	return p.without(func(r rule) bool { return slices.Contains(groups, r.source()) && !slices.Contains(except, r.source()) })
}

// ReviewMove returns the stored data of devices that would expire if they were moved to another tenant.
func (s *Service) ReviewMove(ctx context.Context, from, to string, devices []ids.Object) (configcheck.Effect, error) {
	before, beforeErr := s.policyOf(from)
	after, afterErr := s.policyOf(to)
	err := cmp.Or(beforeErr, afterErr)
	if err != nil {
		return configcheck.Effect{}, err
	}
	x := expose(before, after)
	x.sources = devices
	found, err := s.count(ctx, from, change{before: before, after: after}, x)
	loss := describeLoss(found)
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

// count searches the data that x encloses for what expires through a change.
func (s *Service) count(ctx context.Context, tenant string, c change, x exposure) (found telemetry.Expiring, err error) {
	if x.isEmpty() {
		return found, nil
	}
	now := s.Stores.Env.MaintenanceTime(time.Now())
	slices.Sort(x.sources)
	x.sources = slices.Compact(x.sources)
	if x.kinds&telemetry.AllData != 0 {
		found, err = s.Stores.Telemetry(tenant).CountExpiring(ctx, telemetry.Shortening{
			Before: c.before.cutoffs(now), After: c.after.cutoffs(now), Regrouping: c.regrouping,
			Kinds: x.kinds & telemetry.AllData, From: cutoff(now, x.longest), To: cutoff(now, x.shortest), Sources: x.sources,
		})
	}
	if err != nil || x.kinds&operationData == 0 {
		return found, err
	}
	operations, err := s.countOperations(ctx, tenant, c, x, now)
	found.Add(operations)
	return found, err
}

// describeLoss returns an effect without a kind and a name. It is empty if no data expires.
func describeLoss(found telemetry.Expiring) (e configcheck.Effect) {
	if found.Total() == 0 && found.IsSample {
		e.DataLoss = "there is too much data to examine all of it, and the part that was not examined may expire"
	}
	if found.Total() == 0 {
		return e
	}
	e.Counts = map[string]int64{}
	var amounts []string
	for i, n := range []int64{found.Measurements, found.Events, found.Alarms, found.Operations} {
		noun := kindNames[i]
		if n == 1 {
			noun = strings.TrimSuffix(noun, "s")
		}
		if n > 0 {
			e.Counts[kindNames[i]] = n
			amounts = append(amounts, fmt.Sprintf("%d %s", n, noun))
		}
	}
	amount := strings.Join(amounts, " and ")
	if found.IsSample {
		amount = "about " + amount
	}
	date := func(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.DateOnly) }
	e.DataLoss = fmt.Sprintf("%s from between %s and %s would expire at once", amount, date(found.Oldest), date(found.Cutoff))
	return e
}
