package quota

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
)

// AlarmType is the type of the alarm that is raised when a tenant has used up its storage quota. The
// alarm's source is the tenant's connector device, the inventory entry that represents the server.
const AlarmType = "dormouse_StorageQuota"

const (
	// watchEvery is the pause between two rounds of checking all tenants' quotas. Within a round, each
	// tenant's check is followed by a pause of watchRest times the check's duration, but at most
	// maxWatchRest.
	watchEvery   = 2 * time.Second
	watchRest    = 50
	maxWatchRest = time.Second
	// checkAlarmEvery is the interval after which a quota alarm is raised again if a user cleared it
	// while the quota was still used up.
	checkAlarmEvery = time.Minute
	// expireEvery is the interval at which the expired data of tenants that are over their quota is deleted.
	// After a slow deletion, the interval grows to expireRest times that deletion's duration.
	expireEvery = 2 * time.Second
	expireRest  = 20
)

// Run performs the background work for quotas until ctx is done. It counts large tenants, raises and
// clears quota alarms, and deletes the expired data of tenants that have used up their quota.
func (s *Service) Run(ctx context.Context) {
	var loops sync.WaitGroup
	defer loops.Wait()
	loops.Go(func() {
		s.o.Meter.run(ctx, s.o.Door, func(err error) { s.o.Logger.Warn("cannot count the bytes that tenants store", "error", err) })
	})
	loops.Go(func() { s.expire(ctx) })
	alarms := map[string]alarmState{}
	for ctx.Err() == nil {
		if tenants, err := s.o.Tenants(); err == nil {
			s.forgetDeletedTenants(tenants, alarms)
			for _, tenant := range tenants {
				begun := time.Now()
				alarms[tenant] = s.watch(ctx, tenant, alarms[tenant])
				timing.Sleep(ctx, min(watchRest*time.Since(begun), maxWatchRest))
			}
		}
		timing.Sleep(ctx, watchEvery)
	}
}

// forgetDeletedTenants drops the accounts and alarm states of all tenants that are not in the list, because
// those tenants have been deleted.
func (s *Service) forgetDeletedTenants(tenants []string, alarms map[string]alarmState) {
	slices.Sort(tenants)
	gone := func(tenant string) bool {
		_, found := slices.BinarySearch(tenants, tenant)
		return !found
	}
	maps.DeleteFunc(alarms, func(tenant string, _ alarmState) bool { return gone(tenant) })
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.accounts, func(tenant string, _ *account) bool { return gone(tenant) })
}

// alarmState caches whether a tenant's quota alarm is open, and when that was checked. The zero value
// means that the state is unknown.
type alarmState struct {
	open    bool
	checked time.Time
}

// watch counts the storage of a tenant that has a quota, and returns the updated state of the tenant's quota
// alarm. Only one node raises or clears that alarm: the leader of the shard that stores the alarm's source,
// the tenant's connector device.
func (s *Service) watch(ctx context.Context, tenant string, known alarmState) alarmState {
	use := api.StorageUse{Complete: true}
	if s.o.Quota(tenant) > 0 {
		var err error
		if use, err = s.use(ctx, tenant); err != nil {
			return known
		}
	}
	env := s.o.Door.Env
	device := env.Key.Connector(tenant)
	if _, led := s.o.Door.Led(env.Shards.OfObject(device)); !led {
		return alarmState{}
	}
	unchanged := !known.checked.IsZero() && known.open == use.Full && (!known.open || time.Since(known.checked) < checkAlarmEvery)
	if unchanged || !use.Full && !use.Complete {
		return known
	}
	if err := setAlarm(ctx, s.o.Alarms(tenant), device, use); err != nil {
		if !errors.Is(err, api.ErrNotFound) && ctx.Err() == nil { // a new tenant has no connector device yet
			s.o.Logger.Warn("cannot raise or clear a tenant's storage quota alarm", "tenant", tenant, "error", err)
		}
		return alarmState{}
	}
	return alarmState{use.Full, time.Now()}
}

// setAlarm raises or clears the quota alarm on the device, so that an alarm is open exactly when the
// quota is used up.
func setAlarm(ctx context.Context, alarms api.AlarmRaiser, device ids.Object, use api.StorageUse) error {
	filter := api.AlarmFilter{
		ReportFilter: api.ReportFilter{Sources: []ids.Object{device}, Types: []string{AlarmType}},
		Statuses:     []series.Status{series.Active, series.Acknowledged},
	}
	list, err := alarms.Alarms(ctx, filter, api.Page{Size: 1})
	switch open := len(list.Items) > 0; {
	case err != nil || open == use.Full:
		return err
	case open:
		_, err := alarms.UpdateAlarms(ctx, filter, series.Cleared)
		return err
	}
	_, err = alarms.CreateAlarm(ctx, platform.Alarm{
		Source: device, Type: AlarmType, Severity: series.Major, Status: series.Active, Time: time.Now(),
		Text: describe("is used up", use.Bytes, use.Quota) +
			" The API rejects new data, but data that devices report is still stored. " + advice,
	})
	return err
}

// A Level reports a tenant's stored bytes and its quota, as of this node's last count.
type Level struct {
	Tenant       string // the tenant's name as it appears in stored records
	Bytes, Quota int64
}

// Full reports whether the quota is used up.
func (l Level) Full() bool { return l.Bytes >= l.Quota }

// Levels returns the last counted storage usage of each tenant that has a quota. It does not trigger a
// new count.
func (s *Service) Levels() (list []Level) {
	s.mu.Lock()
	accounts := slices.Collect(maps.Values(s.accounts))
	s.mu.Unlock()
	for _, a := range accounts {
		if quota := s.o.Quota(a.tenant); quota > 0 {
			list = append(list, Level{a.tenant, a.shown.Load(), quota})
		}
	}
	return list
}

// expire repeatedly deletes the expired data of tenants that have used up their quota, in the shards
// that this node leads, until ctx is done. Otherwise that data would remain, and count towards the
// quota, for up to 13 days.
func (s *Service) expire(ctx context.Context) {
	for ctx.Err() == nil {
		begun := time.Now()
		for _, l := range s.Levels() {
			for shard := ids.Shard(0); l.Full() && s.o.Door.Exists(shard) && ctx.Err() == nil; shard++ {
				if at, led := s.o.Door.Led(shard); led {
					if err := s.o.DeleteExpired(ctx, at, l.Tenant); err != nil && ctx.Err() == nil {
						s.o.Logger.Warn("cannot delete the expired data of a tenant that has used up its storage quota", "tenant", l.Tenant, "shard", shard, "error", err)
					}
				}
			}
		}
		timing.Sleep(ctx, min(max(expireEvery, expireRest*time.Since(begun)), time.Hour))
	}
}
