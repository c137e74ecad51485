package coverage

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// Confirm returns an error if a plan would delete data, and the sender of the request has not confirmed that.
func (s *Service) Confirm(ctx context.Context, by *access.Principal, plan api.ConfigPlan) error {
	if api.IsConfirmed(ctx, api.ExpireData) {
		return nil
	}
	effects, err := s.reviewData(ctx, by.Tenant, plan)
	if err != nil {
		return err
	}
	return api.ConfirmConfigEffects(ctx, effects...)
}

// confirmMove is like Confirm for the move of devices to another tenant. It returns the erasures that the move causes.
func (s *Service) confirmMove(ctx context.Context, from, to string, devices []ids.Object) ([]api.ErasureEntry, error) {
	if from == to {
		return nil, nil
	}
	loss, lossErr := s.Retention.ReviewMove(ctx, from, to, devices)
	erased, erasures, erasedErr := s.Erasures.ReviewMove(ctx, from, to, devices)
	undecoded, err := s.Fleet(from).CountUndecoded(devices)
	err = cmp.Or(lossErr, erasedErr, err)
	if err != nil {
		return nil, err
	}
	return erasures, api.RequireConfirmation(ctx, slices.Concat(api.Expiring(loss), api.Discarding(undecoded, "the device"), erased)...)
}

// reviewData returns what a plan does to retention, and finds the removed groups that have a history of their own, which
// is deleted with them.
func (s *Service) reviewData(ctx context.Context, tenant string, plan api.ConfigPlan) ([]api.ConfigEffect, error) {
	effects, err := s.Retention.Review(ctx, tenant, plan)
	if err != nil {
		return nil, err
	}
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
