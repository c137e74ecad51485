package quota

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
)

const (
	// askTimeout is how long a count of a tenant's stored bytes waits for responses from the shard leaders.
	askTimeout = time.Second
	// askAgain is how long a shard's leader is skipped after it has failed to respond.
	askAgain = 5 * time.Second
)

// Options holds the dependencies of a Service. Its function fields take tenant names in their stored form
// (see access.Stored).
type Options struct {
	Door  *owner.Door
	Meter *Meter
	// Quota returns the number of bytes that a tenant may store, or 0 if there is no limit.
	Quota func(tenant string) int64
	// Tenants lists all tenants.
	Tenants func() ([]string, error)
	// Alarms returns the interface for raising and clearing a tenant's alarms.
	Alarms func(tenant string) api.AlarmRaiser
	// DeleteExpired deletes the data in a shard that has expired under the tenant's retention rules.
	DeleteExpired func(ctx context.Context, at owner.Here, tenant string) error
	Logger        *slog.Logger
}

// Service implements api.Storage: it tracks the storage usage of all tenants and enforces their
// quotas. Every node has its own Service.
type Service struct {
	o Options

	mu       sync.Mutex // guards the following fields; never held during a count
	accounts map[string]*account
	silent   map[ids.Shard]time.Time // the time until which each unresponsive shard leader is skipped
}

var _ api.Storage = (*Service)(nil)

// New returns a quota Service. Run must be running for large tenants to be counted, because their storage is
// counted in the background.
func New(o Options) *Service {
	return &Service{o: o, accounts: map[string]*account{}, silent: map[ids.Shard]time.Time{}}
}

// Door returns the router for calls to shard leaders, and an empty tenant name. It implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.o.Door, "" }

// In implements owner.Service. It returns s itself, because the arguments of each call name the tenant.
func (s *Service) In(string) *Service { return s }

// Limited implements api.Storage. It reports whether the tenant has a storage quota.
func (s *Service) Limited(tenant string) bool { return s.o.Quota(access.Stored(tenant)) > 0 }

// Use implements api.Storage. It returns the tenant's storage usage and quota.
func (s *Service) Use(ctx context.Context, tenant string) (api.StorageUse, error) {
	return s.use(ctx, access.Stored(tenant))
}

func (s *Service) use(ctx context.Context, tenant string) (api.StorageUse, error) {
	a := s.accountOf(tenant)
	if err := a.lock(ctx); err != nil {
		return api.StorageUse{}, err
	}
	defer a.unlock()
	quota := s.o.Quota(tenant)
	if a.hasRested() {
		s.recount(a, a.isTight(quota, 0))
	}
	return a.use(quota), nil
}

func (s *Service) accountOf(tenant string) *account {
	s.mu.Lock()
	defer s.mu.Unlock()
	a := s.accounts[tenant]
	if a == nil {
		a = newAccount(tenant, s.o.Door.Env.Shards)
		s.accounts[tenant] = a
	}
	return a
}

type countArgs struct {
	In     ids.Shard `json:"shard"`
	Tenant string    `json:"tenant,omitempty"`
	Fresh  bool      `json:"fresh,omitempty"`
}

// Shard returns the shard whose leader must serve the call. It implements owner.Args.
func (a countArgs) Shard(*nodeenv.Base) ids.Shard { return a.In }

var countStoredBytes = owner.New("countStoredBytes", owner.Again,
	func(s *Service, ctx context.Context, _ owner.Here, a *countArgs) (shardCount, error) {
		return s.o.Meter.count(ctx, place{a.In, a.Tenant}, a.Fresh)
	})

// recount asks all shards for the bytes that a tenant stores, and updates the tenant's usage estimate a,
// which the caller must have locked. It takes no request context, because cancelling one request must not
// abort a count for which other requests are waiting.
func (s *Service) recount(a *account, fresh bool) {
	begun := a.beginCount()
	asking, cancel := context.WithTimeout(context.Background(), askTimeout)
	defer cancel()
	shards := s.o.Door.Env.Shards
	counts, _ := owner.AskShards(shards+1, func(shard ids.Shard) (shardCount, error) {
		if shard == ids.Shard(shards) { // every node has a replica of the system group
			c, err := s.o.Meter.count(context.Background(), place{ids.System, a.tenant}, fresh)
			c.Partial = c.Partial || err != nil
			return c, nil
		}
		return s.askShard(asking, countArgs{shard, a.tenant, fresh}), nil
	})
	a.endCount(begun, counts)
}

// askShard asks a shard's leader for the bytes that a tenant stores in that shard. If the shard has no
// leader, or the call fails, askShard counts this node's own replica instead.
// That replica may be outdated or missing.
func (s *Service) askShard(ctx context.Context, args countArgs) shardCount {
	s.mu.Lock()
	ask := !time.Now().Before(s.silent[args.In]) && ctx.Err() == nil
	s.mu.Unlock()
	leads := s.o.Door.Leads(args.In) == nil
	if ask && !leads {
		c, err := countStoredBytes.Call(ctx, s, args)
		if err == nil {
			return c
		}
		s.o.Logger.Debug("cannot get the count of stored bytes from a shard's leader; counting the local replica instead", "shard", args.In, "error", err)
		s.mu.Lock()
		s.silent[args.In] = time.Now().Add(askAgain)
		s.mu.Unlock()
	}
	c, err := s.o.Meter.count(context.Background(), place{args.In, args.Tenant}, args.Fresh)
	c.Partial = c.Partial || err != nil || !leads && len(c.Bytes) == 0
	return c
}
