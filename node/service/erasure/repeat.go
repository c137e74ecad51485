package erasure

import (
	"context"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
)

// TenantCreation returns when the tenant with an ID was created. found is false if there is no such tenant.
type TenantCreation func(id string) (created time.Time, found bool, err error)

// repetition is an erasure that a cluster lacks in one tenant.
type repetition struct {
	tenant string // the stored name
	deviceArgs
	counts api.ErasureCounts
}

// Repetition is the plan for repeating erasures.
type Repetition struct {
	api.Plan
	Result  api.RepeatedErasures
	missing []*repetition
}

// PlanRepetition finds those of the erasures that the cluster lacks.
// It skips tenants that no longer exist, and later tenants with the same ID.
func (s *Service) PlanRepetition(erasures []api.Erasure, creation TenantCreation) (*Repetition, error) {
	if len(erasures) > api.MaxErasures {
		return nil, api.RefuseField(api.ErrUnprocessable, "erasures", "a request can have at most %d erasures.", api.MaxErasures)
	}
	p := new(Repetition)
	for _, e := range erasures {
		some, err := s.findMissing(e, creation)
		if err != nil {
			return nil, err
		}
		if len(some) > 0 {
			p.Result.Repeated = append(p.Result.Repeated, e)
			p.Targets = append(p.Targets, platform.Target{Kind: "device", ID: e.Tenant + "/" + e.Source, Name: e.Endpoint})
		}
		p.missing = append(p.missing, some...)
	}
	if len(p.missing) > 0 {
		p.Effects = []platform.Effect{describeRepetitions(p.Result.Repeated)}
	}
	return p, nil
}

// Repeat begins the erasures of a plan. They finish in the background.
func (s *Service) Repeat(ctx context.Context, p *Repetition, audit api.ErasureAuditor) (api.RepeatedErasures, error) {
	if len(p.missing) == 0 {
		return p.Result, nil
	}
	return p.Result, s.beginAll(ctx, p.missing, audit)
}

// beginAll counts what the repetitions erase, and begins them once all their audit entries are committed.
func (s *Service) beginAll(ctx context.Context, all []*repetition, audit api.ErasureAuditor) error {
	shardOf := func(r *repetition) ids.Shard { return r.Shard(&s.door.Env.Base) }
	err := owner.ChangeAll(ctx, s.door, all, shardOf, func(r *repetition) (err error) {
		r.counts, err = countErasure.Call(ctx, s.In(r.tenant), r.deviceArgs)
		if err != nil {
			return err
		}
		ahead, err := s.In(r.tenant).countMisdated(ctx, r.Device, r.Misdated)
		r.counts = r.counts.Plus(ahead.counts)
		return err
	})
	if err != nil {
		return err
	}
	var entries []api.ErasureEntry
	for _, r := range all {
		entries = append(entries, r.entry(r.tenant, r.counts))
	}
	return audit(ctx, entries, func(ctx context.Context) error {
		return owner.ChangeAll(ctx, s.door, all, shardOf, func(r *repetition) error {
			return beginErasure.Do(ctx, s.In(r.tenant), r.deviceArgs)
		})
	})
}

// findMissing returns what the cluster lacks of an erasure. A restored device may still be in one of its former tenants.
func (s *Service) findMissing(e api.Erasure, creation TenantCreation) (missing []*repetition, err error) {
	if e.Until.IsZero() {
		return nil, nil
	}
	device, err := ids.ParseObject(e.Source)
	if err != nil || !isEndpointName(e.Endpoint) || e.ErasedAt.IsZero() {
		return nil, api.RefuseField(api.ErrUnprocessable, "erasures", "each erasure needs a valid source, endpoint and erasedAt.")
	}
	spans, err := parseMisdated(e.Misdated)
	if err != nil {
		return nil, err
	}
	var moves []history.FormerTenant
	for _, f := range e.FormerTenants {
		moves = append(moves, history.FormerTenant{Tenant: access.Stored(f.Tenant), Left: f.Left, Until: f.Until})
	}
	places := append(slices.Clone(moves), history.FormerTenant{Tenant: access.Stored(e.Tenant), Left: e.ErasedAt, Until: e.Until})
	for i, place := range places {
		erasedUntil, isMissing, err := s.In(place.Tenant).lacks(device, place, creation)
		if err != nil {
			return nil, err
		}
		if isMissing {
			args := deviceArgs{Device: device, Endpoint: e.Endpoint, Until: place.Until, Former: moves[:i]}
			args.Misdated = spans.Between(erasedUntil, place.Until)
			missing = append(missing, &repetition{tenant: place.Tenant, deviceArgs: args})
		}
	}
	return missing, nil
}

// lacks reports whether the tenant existed at the time place.Left, and has not erased the device up to place.Until.
// If so, it also returns the tenant's present cut-off.
func (s *Service) lacks(device ids.Object, place history.FormerTenant, creation TenantCreation) (until time.Time, isMissing bool, err error) {
	if place.Until.IsZero() {
		return until, false, nil
	}
	if err := s.checkTime(place.Until, time.UTC); err != nil {
		return until, false, err
	}
	created, found, err := creation(access.Named(s.tenant))
	if err != nil || !found || s.tenant != "" && created.After(place.Left) {
		return until, false, err
	}
	c, err := s.readCutoff(device)
	return c.Until, c.Until.Before(place.Until.Truncate(time.Millisecond)), err
}

func describeRepetitions(all []api.Erasure) platform.Effect {
	first := all[0]
	return platform.Effect{
		Code: api.EffectEraseData,
		Message: fmt.Sprintf("This erases for good the older data of %s, beginning with what %q of the tenant %q has reported and done before %s.",
			human.Count(int64(len(all)), "device"), first.Endpoint, first.Tenant, showTime(first.Until, time.UTC)),
		Counts: map[string]int64{"devices": int64(len(all))},
	}
}
