package devicekeys

import (
	"context"
	"slices"

	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/credentials"
)

// PlanPermit implements credentials.RotationService.
func (s *Service) PlanPermit(ctx context.Context, r credentials.Permit) (plan api.Plan, permit credentials.ApplyToKeys, err error) {
	if !slices.Contains([]keyring.PlainPermission{keyring.PlainOnce, keyring.PlainAlways, keyring.PlainUnused, keyring.PlainNone}, r.Allow) {
		return plan, nil, api.Refuse(api.ErrUnprocessable, "%s: must be once, always, unused or none.", platform.Field("allow"))
	}
	found, plan, err := s.planPage(ctx, r.RotationPage, credentials.Permitting)
	if err != nil {
		return plan, nil, err
	}
	unchanged := credentials.RotationOutcome{RotationSelection: r.RotationSelection}
	opens := r.Allow != keyring.PlainNone
	// A device whose bootstrap is still open needs no permission for one bootstrap, so nothing is stored for it.
	if r.Allow == keyring.PlainOnce {
		unchanged, err = s.changePageOfKeys(ctx, r.RotationPage, found, keyChangeArgs{ChecksPlainBootstrap: true}, nil)
		opens = len(unchanged.Rejected) > 0
		unchanged.Rejected = nil
	}
	if err == nil && opens {
		plan.Effects, err = s.permitEffects(ctx, r)
	}
	return plan, func(consent api.Consent) (credentials.RotationOutcome, error) {
		if r.Allow != keyring.PlainNone && !consent.Covers(keyring.PlainEffectCode) {
			return unchanged, nil
		}
		return s.changePageOfKeys(ctx, r.RotationPage, found, keyChangeArgs{Permits: r.Allow}, consent)
	}, err
}

func (s *Service) permitEffects(ctx context.Context, r credentials.Permit) ([]platform.Effect, error) {
	found, err := s.findKeys(ctx, r.RotationSelection, Query{After: r.After, IsForPlain: true})
	if err != nil || found.Status.PlainBootstrap == 0 {
		return nil, err
	}
	return []platform.Effect{r.Allow.Effect(found.Status.PlainBootstrap)}, nil
}

func (s *Service) permitPlainBootstrapOf(ctx context.Context, at owner.Here, id ids.Endpoint, a *keyChangeArgs) (credentials.RotationOutcome, error) {
	return credentials.RotationOutcome{Changed: 1}, s.read().Tell(ctx, at, id.Object(), func(reply func(error)) endpoint.Event {
		return &endpoint.PermitPlainBootstrap{Permission: a.Permits, Reply: reply}
	})
}

func (s *Service) checkPlainBootstrapOf(ctx context.Context, at owner.Here, id ids.Endpoint, _ *keyChangeArgs) (credentials.RotationOutcome, error) {
	return credentials.RotationOutcome{Changed: 1}, s.read().Tell(ctx, at, id.Object(), func(reply func(error)) endpoint.Event {
		return &endpoint.CheckPlainBootstrap{Reply: reply}
	})
}

// ConfirmTrigger reports whether an operation opens its device's plain bootstrap. It returns an error if the user has not
// accepted that.
func (s *Service) ConfirmTrigger(n *platform.NewOperation, consent api.Consent) (opens bool, err error) {
	if !endpoint.TriggersBootstrap(n.Text) || s.env.Settings().PlainBootstrapAlways {
		return false, nil
	}
	p, _, isConfigured, err := s.read().Configuration(n.Device)
	if err != nil || !isConfigured || !keyring.ExposesSecrets(&p.Device) || p.Gate.IsAlwaysOpen {
		return false, err
	}
	return true, consent.Require(keyring.TriggerEffect(1))
}

// LearnsOfUsedKey reports whether an imported line says that an existing device has used its key, and this cluster knows
// nothing of that use. A bootstrap by this cluster may be newer than the line, and therefore takes precedence.
func (s *Service) LearnsOfUsedKey(line *provision.Device) (bool, error) {
	if !line.HasUsedKey {
		return false, nil
	}
	v := s.read()
	id := s.env.Key.Endpoint(line.Endpoint)
	p, _, err := v.RequireConfiguration(id.Object())
	isPlain := keyring.ExposesSecrets(&p.Device) || keyring.ExposesSecrets(line)
	if err != nil || !isPlain || !p.Gate.OfferedAt.IsZero() {
		return false, err
	}
	isKnown, err := p.MayHaveUsedKey(v.State, s.env.Shards.Of(id), id)
	return err == nil && !isKnown, err
}

// findPlainBootstrapOf is the result of a Query with IsForPlain for one endpoint name.
func (s *Service) findPlainBootstrapOf(name string) (result Result, err error) {
	id := s.env.Key.Endpoint(name).Object()
	p, _, isConfigured, err := s.read().Configuration(id)
	if err != nil {
		return result, err
	}
	if !isConfigured || p.Device.Endpoint != name || !keyring.ExposesSecrets(&p.Device) {
		return result, api.Refuse(api.ErrNotFound, "%s %q is not a device that receives a key by plain bootstrap.", platform.Field("endpointId"), name)
	}
	result.Status.PlainBootstrap = 1
	result.Devices = []Holder{{id, name}}
	return result, nil
}
