package streams

import (
	"context"
	"errors"
	"hash/crc32"
	"maps"
	"sync"
	"time"

	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// A subscriber may have only one consumer (WebSocket connection) in the cluster. To enforce this, the
// consumer holds a claim, a lease that it must keep renewing at the leader of one shard. The leader
// keeps claims only in memory, so after a leader change the first consumer that asks gets the claim.
const (
	// claimLife is the duration of the lease (claim) that makes a WebSocket connection its subscriber's only
	// consumer. It is thus also how long a connection on a crashed node blocks new connections.
	claimLife = 8 * time.Second
	// claimPatience is how long a new WebSocket connection waits for the same subscriber's previous
	// connection to close and release its exclusive lease.
	claimPatience = 2 * time.Second
)

var claimMethod = owner.NewVoid("claimConsumer", owner.Again, func(s *Notifications, _ context.Context, _ owner.Here, a *claim) error {
	return s.claims.decide(a, time.Now())
})

type claim struct {
	Subscriber string `json:"subscriber"` // formatted as tenant/subscription/subscriber
	Holder     uint64 `json:"holder"`
	Release    bool   `json:"release,omitempty"`
}

// Shard implements owner.Args.
func (c claim) Shard(env *nodeenv.Base) ids.Shard {
	return ids.Shard(crc32.ChecksumIEEE([]byte(c.Subscriber)) % uint32(env.Shards))
}

type claimTable struct {
	mu   sync.Mutex // guards held
	held map[string]holding
}

type holding struct {
	holder uint64
	until  time.Time
}

// decide grants, renews or releases the lease (claim) that makes a WebSocket connection its subscriber's only
// consumer. It returns api.ErrConflict if another connection holds an unexpired lease.
func (t *claimTable) decide(c *claim, now time.Time) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	h, found := t.held[c.Subscriber]
	if found && h.holder != c.Holder && now.Before(h.until) {
		return api.Refuse(api.ErrConflict, "Another consumer is already connected for this subscriber.")
	}
	if !found {
		maps.DeleteFunc(t.held, func(_ string, h holding) bool { return now.After(h.until) })
	}
	if t.held == nil {
		t.held = map[string]holding{}
	}
	t.held[c.Subscriber] = (holding{c.Holder, now.Add(claimLife)})
	if c.Release {
		delete(t.held, c.Subscriber)
	}
	return nil
}

// awaitClaim acquires the claim that makes a consumer the only consumer of its subscriber. It returns
// api.ErrConflict if another consumer still holds the claim after claimPatience.
func (s *Notifications) awaitClaim(ctx context.Context, c claim) error {
	for end := time.Now().Add(claimPatience); ; time.Sleep(claimPatience / 40) {
		if err := claimMethod.Do(ctx, s, c); !errors.Is(err, api.ErrConflict) || time.Now().After(end) {
			return err
		}
	}
}
