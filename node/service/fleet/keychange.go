package fleet

import (
	"context"
	"errors"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"dormouse/actors/command"
	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/credentials"
)

// keyChangesAtOnce lets the changes of a page share their commits.
const keyChangesAtOnce = 200

type keyChangeArgs struct {
	Endpoints    []string `json:"endpoints"` // all in one shard
	Retires      bool     `json:"retires,omitempty"`
	BootstrapKey bool     `json:"bootstrapKey,omitempty"`
	AllowLockout bool     `json:"allowLockout,omitempty"`

	WaitsForBackup       bool                    `json:"waitsForBackup,omitempty"`
	OpensPlainBootstrap  bool                    `json:"opensPlainBootstrap,omitempty"`
	Permits              keyring.PlainPermission `json:"permits,omitempty"`              // if set, no key changes
	ChecksPlainBootstrap bool                    `json:"checksPlainBootstrap,omitempty"` // nothing changes, and the closed devices are rejected
}

func (a keyChangeArgs) Shard(env *nodeenv.Base) ids.Shard {
	if len(a.Endpoints) == 0 {
		return 0
	}
	return env.Shards.Of(env.Key.Endpoint(a.Endpoints[0]))
}

// A repeated rotation only replaces keys that are still waiting.
var changeKeys = owner.New("changeKeys", owner.Again, (*Fleet).changeKeys)

// RotateKeys implements credentials.RotationService.
func (f *Fleet) RotateKeys(ctx context.Context, r credentials.Rotation) (credentials.RotationOutcome, error) {
	found, err := f.findKeys(ctx, r.RotationSelection, keyQuery{After: r.After, Limit: credentials.RotationPageSize})
	if err != nil {
		return credentials.RotationOutcome{}, err
	}
	change := keyChangeArgs{
		BootstrapKey:        r.ChangesBootstrapKey(),
		WaitsForBackup:      !r.WithoutBackup && !api.IsConfirmed(ctx, credentials.NoBackupCode),
		OpensPlainBootstrap: api.IsConfirmed(ctx, keyring.PlainEffectCode),
	}
	err = f.confirmRotation(ctx, r.RotationPage, change, found.Devices)
	if err != nil {
		return credentials.RotationOutcome{}, err
	}
	return f.changePageOfKeys(ctx, r.RotationPage, found, change)
}

var noBackupEffect = platform.Effect{
	Code: credentials.NoBackupCode,
	Message: "The devices would get new bootstrap keys that no backup contains. If the server's data is lost before the next backup, " +
		"these devices are locked out permanently.",
}

// confirmRotation returns an error unless the user has accepted the harmful effects of a page of a rotation.
func (f *Fleet) confirmRotation(ctx context.Context, p credentials.RotationPage, change keyChangeArgs, devices []keyHolder) error {
	var effects []platform.Effect
	if change.BootstrapKey && !change.WaitsForBackup && !api.IsConfirmed(ctx, credentials.NoBackupCode) {
		hasAny, err := f.hasAnyBootstrapKey(devices)
		if err != nil {
			return err
		}
		if hasAny {
			effects = append(effects, noBackupEffect)
		}
	}
	// The first page asks for the whole selection. A later page without the confirmation leaves the plain bootstrap closed.
	if p.After == 0 && !change.OpensPlainBootstrap && !f.env.Settings().PlainBootstrapAlways {
		status, err := f.KeyStatus(ctx, p.RotationSelection)
		if err != nil {
			return err
		}
		if status.BootstrapsToOpen() > 0 {
			effects = append(effects, keyring.TriggerEffect(status.BootstrapsToOpen()))
		}
	}
	return api.RequireConfirmation(ctx, effects...)
}

func (f *Fleet) hasAnyBootstrapKey(devices []keyHolder) (bool, error) {
	for _, d := range devices {
		configuration, _, _, err := f.request().provisioned(d.ID)
		if err != nil || configuration.Device.BootstrapIdentity() != "" {
			return err == nil, err
		}
	}
	return false, nil
}

// RetireKeys implements credentials.RotationService.
func (f *Fleet) RetireKeys(ctx context.Context, r credentials.Retirement) (credentials.RotationOutcome, error) {
	found, err := f.findKeys(ctx, r.RotationSelection, keyQuery{Terms: "key:old", After: r.After, Limit: credentials.RotationPageSize})
	if err != nil {
		return credentials.RotationOutcome{}, err
	}
	allowsLockout := r.AllowLockout || api.IsConfirmed(ctx, credentials.LockOutCode)
	return f.changePageOfKeys(ctx, r.RotationPage, found, keyChangeArgs{Retires: true, AllowLockout: allowsLockout})
}

