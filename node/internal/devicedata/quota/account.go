package quota

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/ids"
	"dormouse/node/backend"
)

const (
	// maxCountAge is how long a node admits requests by one count.
	maxCountAge = 2 * time.Second
	// A node counts again when it has admitted 1/roomShare of the free room. This bounds what
	// nodes admit without knowing of each other.
	roomShare = 8
	// A count that took longer than quickCount is followed by a rest of restFactor times as long.
	quickCount = 50 * time.Millisecond
	restFactor = 3
	// A tenant that is full is counted again for a request after refusalRest times as long as
	// the last count took. So a deletion helps at once, and a flood of requests costs little.
	refusalRest = 10
	// maxBatches bounds the admitted amounts that wait for a count.
	maxBatches = 64
)

// An account is what this node knows of a tenant's bytes: the last count, and what it has
// admitted that the count may not include.
type account struct {
	tenant string
	// A reservation moves its bytes from pending to stored without the lock.
	pending, stored atomic.Int64
	shown           atomic.Int64 // counted, for who cannot wait for the lock

	turn    chan struct{} // a lock that can be given up; guards what follows
	shards  []shardCount  // the last is the system group
	counted int64
	batches []admitted // oldest first
	ended   time.Time  // of the last count
	took    time.Duration
}

// admitted is bytes that were stored before a time.
type admitted struct {
	before time.Time
	bytes  int64
}

func newAccount(tenant string, shards ids.Shards) *account {
	return &account{tenant: tenant, turn: make(chan struct{}, 1), shards: make([]shardCount, shards+1)}
}

func (a *account) lock(ctx context.Context) error {
	select {
	case a.turn <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (a *account) unlock() { <-a.turn }

// uncounted is what finished requests may have added since the count. It is too high if they
// replaced something.
func (a *account) uncounted() int64 {
	sum := a.stored.Load()
	for _, b := range a.batches {
		sum += b.bytes
	}
	return sum
}

func (a *account) estimate() int64 { return a.counted + a.pending.Load() + a.uncounted() }

func (a *account) hasRested() bool {
	return a.took < quickCount || time.Since(a.ended) >= min(restFactor*a.took, maxCountAge)
}

// isTight reports whether the uncounted bytes matter for a request that needs so much room.
func (a *account) isTight(quota, need int64) bool {
	free, uncounted := quota-a.counted, a.uncounted()
	return free > 0 && uncounted > 0 && (uncounted >= free/roomShare || need <= free && a.estimate()+need > quota)
}

func (a *account) needsCount(quota, need int64) bool {
	age := time.Since(a.ended)
	return age >= maxCountAge || a.isTight(quota, need) && a.hasRested() || a.counted+need > quota && age >= refusalRest*a.took
}

func (a *account) beginCount() time.Time {
	bytes := a.stored.Swap(0)
	begun := time.Now()
	if len(a.batches) == maxBatches {
		bytes += a.batches[maxBatches-1].bytes
		a.batches = a.batches[:maxBatches-1]
	}
	if bytes > 0 {
		a.batches = append(a.batches, admitted{begun, bytes})
	}
	return begun
}

// endCount takes the counts of all shards, and drops the admitted bytes that they include. A
// partial count does not replace a higher one, which a former leader may have made.
func (a *account) endCount(begun time.Time, counts []shardCount) {
	var age time.Duration
	a.counted = 0
	for i, c := range counts {
		if c.Partial && c.total() < a.shards[i].total() {
			c.Bytes = a.shards[i].Bytes
		}
		a.shards[i], age = c, max(age, c.Age)
		a.counted += c.total()
	}
	a.batches = slices.DeleteFunc(a.batches, func(b admitted) bool { return !b.before.After(begun.Add(-age)) })
	a.ended = time.Now()
	a.took = a.ended.Sub(begun)
	a.shown.Store(a.counted)
}

func (c *shardCount) total() (sum int64) {
	for _, bytes := range c.Bytes {
		sum += bytes
	}
	return sum
}

func (a *account) use(quota int64) backend.StorageUse {
	u := backend.StorageUse{Bytes: a.counted, Quota: quota, Full: quota > 0 && a.counted >= quota, ByKind: map[string]int64{}, Complete: true}
	for i := range parts {
		u.ByKind[parts[i].kind] = 0
	}
	for _, c := range a.shards {
		u.Complete = u.Complete && !c.Partial
		for kind, bytes := range c.Bytes {
			u.ByKind[kind] += bytes
		}
	}
	return u
}

// advice tells users how to get room.
const advice = "Delete data, lower its retention, or ask the operator for a higher quota."

// reservation implements backend.Reservation.
type reservation struct {
	service *Service
	account *account // nil: the tenant has no quota
	quota   int64
	bytes   int64
}

// Reserve implements backend.Storage.
func (s *Service) Reserve(ctx context.Context, tenant string, bytes int64) (backend.Reservation, error) {
	tenant = access.Stored(tenant)
	r := &reservation{service: s, quota: s.o.Quota(tenant)}
	if r.quota > 0 {
		r.account = s.accountOf(tenant)
	}
	if err := r.add(ctx, bytes, 1); err != nil {
		return nil, err
	}
	return r, nil
}

// Grow implements backend.Reservation.
func (r *reservation) Grow(ctx context.Context, bytes int64) error { return r.add(ctx, bytes, bytes) }

// add reserves bytes if the quota has room for need.
func (r *reservation) add(ctx context.Context, bytes, need int64) error {
	a := r.account
	if a == nil {
		return nil
	}
	if err := a.lock(ctx); err != nil {
		return err
	}
	defer a.unlock()
	need = min(need, r.quota+1) // a client may announce any length
	if a.needsCount(r.quota, need) {
		fresh := a.isTight(r.quota, need) || a.ended.IsZero()
		if r.service.recount(a, fresh); !fresh && a.isTight(r.quota, need) { // it was full, and has room again
			r.service.recount(a, true)
		}
	}
	if used := a.estimate(); used+need > r.quota {
		state := "is used up"
		if used -= r.bytes; used < r.quota {
			state = "has no room for the file"
		}
		return backend.Refuse(backend.ErrLimit, "%s", describe(state, used, r.quota)+" "+advice)
	}
	r.bytes += bytes
	a.pending.Add(bytes)
	return nil
}

func describe(state string, used, quota int64) string {
	return fmt.Sprintf("The tenant's quota of stored bytes (storedBytes) %s: it stores %d of %d bytes.", state, used, quota)
}

// End implements backend.Reservation. The bytes stay in the account until a count includes them,
// unless the change surely stored nothing.
func (r *reservation) End(err error) {
	if r.account == nil {
		return
	}
	if verdict, _ := backend.Judge(err); err == nil || verdict.Status >= 500 || errors.Is(err, context.Canceled) {
		r.account.stored.Add(r.bytes)
	}
	r.account.pending.Add(-r.bytes)
}
