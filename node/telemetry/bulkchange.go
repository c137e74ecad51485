package telemetry

import (
	"context"
	"errors"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/node/backend"
)

// changesAtOnce is the number of alarms or events that one request changes concurrently, so that the changes
// can share commits.
const changesAtOnce = 64

// UpdateAlarms sets the status of all alarms that match the filter. It implements backend.Telemetry.
func (s *Service) UpdateAlarms(ctx context.Context, f backend.AlarmFilter, to series.Status) error {
	defer s.forgetAlarmCounts(s.tenant)
	update := func(id string) error { return changeAlarm.Do(ctx, s, alarmArgs{keyArgs: keyArgs{id}, Status: to}) }
	mayReopen := to != series.Cleared && !onlyOpen(f.Statuses)
	if mayReopen {
		return s.changeInOrder(ctx, &f.ReportFilter, alarmsOf(f), update)
	}
	return s.changeByPage(ctx, &f.ReportFilter, alarmsOf(f), update)
}

// DeleteAlarms deletes all alarms that match the filter. It implements backend.Telemetry.
func (s *Service) DeleteAlarms(ctx context.Context, f backend.AlarmFilter) error {
	defer s.forgetAlarmCounts(s.tenant)
	return s.changeByPage(ctx, &f.ReportFilter, alarmsOf(f), func(id string) error {
		return changeAlarm.Do(ctx, s, alarmArgs{keyArgs: keyArgs{id}, Delete: true})
	})
}

// DeleteEvents deletes all events that match the filter. It implements backend.Telemetry.
func (s *Service) DeleteEvents(ctx context.Context, f backend.ReportFilter) error {
	return s.changeByPage(ctx, &f, reportArgs{}, func(id string) error {
		return changeEvent.Do(ctx, s, changeArgs{keyArgs{id}, nil})
	})
}

// alarmsOf returns the arguments that list the alarms with the filter's severities and statuses.
func alarmsOf(f backend.AlarmFilter) reportArgs {
	return reportArgs{Alarms: true, Severities: f.Severities, Statuses: f.Statuses}
}

// changeByPage calls the function do concurrently for the IDs of one page of matches, and then reads the next
// page. A request that times out has therefore still made progress.
func (s *Service) changeByPage(ctx context.Context, f *backend.ReportFilter, a reportArgs, do func(id string) error) error {
	return s.eachPageOfIDs(ctx, f, a, func(found []string) error {
		return changeAll(ctx, found, changesAtOnce, do)
	})
}

// changeInOrder collects the IDs of all matches, and then calls the function do for one at a time, newest first.
// Reopening needs this order, because a source can have only one open alarm of each type. It also moves an alarm to
// another key, which would disturb the paging.
func (s *Service) changeInOrder(ctx context.Context, f *backend.ReportFilter, a reportArgs, do func(id string) error) error {
	var all []string
	err := s.eachPageOfIDs(ctx, f, a, func(found []string) error {
		all = append(all, found...)
		return nil
	})
	if err != nil {
		return err
	}
	return changeAll(ctx, all, 1, do)
}

// changeAll calls the function do for each ID, running up to atOnce calls concurrently. An item that no
// longer exists is ignored. If a change is rejected, for example because an alarm cannot be reopened, the
// other changes continue and the error is returned at the end. Any other error stops the work.
func changeAll(ctx context.Context, all []string, atOnce int, do func(id string) error) error {
	work, going := errgroup.WithContext(ctx)
	work.SetLimit(atOnce)
	var refused atomic.Pointer[error]
	for _, id := range all {
		work.Go(func() (err error) {
			err = going.Err()
			if err == nil {
				err = do(id)
			}
			if errors.Is(err, backend.ErrUnprocessable) {
				refused.Store(new(err))
			} else if !isNotFound(err) {
				return err
			}
			return nil
		})
	}
	if err := work.Wait(); err != nil || refused.Load() == nil {
		return err
	}
	return *refused.Load()
}

// eachPageOfIDs calls the function do with the IDs of all events or alarms that match the filter, one page at
// a time. It omits lifecycle events, such as registrations, because they cannot be changed.
func (s *Service) eachPageOfIDs(ctx context.Context, f *backend.ReportFilter, a reportArgs, do func(ids []string) error) error {
	if err := s.awaitTransfers(ctx, f.Sources...); err != nil {
		return err
	}
	for p := (backend.Page{Size: platform.MaxPageSize}); ; {
		all, _, err := s.list(ctx, f, p, a)
		if err != nil {
			return err
		}
		var found []string
		for _, r := range all[:min(len(all), p.Size)] {
			if _, stored := series.ParseID(r.ID); stored {
				found = append(found, r.ID)
			}
		}
		if err := do(found); err != nil || len(all) <= p.Size {
			return err
		}
		p.Cursor = cursorBetween(&all[p.Size-1], &all[p.Size])
	}
}
