package fleet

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

// PermitPlainBootstrap implements credentials.RotationService.
func (f *Fleet) PermitPlainBootstrap(ctx context.Context, r credentials.Permit) (credentials.RotationOutcome, error) {
	if !slices.Contains([]keyring.PlainPermission{keyring.PlainOnce, keyring.PlainAlways, keyring.PlainUnused, keyring.PlainNone}, r.Allow) {
		return credentials.RotationOutcome{}, api.Refuse(api.ErrUnprocessable, "allow: must be once, always, unused or none.")
	}
	found, err := f.findKeys(ctx, r.RotationSelection, keyQuery{After: r.After, Limit: credentials.RotationPageSize, IsForPlain: true})
	if err != nil {
		return credentials.RotationOutcome{}, err
	}
	if r.Allow == keyring.PlainNone || api.IsConfirmed(ctx, keyring.PlainEffectCode) {
		return f.changePageOfKeys(ctx, r.RotationPage, found, keyChangeArgs{Permits: r.Allow})
	}
	// A device whose bootstrap is still open needs no permission for one bootstrap, so nothing is stored for it.
	if r.Allow == keyring.PlainOnce {
		outcome, err := f.changePageOfKeys(ctx, r.RotationPage, found, keyChangeArgs{ChecksPlainBootstrap: true})
		if err != nil || len(outcome.Rejected) == 0 {
			return outcome, err
		}
	}
	return credentials.RotationOutcome{RotationSelection: r.RotationSelection}, f.confirmPermit(ctx, r)
}

func (f *Fleet) confirmPermit(ctx context.Context, r credentials.Permit) error {
	found, err := f.findKeys(ctx, r.RotationSelection, keyQuery{After: r.After, IsForPlain: true})
	if err != nil || found.Status.PlainBootstrap == 0 {
		return err
	}
	return api.RequireConfirmation(ctx, r.Allow.Effect(found.Status.PlainBootstrap))
}

func (f *Fleet) permitPlainBootstrapOf(ctx context.Context, at owner.Here, id ids.Endpoint, a *keyChangeArgs) (credentials.RotationOutcome, error) {
	return credentials.RotationOutcome{Changed: 1}, f.tell(ctx, at, id.Object(), func(reply func(error)) endpoint.Event {
		return &endpoint.PermitPlainBootstrap{Permission: a.Permits, Reply: reply}
	})
}

func (f *Fleet) checkPlainBootstrapOf(ctx context.Context, at owner.Here, id ids.Endpoint, _ *keyChangeArgs) (credentials.RotationOutcome, error) {
	return credentials.RotationOutcome{Changed: 1}, f.tell(ctx, at, id.Object(), func(reply func(error)) endpoint.Event {
		return &endpoint.CheckPlainBootstrap{Reply: reply}
	})
}

// confirmTrigger reports whether an operation opens its device's plain bootstrap. It returns an error if the user has not
// accepted that.
func (f *Fleet) confirmTrigger(ctx context.Context, n *platform.NewOperation) (opens bool, err error) {
	if !endpoint.TriggersBootstrap(n.Text) || f.env.Settings().PlainBootstrapAlways {
		return false, nil
	}
	p, _, isConfigured, err := f.request().provisioned(n.Device)
	if err != nil || !isConfigured || !keyring.ExposesSecrets(&p.Device) || p.Gate.IsAlwaysOpen {
		return false, err
	}
	return true, api.RequireConfirmation(ctx, keyring.TriggerEffect(1))
}

// learnsOfUsedKey reports whether an imported line says that an existing device has used its key, and this cluster knows
// nothing of that use. A bootstrap by this cluster may be newer than the line, and therefore takes precedence.
func (f *Fleet) learnsOfUsedKey(line *provision.Device) (bool, error) {
	if !line.HasUsedKey {
		return false, nil
	}
	v := f.request()
	id := f.env.Key.Endpoint(line.Endpoint)
	p, _, err := v.requireProvisioned(id.Object())
	isPlain := keyring.ExposesSecrets(&p.Device) || keyring.ExposesSecrets(line)
	if err != nil || !isPlain || !p.Gate.OfferedAt.IsZero() {
		return false, err
	}
	isKnown, err := p.MayHaveUsedKey(v.state, f.env.Shards.Of(id), id)
	return err == nil && !isKnown, err
}

// findPlainBootstrapOf is the result of a keyQuery with IsForPlain for one endpoint name.
func (f *Fleet) findPlainBootstrapOf(name string) (result keyResult, err error) {
	id := f.env.Key.Endpoint(name).Object()
	p, _, isConfigured, err := f.request().provisioned(id)
	if err != nil {
		return result, err
	}
	if !isConfigured || p.Device.Endpoint != name || !keyring.ExposesSecrets(&p.Device) {
		return result, api.Refuse(api.ErrNotFound, "endpointId %q is not a device that receives a key by plain bootstrap.", name)
	}
	result.Status.PlainBootstrap = 1
	result.Devices = []keyHolder{{id, name}}
	return result, nil
}

// collectPlainBootstrap takes a matched device if a plain bootstrap would expose its secrets.
func (l *searcher) collectPlainBootstrap(k *keyCollector, id ids.Endpoint, record []byte) error {
	if !l.isMatched(id) {
		return nil
	}
	p, err := endpoint.ParseProvision(record)
	switch {
	case err != nil || !keyring.ExposesSecrets(&p.Device):
	case k.limit == 0:
		k.Status.PlainBootstrap++
	default:
		k.Devices = append(k.Devices, keyHolder{id.Object(), p.Device.Endpoint})
	}
	return err
}
