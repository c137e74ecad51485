package doctor

import (
	"context"
	"sync"
	"time"

	"dormouse/codec/wire"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/ops/backup"
	"dormouse/node/service/dataout/subscriptions"
)

// maxTenantsAsked is the maximum number of tenants whose subscriptions a diagnosis reads concurrently.
const maxTenantsAsked = 8

// ReadSubscriptions returns the status of the given tenants' subscriptions. incomplete is true if some
// subscriptions could not be read.
func ReadSubscriptions(ctx context.Context, service *subscriptions.Service, tenants []string) (all []Subscription, incomplete bool) {
	var (
		asking sync.WaitGroup
		mu     sync.Mutex
		slots  = make(chan struct{}, maxTenantsAsked)
	)
	for _, stored := range tenants {
		slots <- struct{}{}
		asking.Go(func() {
			defer func() { <-slots }()
			tenant := access.Named(stored)
			list, err := service.List(ctx, tenant)
			mu.Lock()
			defer mu.Unlock()
			incomplete = incomplete || err != nil
			for _, s := range list {
				all = append(all, subscriptionFacts(tenant, &s))
			}
		})
	}
	asking.Wait()
	return all, incomplete
}

// subscriptionFacts converts the status of a subscription to the form that Diagnose evaluates.
func subscriptionFacts(tenant string, subscription *subscriptions.Subscription) Subscription {
	s := subscription.Status
	facts := Subscription{
		Tenant: tenant, Name: subscription.Name, State: s.State, Reason: s.PauseReason, Warning: s.Warning, Partial: s.UnreachableShards > 0,
		Lag: time.Duration(s.Lag * float64(time.Second)), Left: time.Duration(s.HoursLeft * float64(time.Hour)),
		PausedByServer: s.State == subscriptions.Paused && !subscriptions.IsPausedByPerson(s),
		Unencrypted:    subscription.Target.IsUnencryptedByDefault(),
	}
	if s.State == subscriptions.Failing && s.LastError != nil {
		facts.Reason = s.LastError.Message
	}
	return facts
}

// ReadBackup returns the facts about the last backup, or nil if they cannot be read.
func ReadBackup(tracker *backup.Tracker, group *system.Group) *Backup {
	last, err := tracker.Time()
	if err != nil {
		return nil
	}
	token, err := tracker.Token()
	if err != nil {
		return nil
	}
	lacksErasures, err := tracker.LacksErasures()
	if err != nil {
		return nil
	}
	return &Backup{Last: last, Founded: foundingTime(group), Token: token, WasSent: tracker.WasSent(), LacksErasures: lacksErasures}
}

// foundingTime returns the time at which the cluster created its first tenant, or the zero time if that
// cannot be read.
func foundingTime(group *system.Group) time.Time {
	value, _, _ := group.Get(wire.ClassTenant, access.TenantKey(access.Management))
	tenant, _ := access.ParseTenant(access.Management, value)
	return tenant.Created
}
