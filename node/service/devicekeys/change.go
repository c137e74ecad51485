package devicekeys

import (
	"cmp"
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
	"dormouse/internal/util/human"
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
var changeKeys = owner.New("changeKeys", owner.Again, (*Service).changeKeys)

// PlanRotation implements credentials.RotationService.
func (s *Service) PlanRotation(ctx context.Context, r credentials.Rotation) (api.Plan, credentials.ApplyToKeys, error) {
	found, plan, err := s.planPage(ctx, r.RotationPage, credentials.Rotating)
	if err != nil {
		return api.Plan{}, nil, err
	}
	selected := int64(len(plan.Targets) + plan.MoreTargets)
	plan.Effects, err = s.rotationEffects(ctx, r, found.Devices, selected)
	rotate := func(consent api.Consent) (credentials.RotationOutcome, error) {
		return s.changePageOfKeys(ctx, r.RotationPage, found, keyChangeArgs{
			BootstrapKey:        r.ChangesBootstrapKey(),
			WaitsForBackup:      !r.WithoutBackup && !consent.Covers(credentials.NoBackupCode),
			OpensPlainBootstrap: consent.Covers(keyring.PlainEffectCode),
		}, consent)
	}
	return plan, rotate, err
}

// targetQueries select the devices to which each kind of change applies.
var targetQueries = map[credentials.KeyChange]Query{
	credentials.Rotating:   {},
	credentials.Retiring:   {Terms: "key:old"},
	credentials.Permitting: {IsForPlain: true},
}

// digestPageSize keeps a page with the longest endpoint names within one message between nodes.
const digestPageSize = 10_000

// DigestTargets implements credentials.RotationService.
func (s *Service) DigestTargets(ctx context.Context, selection credentials.RotationSelection, change credentials.KeyChange) (digest api.DeviceDigest, err error) {
	q := targetQueries[change]
	q.Limit = digestPageSize
	for {
		found, err := s.findKeys(ctx, selection, q)
		for _, d := range found.Devices {
			digest.Add(d.ID)
			q.After = d.ID
		}
		if err != nil || len(found.Devices) < q.Limit {
			return digest, err
		}
	}
}

// planPage finds the devices of a page, which are the targets of its plan. Only the first page asks for consent, so its plan
// also counts the devices of the later pages.
func (s *Service) planPage(ctx context.Context, page credentials.RotationPage, change credentials.KeyChange) (found Result, plan api.Plan, err error) {
	q := targetQueries[change]
	q.After = page.After
	q.Limit = credentials.RotationPageSize
	found, err = s.findKeys(ctx, page.RotationSelection, q)
	if err != nil {
		return found, plan, err
	}
	for _, d := range found.Devices {
		plan.Targets = append(plan.Targets, api.DeviceTarget(d.ID, d.Endpoint))
	}
	if page.After != 0 || len(found.Devices) < q.Limit {
		return found, plan, nil
	}
	q.Limit = 0
	all, err := s.findKeys(ctx, page.RotationSelection, q)
	total := all.Status.Devices
	if q.IsForPlain {
		total = all.Status.PlainBootstrap
	}
	plan.MoreTargets = max(int(total)-len(plan.Targets), 0)
	return found, plan, err
}

func noBackupEffect(selected int64) platform.Effect {
	return platform.Effect{
		Code: credentials.NoBackupCode, Counts: map[string]int64{"devices": selected},
		Message: "This rotates the keys of " + human.Count(selected, "device") + ". Those with a bootstrap key would get new ones that no backup " +
			"contains. If the server's data is lost before the next backup, these devices are locked out permanently.",
	}
}

// rotationEffects returns the harmful effects of a page of a rotation. The argument selected counts the devices of its plan.
func (s *Service) rotationEffects(ctx context.Context, r credentials.Rotation, devices []Holder, selected int64) (effects []platform.Effect, err error) {
	if r.ChangesBootstrapKey() && r.WithoutBackup {
		hasAny, err := s.hasAnyBootstrapKey(devices)
		if err != nil {
			return nil, err
		}
		if hasAny {
			effects = append(effects, noBackupEffect(selected))
		}
	}
	// The first page asks for the whole selection. A later page without the confirmation leaves the plain bootstrap closed.
	if r.After == 0 && !s.env.Settings().PlainBootstrapAlways {
		status, err := s.KeyStatus(ctx, r.RotationSelection)
		if err != nil {
			return nil, err
		}
		if status.BootstrapsToOpen() > 0 {
			effects = append(effects, keyring.TriggerEffect(status.BootstrapsToOpen()))
		}
	}
	return effects, nil
}

func (s *Service) hasAnyBootstrapKey(devices []Holder) (bool, error) {
	for _, d := range devices {
		configuration, _, _, err := s.read().Configuration(d.ID)
		if err != nil || configuration.Device.BootstrapIdentity() != "" {
			return err == nil, err
		}
	}
	return false, nil
}

// PlanRetirement implements credentials.RotationService.
func (s *Service) PlanRetirement(ctx context.Context, r credentials.Retirement) (api.Plan, credentials.ApplyToKeys, error) {
	found, plan, err := s.planPage(ctx, r.RotationPage, credentials.Retiring)
	retire := func(consent api.Consent) (credentials.RotationOutcome, error) {
		allowsLockout := r.AllowLockout || consent.Covers(credentials.LockOutCode)
		return s.changePageOfKeys(ctx, r.RotationPage, found, keyChangeArgs{Retires: true, AllowLockout: allowsLockout}, consent)
	}
	return plan, retire, err
}

func (s *Service) changePageOfKeys(ctx context.Context, p credentials.RotationPage, found Result, change keyChangeArgs,
	consent api.Consent) (credentials.RotationOutcome, error) {
	byShard := map[ids.Shard][]string{}
	for _, d := range found.Devices {
		shard := s.env.Shards.OfObject(d.ID)
		byShard[shard] = append(byShard[shard], d.Endpoint)
	}
	const shardsAtOnce = 8
	total, err := sumOutcomes(slices.Collect(maps.Values(byShard)), shardsAtOnce, func(names []string) (credentials.RotationOutcome, error) {
		args := change
		args.Endpoints = names
		return changeKeys.Call(ctx, s, args)
	})
	total.RotationSelection = p.RotationSelection
	if len(found.Devices) == credentials.RotationPageSize {
		total.Next = found.Devices[credentials.RotationPageSize-1].ID
		total.Confirmed = slices.DeleteFunc([]string{credentials.NoBackupCode, keyring.PlainEffectCode}, func(code string) bool {
			return !consent.Covers(code)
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

func (s *Service) changeKeys(ctx context.Context, at owner.Here, a *keyChangeArgs) (credentials.RotationOutcome, error) {
	change := s.rotateKeysOf
	if a.Retires {
		change = s.retireKeysOf
	}
	if a.Permits != "" {
		change = s.permitPlainBootstrapOf
	}
	if a.ChecksPlainBootstrap {
		change = s.checkPlainBootstrapOf
	}
	return sumOutcomes(a.Endpoints, keyChangesAtOnce, func(name string) (credentials.RotationOutcome, error) {
		outcome, err := change(ctx, at, s.env.Key.Endpoint(name), a)
		switch {
		case errors.Is(err, api.ErrNotFound): // the device has just been deleted or moved
			return credentials.RotationOutcome{}, nil
		case errors.Is(err, keyring.ErrTooMany), errors.Is(err, endpoint.ErrKeyNeeded), errors.Is(err, endpoint.ErrPlainBootstrapCloses):
			return credentials.RotationOutcome{Rejected: []credentials.RotationRejection{{Endpoint: name, Reason: err.Error()}}}, nil
		}
		return outcome, err
	})
}

func (s *Service) rotateKeysOf(ctx context.Context, at owner.Here, id ids.Endpoint, a *keyChangeArgs) (credentials.RotationOutcome, error) {
	ev := &endpoint.RotateKeys{
		Tenant: s.tenant, Key: credentials.NewKey(),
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

func (s *Service) retireKeysOf(ctx context.Context, at owner.Here, id ids.Endpoint, a *keyChangeArgs) (credentials.RotationOutcome, error) {
	return credentials.RotationOutcome{Changed: 1}, at.Tell(ctx, id, func(reply func(error)) endpoint.Event {
		return &endpoint.RetireKeys{Tenant: s.tenant, AllowsLockout: a.AllowLockout, Reply: reply}
	})
}

// Renew rotates and delivers the key of one device. If it fails after the rotation, the new key waits for the
// device's next bootstrap.
func (s *Service) Renew(ctx context.Context, id ids.Object, by string, consent ...string) error {
	p, _, err := s.read().RequireConfiguration(id)
	switch {
	case err != nil:
		return err
	case p.Device.Identity() == "":
		return api.Refuse(api.ErrUnprocessable, "%s %q has no key to renew, because its %s is %s.", platform.Field("endpointId"), p.Device.Endpoint, platform.Field("securityMode"), p.Device.Mode)
	case !p.Device.HasBootstrap():
		return api.Refuse(api.ErrUnprocessable, "%s %q does not use bootstrap, so a new key cannot be delivered to it.", platform.Field("endpointId"), p.Device.Endpoint)
	}
	return s.rotateAndDeliver(ctx, id, p.Device.Endpoint, by, consent)
}

// rotateAndDeliver gives one device a new key, and queues the command that delivers it.
func (s *Service) rotateAndDeliver(ctx context.Context, id ids.Object, name, by string, consent api.Consent) error {
	plan, rotate, err := s.PlanRotation(ctx, credentials.Rotation{Endpoint: name})
	err = cmp.Or(err, consent.Require(plan.Effects...))
	if err != nil {
		return err
	}
	outcome, err := rotate(consent)
	if err != nil {
		return err
	}
	if len(outcome.Rejected) > 0 {
		return api.Refuse(api.ErrConflict, "The key was not rotated, because %s.", outcome.Rejected[0].Reason)
	}
	_, err = s.inventory().CreateOperation(ctx, platform.NewOperation{Device: id, Text: command.DeliverKeys.String(), Creator: by}, api.IdempotencyKey{}, consent...)
	return err
}
