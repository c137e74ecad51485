package decoders

import (
	"context"
	"fmt"
	"time"

	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/decoder"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
)

// This file computes which payloads are lost if a decoder is changed or removed.

// keepDays returns how long the payloads of a decoder are kept. The zero record stands for a decoder that does not exist.
func (r *record) keepDays() int {
	if r.Inside == nil {
		return defaultKeepDays
	}
	return r.Inside.KeepDays
}

// replacement describes a change of the definition that applies to a tenant's decoder.
type replacement struct {
	tenant, name  string
	before, after *record
	// setsPeriod means that the user has asked for the new period. Only the payloads that expire at once then count as lost.
	setsPeriod bool
}

func (r replacement) shortensPeriod() bool { return r.after.keepDays() < r.before.keepDays() }

// removalLoss returns what the removal of a tenant's own decoder loses: the number of discarded payloads that have not been
// decoded, and the expiry of kept payloads. An inherited decoder of the same name takes over both kinds of payloads.
func (s *Service) removalLoss(ctx context.Context, tenant, name string) (discarded int, expiry api.ConfigEffect, err error) {
	own, _, err := kind.Get(s.o.Group, tenant, name)
	if err != nil {
		return 0, expiry, err
	}
	successor, hasSuccessor, err := kind.Get(s.o.Group, access.Management, name)
	if err != nil {
		return 0, expiry, err
	}
	if !hasSuccessor || tenant == access.Management {
		successor.Record = record{}
		err = s.eachQueueState(ctx, tenant, name, func(_ ids.Shard, q queueState) { discarded += q.Waiting + q.Dead })
		if err != nil {
			return 0, expiry, err
		}
	}
	expiry, err = s.expiryBy(ctx, replacement{tenant: tenant, name: name, before: &own.Record, after: &successor.Record})
	return discarded, expiry, err
}

// expiryBy returns the effect of a replacement on the kept payloads. Its DataLoss is empty if no payload is lost.
func (s *Service) expiryBy(ctx context.Context, r replacement) (effect api.ConfigEffect, err error) {
	if !r.shortensPeriod() {
		return effect, nil
	}
	period := fmt.Sprintf("would be kept for %d instead of %d days", r.after.keepDays(), r.before.keepDays())
	now := s.o.Env.MaintenanceTime(time.Now()).UTC()
	lost, err := s.countLost(ctx, r, now)
	if err != nil || lost.Payloads == 0 {
		return effect, err
	}
	amount := fmt.Sprint(lost.Payloads)
	firstExpiry := lost.Oldest.AddDate(0, 0, r.after.keepDays())
	if lost.HasMore {
		amount = "at least " + amount
	} else if firstExpiry.After(now) {
		effect.UndoUntil = firstExpiry
	}
	effect.DataLoss = fmt.Sprintf("stored payloads of the decoder %s (%s) %s", r.name, amount, period)
	effect.Counts = map[string]int64{"payloads": lost.Payloads}
	return effect, nil
}

// countLost counts, in all shards, the kept payloads that a replacement loses and that have not expired anyway.
func (s *Service) countLost(ctx context.Context, r replacement, now time.Time) (total keptCount, err error) {
	tenants, err := s.tenantsUnder(r.tenant, r.name)
	if err != nil {
		return total, err
	}
	query := keptArgs{Tenants: tenants, Decoder: r.name, After: now.AddDate(0, 0, -r.before.keepDays())}
	if r.setsPeriod && r.after.keepDays() > 0 {
		query.Until = now.AddDate(0, 0, -r.after.keepDays())
	}
	counts, err := owner.AskLeaders(s.o.Door, func(shard ids.Shard) (keptCount, error) {
		args := query
		args.In = shard
		return countKept.Call(ctx, s.In(access.Stored(r.tenant)), args)
	})
	for _, count := range counts {
		total.add(count)
	}
	return total, err
}

// tenantsUnder returns the stored names of the tenants to which a tenant's definition of a decoder applies. A tenant can
// still have payloads of an inherited decoder that its mappings have stopped using.
func (s *Service) tenantsUnder(tenant, name string) ([]string, error) {
	tenants := []string{access.Stored(tenant)}
	if tenant != access.Management || s.o.Tenants == nil {
		return tenants, nil
	}
	all, err := s.o.Tenants()
	if err != nil {
		return nil, err
	}
	for _, stored := range all {
		_, hasOwn, err := kind.Get(s.o.Group, access.Named(stored), name)
		if err != nil {
			return nil, err
		}
		if !hasOwn && access.Named(stored) != tenant {
			tenants = append(tenants, stored)
		}
	}
	return tenants, nil
}

// keptArgs selects kept payloads in one shard by their time of arrival.
type keptArgs struct {
	In      ids.Shard `json:"shard"`
	Tenants []string  `json:"tenants"`
	Decoder string    `json:"decoder"`
	After   time.Time `json:"after"`
	Until   time.Time `json:"until,omitzero"` // the zero time sets no limit
}

// Shard implements owner.Args.
func (a keptArgs) Shard(*nodeenv.Base) ids.Shard { return a.In }

// keptCount describes the payloads that keptArgs selects.
type keptCount struct {
	Payloads int64     `json:"payloads"`
	Oldest   time.Time `json:"oldest,omitzero"`
	HasMore  bool      `json:"hasMore,omitempty"` // the count has stopped at maxCounted
}

func (c *keptCount) add(other keptCount) {
	if c.Payloads == 0 || other.Payloads > 0 && other.Oldest.Before(c.Oldest) {
		c.Oldest = other.Oldest
	}
	c.Payloads += other.Payloads
	c.HasMore = c.HasMore || other.HasMore
}

// maxCounted limits the number of payloads that a shard counts, because a user is waiting for the result.
const maxCounted = 10_000

var countKept = owner.New("countKeptPayloads", owner.Again, (*Service).countKept)

func (s *Service) countKept(ctx context.Context, at owner.Here, a *keptArgs) (count keptCount, err error) {
	for _, tenant := range a.Tenants {
		prefix := decoder.KeptPrefix(tenant, 0)
		err = s.eachRecord(ctx, at.Shard(), wire.ClassPayload, prefix, prefix, func(key, record []byte) (skipTo []byte, err error) {
			k, err := decoder.ParseKept(key, record)
			switch {
			case err != nil:
				return nil, err
			case k.Decoder != a.Decoder, !a.Until.IsZero() && k.Arrival().After(a.Until):
				return wire.PrefixEnd(k.Prefix()), nil
			case count.Payloads == maxCounted:
				count.HasMore = true
				return wire.PrefixEnd(prefix), nil
			case k.Arrival().After(a.After):
				count.add(keptCount{Payloads: 1, Oldest: k.Arrival()})
			}
			return nil, nil
		})
		if err != nil || count.HasMore {
			break
		}
	}
	return count, err
}
