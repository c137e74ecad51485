package bulkopstest

import (
	"context"
	"slices"
	"sync"

	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/node/backend"
)

// Alarms is an in-memory backend.AlarmRaiser that records the alarms that campaigns raise. Its methods
// filter only by alarm type and status.
type Alarms struct {
	mu  sync.Mutex
	all []platform.Alarm
}

func matches(a *platform.Alarm, f *backend.AlarmFilter) bool {
	return (f.Types == nil || slices.Contains(f.Types, a.Type)) && (f.Statuses == nil || slices.Contains(f.Statuses, a.Status))
}

// Alarms implements backend.AlarmRaiser.
func (s *Alarms) Alarms(_ context.Context, f backend.AlarmFilter, _ backend.Page) (list backend.List[platform.Alarm], err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	list.Items = slices.DeleteFunc(slices.Clone(s.all), func(a platform.Alarm) bool { return !matches(&a, &f) })
	return list, nil
}

// CreateAlarm implements backend.AlarmRaiser.
func (s *Alarms) CreateAlarm(_ context.Context, a platform.Alarm) (platform.Alarm, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all = append(s.all, a)
	return a, nil
}

// UpdateAlarms implements backend.AlarmRaiser.
func (s *Alarms) UpdateAlarms(_ context.Context, f backend.AlarmFilter, to series.Status) (changed int64, err error) {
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
