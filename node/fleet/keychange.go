package fleet

import (
	"context"
	"errors"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"dormouse/actors/command"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/keyring"
	"dormouse/node/backend"
	"dormouse/node/credentials"
	"dormouse/node/internal/campaigns/keyrotation"
	"dormouse/node/owner"
)

// keyChangesAtOnce lets the changes of a page share their commits.
const keyChangesAtOnce = 200

type keyChangeArgs struct {
	Endpoints    []string `json:"endpoints"` // all in one shard
	Retires      bool     `json:"retires,omitempty"`
	BootstrapKey bool     `json:"bootstrapKey,omitempty"`
	AllowLockout bool     `json:"allowLockout,omitempty"`
}

func (a keyChangeArgs) Shard(env *endpoint.Env) ids.Shard {
	if len(a.Endpoints) == 0 {
		return 0
	}
	return env.Shards.Of(env.Key.Endpoint(a.Endpoints[0]))
}

// A repeated rotation only replaces keys that are still waiting.
var changeKeys = owner.New("changeKeys", owner.Again, (*Fleet).changeKeys)

// RotateKeys implements keyrotation.Service.
func (f *Fleet) RotateKeys(ctx context.Context, r keyrotation.Rotation) (keyrotation.Outcome, error) {
	return f.changePageOfKeys(ctx, r.Page, "", keyChangeArgs{BootstrapKey: r.BootstrapKey})
}

// RetireKeys implements keyrotation.Service.
func (f *Fleet) RetireKeys(ctx context.Context, r keyrotation.Retirement) (keyrotation.Outcome, error) {
	return f.changePageOfKeys(ctx, r.Page, "key:old", keyChangeArgs{Retires: true, AllowLockout: r.AllowLockout})
}

func (f *Fleet) changePageOfKeys(ctx context.Context, p keyrotation.Page, terms string, change keyChangeArgs) (keyrotation.Outcome, error) {
	found, err := f.findKeys(ctx, p.Selection, keyQuery{Terms: terms, After: p.After, Limit: keyrotation.PageSize})
	if err != nil {
		return keyrotation.Outcome{}, err
	}
	byShard := map[ids.Shard][]string{}
	for _, d := range found.Devices {
		shard := f.env.Shards.OfObject(d.ID)
		byShard[shard] = append(byShard[shard], d.Endpoint)
	}
	const shardsAtOnce = 8
	total, err := sumOutcomes(slices.Collect(maps.Values(byShard)), shardsAtOnce, func(names []string) (keyrotation.Outcome, error) {
		args := change
		args.Endpoints = names
		return changeKeys.Call(ctx, f, args)
	})
	total.Selection = p.Selection
	if len(found.Devices) == keyrotation.PageSize {
		total.Next = found.Devices[keyrotation.PageSize-1].ID
	}
	return total, err
}

// sumOutcomes calls change for each item, for several at once.
func sumOutcomes[T any](items []T, atOnce int, change func(T) (keyrotation.Outcome, error)) (total keyrotation.Outcome, err error) {
	outcomes := make([]keyrotation.Outcome, len(items))
	var group errgroup.Group
	group.SetLimit(atOnce)
	for i, item := range items {
		group.Go(func() (err error) {
			outcomes[i], err = change(item)
			return err
		})
	}
	err = group.Wait()
	for _, outcome := range outcomes {
		total.Add(outcome)
	}
	return total, err
}

func (f *Fleet) changeKeys(ctx context.Context, at owner.Here, a *keyChangeArgs) (keyrotation.Outcome, error) {
	change := f.rotateKeysOf
	if a.Retires {
		change = f.retireKeysOf
	}
	return sumOutcomes(a.Endpoints, keyChangesAtOnce, func(name string) (keyrotation.Outcome, error) {
		outcome, err := change(ctx, at, f.env.Key.Endpoint(name), a)
		switch {
		case errors.Is(err, backend.ErrNotFound): // the device has just been deleted or moved
			return keyrotation.Outcome{}, nil
		case errors.Is(err, keyring.ErrTooMany), errors.Is(err, endpoint.ErrKeyNeeded):
			return keyrotation.Outcome{Rejected: []keyrotation.Rejection{{Endpoint: name, Reason: err.Error()}}}, nil
		}
		return outcome, err
	})
}

func (f *Fleet) rotateKeysOf(ctx context.Context, at owner.Here, id ids.Endpoint, a *keyChangeArgs) (keyrotation.Outcome, error) {
	ev := &endpoint.RotateKeys{Tenant: f.whose.tenant, Key: credentials.NewKey()}
	if a.BootstrapKey {
		ev.BootstrapKey = credentials.NewKey()
	}
	rotated, err := owner.Result(func(result *endpoint.Rotated) error {
		return at.Tell(ctx, id, func(reply func(error)) endpoint.Event {
			ev.Reply = func(r endpoint.Rotated, err error) {
				*result = r
				reply(err)
			}
			return ev
		})
	})
	outcome := keyrotation.Outcome{Changed: 1}
	if rotated.Ring.CanDeliver() {
		outcome.Deliverable = []string{id.Object().String()}
	}
	if rotated.Ring.KeepsBootstrapKey {
		outcome.BootstrapKeyStaysValid = 1
	}
	if rotated.HasPlainBootstrap {
		outcome.PlainBootstrap = 1
	}
	return outcome, err
}

func (f *Fleet) retireKeysOf(ctx context.Context, at owner.Here, id ids.Endpoint, a *keyChangeArgs) (keyrotation.Outcome, error) {
	return keyrotation.Outcome{Changed: 1}, at.Tell(ctx, id, func(reply func(error)) endpoint.Event {
		return &endpoint.RetireKeys{Tenant: f.whose.tenant, AllowsLockout: a.AllowLockout, Reply: reply}
	})
}

// rotateAndDeliver is RenewKey from format level 7 on.
func (f *Fleet) rotateAndDeliver(ctx context.Context, at owner.Here, a *objectArgs) error {
	_, err := f.rotateKeysOf(ctx, at, a.ID.Endpoint(), &keyChangeArgs{})
	if errors.Is(err, keyring.ErrTooMany) {
		return backend.Refuse(backend.ErrConflict, "The key was not rotated, because %v.", err)
	}
	if err != nil {
		return err
	}
	_, err = f.CreateOperation(ctx, platform.NewOperation{Device: a.ID, Text: command.DeliverKeys.String(), Creator: a.By}, backend.IdempotencyKey{})
	return err
}
