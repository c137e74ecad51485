package coverage

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// PlanRegrouping returns the loss of data that changes of groups would cause.
func (s *Service) PlanRegrouping(ctx context.Context, by *access.Principal, changes api.ConfigPlan) (api.Plan, error) {
	expiries, retentionErr := s.Retention.Review(ctx, by.Tenant, changes)
	histories, err := s.reviewHistories(ctx, by.Tenant, changes)
	err = cmp.Or(retentionErr, err)
	if err != nil {
		return api.Plan{}, err
	}
	var causes []ids.Object
	for _, e := range expiries {
		id, err := ids.ParseObject(e.Name)
		if err == nil && e.Kind == api.ConfigGroups {
			causes = append(causes, id)
		}
	}
	return s.PlanExpiry(ctx, by, causes, slices.Concat(expiries, histories)...)
}

// PlanExpiry returns the plan for losses of data that concern the given sources, which may be groups. Consent to it ends when a
// retention rule changes, or when another device joins those groups. The plan is empty if nothing is lost.
func (s *Service) PlanExpiry(ctx context.Context, by *access.Principal, sources []ids.Object, losses ...api.ConfigEffect) (plan api.Plan, err error) {
	plan.Effects = api.Expiring(losses...)
	if len(plan.Effects) == 0 {
		return plan, nil
	}
	rules, err := s.Retention.Rules(by)
	if err != nil {
		return plan, err
	}
	plan.Versions = map[string]string{"retention": string(platform.Encode(rules))}
	plan.Targets, err = withMembers(ctx, s.Fleet(by.Tenant), sources)
	for _, t := range plan.Targets {
		if t.Kind == api.DeviceKind {
			plan.Effects[0].Devices = append(plan.Effects[0].Devices, t.Name)
		}
	}
	return plan, err
}

// withMembers returns objects, and everything that is below the groups among them.
func withMembers(ctx context.Context, fleet Fleet, objects []ids.Object) ([]platform.Target, error) {
	tree, err := fleet.GroupTree(ctx)
	if err != nil {
		return nil, err
	}
	all := slices.Clone(objects)
	isVisited := map[ids.Object]bool{}
	for i := 0; i < len(all); i++ {
		if !tree.Has(all[i]) || isVisited[all[i]] {
			continue
		}
		isVisited[all[i]] = true
		members, err := fleet.MembersOf(all[i])
		if err != nil {
			return nil, err
		}
		all = append(all, members...)
	}
	return fleet.DescribeTargets(ctx, all)
}

// reviewHistories finds the removed groups that have a history of their own, which is deleted with them.
func (s *Service) reviewHistories(ctx context.Context, tenant string, plan api.ConfigPlan) (effects []api.ConfigEffect, err error) {
	for _, g := range plan.Groups {
		if !g.Removed {
			continue
		}
		name, hasLoss, err := s.Fleet(tenant).NameOfGroup(g.ID)
		if err == nil && hasLoss {
			hasLoss, err = hasHistory(ctx, s.Data(tenant), g.ID)
		}
		if err != nil {
			return nil, err
		}
		if hasLoss {
			loss := "the measurements, events and alarms of the group " + name + " itself are deleted"
			effects = append(effects, api.ConfigEffect{Kind: api.ConfigGroups, Name: g.ID.String(), DataLoss: loss})
		}
	}
	return effects, nil
}

func hasHistory(ctx context.Context, data api.Telemetry, source ids.Object) (bool, error) {
	first := api.Page{Size: 1}
	reports := api.ReportFilter{Sources: []ids.Object{source}}
	measurements, measurementErr := data.Measurements(ctx, api.MeasurementFilter{Source: source, HasSource: true}, first)
	events, eventErr := data.Reported(ctx, reports, first)
	alarms, alarmErr := data.Alarms(ctx, api.AlarmFilter{ReportFilter: reports}, first)
	return len(measurements.Items)+len(events.Items)+len(alarms.Items) > 0, errors.Join(measurementErr, eventErr, alarmErr)
}
