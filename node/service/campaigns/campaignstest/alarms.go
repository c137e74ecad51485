package campaignstest

import (
	"context"
	"slices"
	"sync"

	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/node/api"
)

// Alarms is an in-memory api.AlarmRaiser that records the alarms that campaigns raise. Its methods
// filter only by alarm type and status.
type Alarms struct {
	mu  sync.Mutex
	all []platform.Alarm
}

func matches(a *platform.Alarm, f *api.AlarmFilter) bool {
	return (f.Types == nil || slices.Contains(f.Types, a.Type)) && (f.Statuses == nil || slices.Contains(f.Statuses, a.Status))
}

// Alarms implements api.AlarmRaiser.
func (s *Alarms) Alarms(_ context.Context, f api.AlarmFilter, _ api.Page) (list api.List[platform.Alarm], err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	list.Items = slices.DeleteFunc(slices.Clone(s.all), func(a platform.Alarm) bool { return !matches(&a, &f) })
	return list, nil
}

// CreateAlarm implements api.AlarmRaiser.
func (s *Alarms) CreateAlarm(_ context.Context, a platform.Alarm) (platform.Alarm, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all = append(s.all, a)
	return a, nil
}

// UpdateAlarms implements api.AlarmRaiser.
func (s *Alarms) UpdateAlarms(_ context.Context, f api.AlarmFilter, to series.Status) (changed int64, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range s.all {
		if matches(&s.all[i], &f) && s.all[i].Status != to {
			s.all[i].Status = to
			changed++
		}
	}
	return changed, nil
}
