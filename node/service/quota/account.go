package quota

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

const (
	// maxCountAge is how long a node uses one count of a tenant's stored bytes for quota checks before it
	// counts again.
	maxCountAge = 2 * time.Second
	// freeSpaceDivisor triggers an early recount of a tenant's storage: a node counts again once it has accepted
	// writes that fill 1/freeSpaceDivisor of the tenant's free quota. Nodes do not see each other's writes between
	// counts, so this limits how far they can exceed the quota together.
	freeSpaceDivisor = 8
	// quickCount is the longest duration for which a count of a tenant's storage is considered cheap. After a
	// slower count, the next count waits for restFactor times the duration of the slow count.
	quickCount = 50 * time.Millisecond
	restFactor = 3
	// overQuotaPauseFactor limits how often the storage of a tenant that is over its quota is recounted. A request
	// triggers a recount only if the pause since the last count is at least overQuotaPauseFactor times that count's
	// duration. Deleting data thus frees the quota almost immediately, while many rejected requests cause
	// little load.
	overQuotaPauseFactor = 10
	// maxBatches is the maximum length of account.batches, which lists the recently stored bytes that no
	// count of the tenant's storage includes yet.
	maxBatches = 64
)

// An account is this node's estimate of the bytes that a tenant stores. The estimate is the result of the
// last count, plus the bytes of the requests that this node has accepted and that the count may not include.
type account struct {
	tenant string
	// pending holds the bytes of unfinished requests, and stored the bytes of requests that finished
	// since the last count began. A reservation updates both without the lock.
	pending, stored atomic.Int64
	shown           atomic.Int64 // a copy of counted, for readers that cannot wait for the lock

	turn    chan struct{} // a lock whose acquisition can be cancelled; guards the following fields
	shards  []shardCount  // the last entry is the system group
	counted int64
	batches []admitted // oldest first
	ended   time.Time  // when the last count ended
	took    time.Duration
}

// admitted records an amount of data that this node accepted for a tenant. The requests that stored these
// bytes had all finished by the time in the field before.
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

// uncounted returns the bytes that finished requests may have added since the tenant's storage was last
// counted. The result is too high if those requests replaced existing data.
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

// isTight reports whether the tenant's storage should be recounted before a request is checked against the
// quota. That is the case if the bytes written since the last count are a large share of the free space, or
// could decide whether the request fits. The argument need is the request's size in bytes.
func (a *account) isTight(quota, need int64) bool {
	free, uncounted := quota-a.counted, a.uncounted()
	return free > 0 && uncounted > 0 && (uncounted >= free/freeSpaceDivisor || need <= free && a.estimate()+need > quota)
}

func (a *account) needsCount(quota, need int64) bool {
	age := time.Since(a.ended)
	return age >= maxCountAge || a.isTight(quota, need) && a.hasRested() || a.counted+need > quota && age >= overQuotaPauseFactor*a.took
}

// beginCount marks the start of a count of the tenant's storage, and returns the start time. It moves the
// bytes that requests have stored since the previous count into a timestamped entry of a.batches. endCount
// removes that entry once a count includes those bytes.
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

// endCount stores the result of counting the tenant's storage in all shards. It removes the entries of
// a.batches whose bytes the result already includes. If a shard's count is incomplete and lower than its
// previous count, the previous count is kept, because a former leader of the shard may have counted
// everything.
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

// use returns the tenant's storage usage according to the last count, in total and by kind of data.
func (a *account) use(quota int64) api.StorageUse {
	u := api.StorageUse{Bytes: a.counted, Quota: quota, Full: quota > 0 && a.counted >= quota, ByKind: map[string]int64{}, Complete: true}
	for _, kind := range parts[1:] {
		u.ByKind[kind] = 0
	}
	for _, c := range a.shards {
		u.Complete = u.Complete && !c.Partial
		for kind, bytes := range c.Bytes {
			u.ByKind[kind] += bytes
		}
	}
	return u
}

// advice is the sentence that tells users how to free up storage when their quota is used up.
const advice = "Delete data, shorten its retention, or ask the server's operator for a higher quota."

// reservation implements api.Reservation. It holds a part of a tenant's storage quota for the
// duration of one request.
type reservation struct {
	service *Service
	account *account // nil if the tenant has no quota
	quota   int64
	bytes   int64
}

// Reserve implements api.Storage. It reserves bytes of the tenant's quota for a request, and
// returns api.ErrLimit if the quota is already used up.
func (s *Service) Reserve(ctx context.Context, tenant string, bytes int64) (api.Reservation, error) {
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

// Grow implements api.Reservation.
func (r *reservation) Grow(ctx context.Context, bytes int64) error { return r.add(ctx, bytes, bytes) }

// add increases the reservation by the argument bytes. The argument need is the number of bytes that must be
// free in the tenant's quota; if fewer are free, add returns api.ErrLimit. It first recounts the tenant's
// storage if the last count is too old or too imprecise.
func (r *reservation) add(ctx context.Context, bytes, need int64) error {
	a := r.account
	if a == nil {
		return nil
	}
	if err := a.lock(ctx); err != nil {
		return err
	}
	defer a.unlock()
	need = min(need, r.quota+1) // prevent overflow, because a client may announce any length
	if a.needsCount(r.quota, need) {
		fresh := a.isTight(r.quota, need) || a.ended.IsZero()
		r.service.recount(a, fresh)
		if !fresh && a.isTight(r.quota, need) { // the tenant was full and has free space again
			r.service.recount(a, true)
		}
	}
	if used := a.estimate(); used+need > r.quota {
		state := "is used up"
		used -= r.bytes
		if used < r.quota {
			state = "has too little space left for the file"
		}
		return api.Refuse(api.ErrLimit, "%s", describe(state, used, r.quota)+" "+advice)
	}
	r.bytes += bytes
	a.pending.Add(bytes)
	return nil
}

func describe(state string, used, quota int64) string {
	return fmt.Sprintf("The tenant's storage quota (storedBytes) %s: %d of %d bytes are in use.", state, used, quota)
}

// End finishes the quota reservation of a request whose result was err. The reserved bytes stay charged to
// the tenant until a recount of its storage includes them. They are released immediately only if err shows
// that the request certainly stored nothing. End implements api.Reservation.
func (r *reservation) End(err error) {
	if r.account == nil {
		return
	}
	if verdict, _ := api.Judge(err); err == nil || verdict.Status >= 500 || errors.Is(err, context.Canceled) {
		r.account.stored.Add(r.bytes)
	}
	r.account.pending.Add(-r.bytes)
}
