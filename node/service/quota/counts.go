package quota

import (
	"context"
	"net/url"
	"sync"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/domain/filter"
	"dormouse/node/api"
)

// Counts says whether tenants may have more of something: devices, or operations that have
// not ended. A count is as old as it took a hundred times to make, ten seconds at least;
// what was added here since is added. So a tenant may have as many too many as other nodes
// let in meanwhile.
type Counts struct {
	mu sync.Mutex
	of map[string]*room
}

type room struct {
	most  int64
	has   int64 // as it was counted, and added since
	added int64 // since the count that is under way was begun
	known bool  // it was counted
	next  time.Time
}

// Bounds of how old a count may be: counting takes a hundredth of the time.
const (
	countEvery = 10 * time.Second
	countShare = 100
)

// Allow takes what tenants may have, by the name that records have for them. Others have
// no bound.
func (r *Counts) Allow(quotas map[string]int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	old := r.of
	r.of = make(map[string]*room, len(quotas))
	for tenant, most := range quotas {
		its := old[tenant]
		if its == nil {
			its = &room{}
		}
		its.most = most
		r.of[tenant] = its
	}
}

// Quota reports that a tenant may have one more. has says that it was given one.
func (r *Counts) Quota(tenant string, has bool) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	its := r.of[tenant]
	if its == nil {
		return true
	}
	if has {
		its.has++
		its.added++
	}
	return !its.known || its.has < its.most
}

// due is a tenant for which is to be counted.
func (r *Counts) due(now time.Time) (tenant string, due bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for tenant, its := range r.of {
		if !now.Before(its.next) {
			its.added = 0
			return tenant, true
		}
	}
	return "", false
}

// counted takes the count of a tenant that was due.
func (r *Counts) counted(tenant string, count int64, err error, begun, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	its := r.of[tenant]
	if its == nil {
		return
	}
	its.next = now.Add(max(countEvery, countShare*now.Sub(begun)))
	if err == nil {
		its.has, its.known = count+its.added, true
	}
}

// Recount counts for one tenant whose count is due, if there is one. The function of does the counting.
func (r *Counts) Recount(ctx context.Context, of func(ctx context.Context, tenant string) (int64, error)) {
	tenant, due := r.due(time.Now())
	if !due {
		return
	}
	begun := time.Now()
	n, err := of(ctx, tenant)
	r.counted(tenant, n, err, begun, time.Now())
}

// CountDevices counts the devices of a tenant.
func CountDevices(ctx context.Context, tenant api.Backend) (int64, error) {
	all, err := filter.Language{}.Selection(url.Values{"fragmentType": {"lwm2mEndpoint"}})
	if err != nil {
		return 0, err
	}
	list, err := tenant.Objects(ctx, all, api.Page{Size: 1, Total: true})
	return list.Total, err
}

// CountOperations counts the operations of a tenant that have not ended.
func CountOperations(ctx context.Context, tenant api.Backend) (count int64, err error) {
	for _, status := range []platform.Status{platform.Pending, platform.Executing} {
		list, err := tenant.Operations(ctx, api.OperationFilter{Status: status}, api.Page{Size: 1, Total: true})
		if err != nil {
			return 0, err
		}
		count += list.Total
	}
	return count, nil
}