func (f *Fleet) changePageOfKeys(ctx context.Context, p credentials.RotationPage, found keyResult, change keyChangeArgs) (credentials.RotationOutcome, error) {
	byShard := map[ids.Shard][]string{}
	for _, d := range found.Devices {
		shard := f.env.Shards.OfObject(d.ID)
		byShard[shard] = append(byShard[shard], d.Endpoint)
	}
	const shardsAtOnce = 8
	total, err := sumOutcomes(slices.Collect(maps.Values(byShard)), shardsAtOnce, func(names []string) (credentials.RotationOutcome, error) {
		args := change
		args.Endpoints = names
		return changeKeys.Call(ctx, f, args)
	})
	total.RotationSelection = p.RotationSelection
	if len(found.Devices) == credentials.RotationPageSize {
		total.Next = found.Devices[credentials.RotationPageSize-1].ID
		total.Confirmed = slices.DeleteFunc([]string{credentials.NoBackupCode, keyring.PlainEffectCode}, func(code string) bool {
			return !api.IsConfirmed(ctx, code)
		})
	}
	return total, err
}

// sumOutcomes calls change for each item, for several at once.
func sumOutcomes[T any](items []T, atOnce int, change func(T) (credentials.RotationOutcome, error)) (total credentials.RotationOutcome, err error) {
	outcomes := make([]credentials.RotationOutcome, len(items))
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

func (f *Fleet) changeKeys(ctx context.Context, at owner.Here, a *keyChangeArgs) (credentials.RotationOutcome, error) {
	change := f.rotateKeysOf
	if a.Retires {
		change = f.retireKeysOf
	}
	if a.Permits != "" {
		change = f.permitPlainBootstrapOf
	}
	if a.ChecksPlainBootstrap {
		change = f.checkPlainBootstrapOf
	}
	return sumOutcomes(a.Endpoints, keyChangesAtOnce, func(name string) (credentials.RotationOutcome, error) {
		outcome, err := change(ctx, at, f.env.Key.Endpoint(name), a)
		switch {
		case errors.Is(err, api.ErrNotFound): // the device has just been deleted or moved
			return credentials.RotationOutcome{}, nil
		case errors.Is(err, keyring.ErrTooMany), errors.Is(err, endpoint.ErrKeyNeeded), errors.Is(err, endpoint.ErrPlainBootstrapCloses):
			return credentials.RotationOutcome{Rejected: []credentials.RotationRejection{{Endpoint: name, Reason: err.Error()}}}, nil
		}
		return outcome, err
	})
}

func (f *Fleet) rotateKeysOf(ctx context.Context, at owner.Here, id ids.Endpoint, a *keyChangeArgs) (credentials.RotationOutcome, error) {
	ev := &endpoint.RotateKeys{
		Tenant: f.whose.tenant, Key: credentials.NewKey(),
		WaitsForBackup: a.WaitsForBackup, OpensPlainBootstrap: a.OpensPlainBootstrap,
	}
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
	outcome := credentials.RotationOutcome{Changed: 1}
	if rotated.Ring.CanDeliver() {
		outcome.Deliverable = []string{id.Object().String()}
	}
	if rotated.Ring.KeepsBootstrapKey {
		outcome.BootstrapKeyStaysValid = 1
	}
	if rotated.AwaitsBackup {
		outcome.AwaitingBackup = 1
	}
	if rotated.HasOnlyBootstrapKey {
		outcome.OnlyBootstrapKey = 1
	}
	if rotated.HasKeysForOtherServers {
		outcome.KeysInServers = 1
	}
	if rotated.HasPlainBootstrap {
		outcome.PlainBootstrap = 1
	}
	return outcome, err
}

func (f *Fleet) retireKeysOf(ctx context.Context, at owner.Here, id ids.Endpoint, a *keyChangeArgs) (credentials.RotationOutcome, error) {
	return credentials.RotationOutcome{Changed: 1}, at.Tell(ctx, id, func(reply func(error)) endpoint.Event {
		return &endpoint.RetireKeys{Tenant: f.whose.tenant, AllowsLockout: a.AllowLockout, Reply: reply}
	})
}

// rotateAndDeliver gives one device a new key, and queues the command that delivers it.
func (f *Fleet) rotateAndDeliver(ctx context.Context, id ids.Object, name, by string) error {
	outcome, err := f.RotateKeys(ctx, credentials.Rotation{RotationPage: credentials.RotationPage{RotationSelection: credentials.RotationSelection{Endpoint: name}}})
	if err != nil {
		return err
	}
	if len(outcome.Rejected) > 0 {
		return api.Refuse(api.ErrConflict, "The key was not rotated, because %s.", outcome.Rejected[0].Reason)
	}
	_, err = f.CreateOperation(ctx, platform.NewOperation{Device: id, Text: command.DeliverKeys.String(), Creator: by}, api.IdempotencyKey{})
	return err
}
