package quota

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/timing"
	"dormouse/node/backend"
)

// AlarmType is that of the alarm on the connector device of a tenant that has used up its quota.
const AlarmType = "dormouse_StorageQuota"

const (
	// watchEvery is the pause between two rounds over the tenants. After a tenant, a round pauses
	// watchRest times as long as it worked, up to maxWatchRest.
	watchEvery   = 2 * time.Second
	watchRest    = 50
	maxWatchRest = time.Second
	// checkAlarmEvery is how soon an alarm comes back that a user has cleared too early.
	checkAlarmEvery = time.Minute
	// Expired data of a full tenant is deleted every expireEvery, or after expireRest times as
	// long as the last deletion took.
	expireEvery = 2 * time.Second
	expireRest  = 20
)

// Run counts large tenants, watches those with a quota, and deletes the expired data of those
// that are full, until ctx ends.
func (s *Service) Run(ctx context.Context) {
	var loops sync.WaitGroup
	defer loops.Wait()
	loops.Go(func() {
		s.o.Meter.run(ctx, func(err error) { s.o.Logger.Warn("counting stored bytes", "error", err) })
	})
	loops.Go(func() { s.expire(ctx) })
	alarms := map[string]alarmState{}
	for ctx.Err() == nil {
		if tenants, err := s.o.Tenants(); err == nil {
			s.forgetOthers(tenants, alarms)
			for _, tenant := range tenants {
				begun := time.Now()
				alarms[tenant] = s.watch(ctx, tenant, alarms[tenant])
				timing.Sleep(ctx, min(watchRest*time.Since(begun), maxWatchRest))
			}
		}
		timing.Sleep(ctx, watchEvery)
	}
}

// forgetOthers drops what is known of deleted tenants.
func (s *Service) forgetOthers(tenants []string, alarms map[string]alarmState) {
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

// alarmState is what this node knows of a tenant's alarm. The zero value is nothing.
type alarmState struct {
	open    bool
	checked time.Time
}

// watch counts a tenant that has a quota. The leader of its connector device's shard also raises
// or clears its alarm.
func (s *Service) watch(ctx context.Context, tenant string, known alarmState) alarmState {
	use := backend.StorageUse{Complete: true}
	if s.o.Quota(tenant) > 0 {
		var err error
		if use, err = s.use(ctx, tenant); err != nil {
			return known
		}
	}
	env := s.o.Door.Env
	device := env.Key.Connector(tenant)
	if _, led := s.o.Door.Led(env.Shards.OfObject(device)); !led || env.FormatLevel() < format.Second {
		return alarmState{}
	}
	unchanged := !known.checked.IsZero() && known.open == use.Full && (!known.open || time.Since(known.checked) < checkAlarmEvery)
	if unchanged || !use.Full && !use.Complete {
		return known
	}
	if err := setAlarm(ctx, s.o.Alarms(tenant), device, use); err != nil {
		if !errors.Is(err, backend.ErrNotFound) && ctx.Err() == nil { // a new tenant has no connector device yet
			s.o.Logger.Warn("telling a tenant of its quota of stored bytes", "tenant", tenant, "error", err)
		}
		return alarmState{}
	}
	return alarmState{use.Full, time.Now()}
}

// setAlarm makes sure that the device has an open alarm if, and only if, the quota is used up.
func setAlarm(ctx context.Context, alarms backend.AlarmRaiser, device ids.Object, use backend.StorageUse) error {
	filter := backend.AlarmFilter{
		ReportFilter: backend.ReportFilter{Sources: []ids.Object{device}, Types: []string{AlarmType}},
		Statuses:     []series.Status{series.Active, series.Acknowledged},
	}
	list, err := alarms.Alarms(ctx, filter, backend.Page{Size: 1})
	switch open := len(list.Items) > 0; {
	case err != nil || open == use.Full:
		return err
	case open:
		return alarms.UpdateAlarms(ctx, filter, series.Cleared)
	}
	_, err = alarms.CreateAlarm(ctx, platform.Alarm{
		Source: device, Type: AlarmType, Severity: series.Major, Status: series.Active, Time: time.Now(),
		Text: describe("is used up", use.Bytes, use.Quota) + " The API stores nothing more; what devices report is still stored. " + advice,
	})
	return err
}

// A Level is a tenant with a quota, as of this node's last count.
type Level struct {
	Tenant       string // as records name it
	Bytes, Quota int64
}

// Full reports whether the quota is used up.
func (l Level) Full() bool { return l.Bytes >= l.Quota }

// Levels lists the tenants with a quota. It counts nothing.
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

// expire deletes the expired data of full tenants from the shards that this node leads. Without
// it that data would stay, and count, for up to 13 days.
func (s *Service) expire(ctx context.Context) {
	for ctx.Err() == nil {
		begun := time.Now()
		for _, l := range s.Levels() {
			for shard := ids.Shard(0); l.Full() && s.o.Door.Exists(shard) && ctx.Err() == nil; shard++ {
				if at, led := s.o.Door.Led(shard); led {
					if err := s.o.DeleteExpired(ctx, at, l.Tenant); err != nil && ctx.Err() == nil {
						s.o.Logger.Warn("deleting expired data of a full tenant", "tenant", l.Tenant, "shard", shard, "error", err)
					}
				}
			}
		}
		timing.Sleep(ctx, min(max(expireEvery, expireRest*time.Since(begun)), time.Hour))
	}
}
