package retention

import (
	"slices"
	"time"

	"dormouse/actors/lifecycle"
	"dormouse/codec/ids"
	"dormouse/node/service/telemetry"
)

// CompleteSince returns the time since which no rule can have expired an alarm, a lifecycle event or an operation of a
// device. A rule for a group counts whether or not the device is a member. tenant is the name as stored in records.
func (s *Service) CompleteSince(tenant string, device ids.Object, now time.Time) (time.Time, error) {
	kept := s.Kept(tenant, now)
	since := max(kept.All(telemetry.Events), kept.All(telemetry.Alarms))
	for _, r := range kept.Rules {
		reachesDevice := r.Source == 0 || r.Source == device || r.Reach != telemetry.OnlySource
		isLifecycle := r.Data&telemetry.Events != 0 && r.Fragment == "" && (r.Type == "" || isLifecycleType(r.Type))
		if reachesDevice && (isLifecycle || r.Data&telemetry.Alarms != 0) {
			since = max(since, r.Since)
		}
	}
	policy, err := s.OperationPolicy(tenant)
	if policy.DefaultDays > 0 {
		since = max(since, now.AddDate(0, 0, -int(policy.DefaultDays)).UnixMilli())
	}
	for _, r := range policy.Rules {
		if r.Source == "*" || r.Source == device.String() {
			since = max(since, now.AddDate(0, 0, -int(r.MaximumAge)).UnixMilli())
		}
	}
	return time.UnixMilli(since), err
}

func isLifecycleType(name string) bool {
	return slices.ContainsFunc(lifecycle.Types(), func(t lifecycle.Type) bool { return t.String() == name })
}
